/**
 * Brings an attendee's or a room's copy of a meeting in line with its organiser's mailbox in the cluster. The request
 * always comes from the attendee's side, which holds no lock while it waits for the response. See
 * docs/internals/meetings.md.
 */
import { temporaryProblem } from '../../base/problem.ts';
import { printCalendar } from '../../calendar/calendar-object.ts';
import { parameterOf, propertyOf } from '../../calendar/jcal.ts';
import { replyMessages } from '../../calendar/scheduling/attendee-copy.ts';
import { answersOf, follow } from '../../calendar/scheduling/followed-copy.ts';
import { alignSequences } from '../../calendar/scheduling/imported-copy.ts';
import { INDIRECT } from '../../calendar/scheduling/incoming-request.ts';
import { Meeting } from '../../calendar/scheduling/meeting.ts';
import { isFailure, SCHEDULE_STATUS } from '../../calendar/scheduling/organiser-messages.ts';
import {
  answerIn,
  attendeeIn,
  isCancelled,
  isServerScheduled,
  publicPart,
  sequenceOf,
  setAnswer,
  setParameter,
  UNANSWERED,
} from '../../calendar/scheduling/parts.ts';
import { isGuid } from '../../calendar/scheduling/trust.ts';
import { type Finding, type Question, relayMethods } from '../../copy-api/mailflow/meeting-methods.ts';
import { DEFAULT_CALENDAR } from '../../mail/collection-names.ts';
import { etagOf } from '../../store/collections/object-message.ts';
import type { CheckOf } from '../../store/meeting-checks/check-kinds.ts';
import { asOwner, isSameCustomer, type MailboxContext, type Served } from '../service/context.ts';
import { freeName } from './incoming-invitation.ts';
import { MeetingMemory, roleIn } from './meeting-memory.ts';
import { organiserHandlers } from './organiser-handlers.ts';
import { identify, mailsOf } from './outgoing-mails.ts';
import { decideBooking, heldParts } from './room-bookings.ts';
import {
  editMeeting,
  endedWithUid,
  findMeeting,
  keepEnded,
  meetingObject,
  type Place,
  placesOf,
  readMeeting,
} from './stored-meetings.ts';

interface Copy {
  /** Undefined if only an outline is left, or nothing. */
  readonly place: Place | undefined;
  readonly meeting: Meeting | undefined;
  readonly memory: MeetingMemory;
  readonly question: Question;
}

/** Throws a temporary Problem if the check should be retried. */
export async function compareCopy(served: Served, check: CheckOf<'copy'>): Promise<void> {
  const asked = await asOwner(served, check.guid, (context) => findCopy(context, check));
  if (asked === undefined) return;
  await served.store.settled();
  const finding = await ask(served, asked.question);
  if (finding.state === 'gone' && (await passToHeir(served, check, asked))) return await compareCopy(served, check);
  await asOwner(served, check.guid, async (context) => {
    const copy = await findCopy(context, check, asked);
    if (copy === undefined) return;
    if (JSON.stringify(copy.question) !== JSON.stringify(asked.question) || !isSamePlace(copy, asked))
      throw temporaryProblem('Busy', 'Cannot compare the meeting: it was changed meanwhile.');
    if (finding.state === 'invited') copy.memory.stampAfter(finding.repliedMs);
    const state = finding.state === 'invited' ? Meeting.parse(finding.text) : undefined;
    const isAsImported = finding.state === 'invited' && finding.isAsImported === true;
    const isSilent = isAsImported || copy.memory.isAsImported;
    if (state && (isSilent || copy.memory.source) && (await joinImported(context, copy, state, isAsImported))) return;
    if (state !== undefined || isOff(finding, copy, check)) await adopt(context, copy, state, isSilent);
  });
}

/**
 * If a removed organiser's mailbox was restored into a new one with her address, the attendee's copy follows that. The
 * address alone gives its next owner no right. Returns true if the copy has a new organiser.
 */
async function passToHeir(served: Served, check: CheckOf<'copy'>, asked: Copy): Promise<boolean> {
  const { organiser: heir } = check;
  if (heir === undefined || heir === asked.question.owner || asked.place === undefined) return false;
  const { state } = await ask(served, { ...asked.question, owner: heir, answers: [], seeksHeir: true });
  if (state !== 'heir') return false;
  return await asOwner(served, check.guid, async (context) => {
    const stored = await findMeeting(context, check.uid);
    const { organiser, owner } = asked.question;
    if (stored?.meeting.organiser !== organiser || stored.memory.identityOf(organiser) !== owner) return false;
    await editMeeting(context, stored, 'nothing', () => stored.memory.remember(organiser, heir));
    return true;
  });
}

/**
 * Links the attendee's copy to the organiser's at their first comparison. If either was imported, no local invitation
 * has done that. Returns true if the attendee's copy has changed, which causes another check.
 */
async function joinImported(context: MailboxContext, copy: Copy, state: Meeting, isAsImported: boolean) {
  const { place, meeting, memory, question } = copy;
  if (place === undefined || meeting === undefined || meeting.isOver(context.served.clock.wallMs())) return false;
  // Once the organiser has sent an update from this server, a higher SEQUENCE may be meant to reset the answers.
  const isAligned = isAsImported && alignSequences(meeting, state);
  if (!isAligned && memory.invited !== undefined) return false;
  const line = attendeeIn(meeting.main, question.self);
  memory.invited ??= line?.[1][INDIRECT] || line?.[1]['member'] ? 'indirectly' : 'by name';
  memory.self = question.self;
  const { entry: previous, index } = place;
  const text = isAligned ? meeting.print() : index.text(previous);
  const next = { ...meetingObject(text, memory), requestKey: previous.requestKey };
  await context.store.collections.change(index, {
    writes: [{ name: previous.name, previous, next }],
    isAutomatic: true,
  });
  return true;
}

function isSamePlace(one: Copy, other: Copy): boolean {
  return one.place?.entry.bodyId === other.place?.entry.bodyId;
}

/** Undefined unless the mailbox attends the meeting, and its organiser is in the cluster. */
async function findCopy(
  context: MailboxContext,
  { uid, organiser }: CheckOf<'copy'>,
  earlier?: Copy,
): Promise<Copy | undefined> {
  const { guid, address, type } = context.owner;
  const [place] = await placesOf(context, uid);
  if (place && earlier?.place?.entry.bodyId === place.entry.bodyId) return { ...earlier, place };
  const outlines = place ? [] : await endedWithUid(context, uid);
  const isHers = ({ meeting, memory }: (typeof outlines)[number]) =>
    organiser === undefined || memory.identityOf(meeting.organiser ?? '') === organiser;
  const stored = place ? readMeeting(place) : outlines.findLast(isHers);
  const through = place && stored?.memory.invited === 'indirectly' ? stored.meeting.attendees : [];
  const asking = { user: { guid, address }, uid, through };
  if (stored === undefined) {
    // A room that has lost its booking asks the organiser, so that it can book the meeting again.
    if (type !== 'room' || organiser === undefined || organiser === guid) return undefined;
    const question = { ...asking, self: address, owner: organiser, organiser: '', stampMs: 0, answers: [] };
    return { place, meeting: undefined, memory: new MeetingMemory(), question };
  }
  const { meeting, memory } = stored;
  const [role, name = ''] = [roleIn(context, meeting, memory), meeting.organiser];
  if (role?.isOrganiser !== false || meeting.object.componentType !== 'VEVENT') return undefined;
  await identify(context, [name], memory);
  const owner = memory.identityOf(name);
  if (!isGuid(owner) || owner === guid) return undefined;
  const answers = takesAnswers(context, meeting) ? answersOf(meeting, role.self, place === undefined) : [];
  if (place === undefined && type !== 'room' && answers.length === 0) return undefined;
  const question = { ...asking, self: role.self, owner, organiser: name, stampMs: memory.stampMs, answers };
  return { place, meeting, memory, question };
}

function takesAnswers({ owner }: MailboxContext, meeting: Meeting): boolean {
  return owner.type === 'room' || isServerScheduled(meeting.organiserLine);
}

async function ask(served: Served, question: Question): Promise<Finding> {
  const { store } = served;
  if (store.recipients.withGuid(question.owner) !== undefined) {
    const finding = await organiserHandlers.askOrganiser(served, question);
    await store.settled();
    return finding;
  }
  const finding = await store.submissions.sender?.askHub(relayMethods.askOrganiser, question);
  if (finding) return finding;
  throw temporaryProblem('Busy', "Cannot compare the meeting: the organiser's storage group does not respond.");
}

/**
 * Whether the attendee's copy must be cancelled, which needs evidence. If the organiser's mailbox merely lacks the
 * meeting, it may have lost data, or the organiser may keep her calendar in her mail program. A copy is assumed to have
 * missed the cancellation only if it, or its mailbox, has just been restored.
 */
function isOff(finding: Finding, { meeting, memory, question }: Copy, check: CheckOf<'copy'>): boolean {
  const wasParty = check.organiser === question.owner;
  const sequence = Math.max(0, ...(meeting?.parts.values().map(sequenceOf) ?? []));
  switch (finding.state) {
    case 'cancelled':
      return true;
    case 'ended':
      return wasParty || sequence < finding.sequence;
    case 'unlisted':
      return wasParty || memory.invited === 'by name';
    case 'absent':
      return (wasParty && check.isEnded === true) || (check.isReturned === true && memory.invited !== undefined);
    case 'gone':
      return wasParty && check.isEnded === true;
    default:
      return false;
  }
}

/**
 * Applies the organiser's `state` to the attendee's copy. It is undefined if the meeting is cancelled for her.
 * `isSilent`: an import may have caused the difference, so no mail is sent.
 */
async function adopt(
  context: MailboxContext,
  copy: Copy,
  state: Meeting | undefined,
  isSilent: boolean,
): Promise<void> {
  const { place, meeting: hers, memory, question } = copy;
  const [nowMs, isRoom] = [context.served.clock.wallMs(), context.owner.type === 'room'];
  if (place === undefined || hers === undefined)
    return void (isRoom && state && (await bookAgain(context, copy, state, isSilent)));
  if (hers.isOver(nowMs) && state?.isOver(nowMs) !== false) return;
  await context.slice.step();
  const [before, { self }] = [hers.print(), question];
  const follower = { self, takesAnswers: takesAnswers(context, hers) };
  const { meeting, isRevised } = await context.slice.through(follow(hers, state, follower));
  for (const part of state && question.answers.length > 0 ? meeting.parts.values() : []) {
    const line = propertyOf(part, 'organizer');
    if (isFailure(parameterOf(line, 'schedule-status')))
      setParameter(line, 'schedule-status', SCHEDULE_STATUS.delivered);
  }
  memory.self = self;
  await context.slice.step();
  const isOpen = () => heldParts(meeting, self).some((part) => answerIn(part, self) === UNANSWERED);
  if (isRoom && (isRevised || isOpen() || meeting.parts.values().every(isCancelled)))
    return await storeBooking(context, place, meeting, memory, isSilent);
  const text = meeting.print();
  if (text === before) return;
  await context.slice.step();
  // The answers of others do not change the Schedule-Tag (RFC 6638 3.2.10).
  if (isRevised) memory.tag = etagOf(text);
  const { entry: previous, index } = place;
  const next = { ...meetingObject(text, memory), requestKey: previous.requestKey };
  const writes = [{ name: previous.name, previous, next }];
  await context.store.collections.change(index, { writes, isAutomatic: true, news: 'nothing' });
}

/**
 * Restores a room's lost booking, but only if the room was invited earlier: a first invitation must come by mail. The
 * booking has no title or description until the next mail about the meeting.
 */
async function bookAgain(context: MailboxContext, copy: Copy, state: Meeting, isSilent: boolean) {
  const { meeting: outline, memory, question } = copy;
  const { self, owner } = question;
  const held = heldParts(state, self);
  const isKnown = outline !== undefined || held.some((part) => answerIn(part, self) === 'ACCEPTED');
  const isColleague = isSameCustomer(context.served, context.owner.address, state.organiser ?? '');
  if (held.length === 0 || !isKnown || !isColleague || state.isOver(context.served.clock.wallMs())) return;
  const meeting = Meeting.parse(state.print(state.parts.values().map(publicPart)));
  for (const part of heldParts(meeting, self)) setAnswer(part, self, UNANSWERED);
  Object.assign(memory, { self, invited: memory.invited ?? 'by name' });
  memory.remember(meeting.organiser ?? '', owner);
  await storeBooking(context, undefined, meeting, memory, isSilent);
}

/** Accepts or declines the meeting for the room. Its calendar keeps the meeting only while some part is booked. */
export async function storeBooking(
  context: MailboxContext,
  place: Place | undefined,
  meeting: Meeting,
  memory: MeetingMemory,
  isSilent: boolean,
) {
  const [{ collections }, self = ''] = [context.store, memory.self];
  const collection = place?.collection ?? context.open(DEFAULT_CALENDAR);
  const answered = await decideBooking(context, collection, meeting, self);
  const replies = isSilent ? [] : replyMessages(meeting, { parts: meeting.parts, answered }, self, ['comment']);
  if (isSilent && answered.length > 0) {
    // No reply is mailed, so a meeting check must bring these answers to the organiser.
    memory.nextImportStampMs();
    await context.store.meetingChecks.add([{ kind: 'copy', guid: context.owner.guid, uid: meeting.object.uid }]);
  }
  const key = etagOf(`${memory.stampMs} ${printCalendar(meeting.object.root)}`);
  const occasion = { key, memory, zoneName: collection.properties['zoneName'], isAutomatic: true };
  const mails = await mailsOf(context, replies, { ...occasion, versions: [meeting] });
  const [previous, isBooked] = [place?.entry, heldParts(meeting, self).length > 0];
  if (!isBooked) await keepEnded(context, { meeting, memory }, meeting.parts.values(), { mails });
  if (!isBooked && place === undefined) return;
  const index = place?.index ?? (await context.writableIndex(collection));
  const text = meeting.print();
  memory.tag = etagOf(text);
  await context.slice.step();
  const next = isBooked ? { ...meetingObject(text, memory), requestKey: previous?.requestKey } : undefined;
  const writes = [{ name: previous?.name ?? freeName(index, meeting.object.uid), previous, next }];
  const news = isBooked && mails.length > 0 ? undefined : 'nothing';
  await collections.change(index, { writes, mails: isBooked ? mails : [], isAutomatic: true, news });
}
