/**
 * Makes the meetings that Import-Mailbox brings a part of scheduling, without any mail (docs/internals/meetings.md).
 * Rooms may be in other storage groups, so they are booked first, while the mailbox's lock is not held.
 */
import { sleep } from '../../base/clock.ts';
import { isProblem, Problem, temporaryProblem } from '../../base/problem.ts';
import { parameterOf } from '../../calendar/jcal.ts';
import * as imported from '../../calendar/scheduling/imported-copy.ts';
import { Meeting } from '../../calendar/scheduling/meeting.ts';
import { keepAllOwnTexts } from '../../calendar/scheduling/own-texts.ts';
import { parsePacked } from '../../calendar/scheduling/packed-attendees.ts';
import {
  addressOf,
  answerIn,
  answerOf,
  attendeesOf,
  hasAccepted,
  isCancelled,
  isMailAddress,
  pick,
  sequenceOf,
  setAnswer,
  snapshotOf,
  UNANSWERED,
} from '../../calendar/scheduling/parts.ts';
import { takeAnswers } from '../../calendar/scheduling/shared-state.ts';
import { isGuid } from '../../calendar/scheduling/trust.ts';
import { type Booking, relayMethods } from '../../copy-api/mailflow/meeting-methods.ts';
import { isInSite } from '../../mail/transit/site.ts';
import { etagOf, type NewObject } from '../../store/collections/object-message.ts';
import type { MailboxContext, OpenCollection } from '../service/context.ts';
import { checkedCalendarObject } from '../service/new-objects.ts';
import { contentOf } from '../transfer/object-content.ts';
import { schedulingLimits as limits } from './limits.ts';
import { MeetingMemory, type Role, roleIn, selfAmong } from './meeting-memory.ts';
import { heldParts, makeOpaque } from './room-bookings.ts';
import { findEnded, meetingObject, placesOf, readMeeting, type StoredMeeting } from './stored-meetings.ts';

export interface PlannedImport {
  readonly outcome: 'added' | 'updated' | 'unchanged';
  /** Undefined if nothing is to be written. */
  readonly next: NewObject | undefined;
  readonly warnings: readonly string[];
}

/** A meeting from the imported file, together with the mailbox's existing version of it. */
interface Arrival {
  readonly meeting: Meeting;
  readonly role: Role;
  /** A hash of its content. */
  readonly source: string;
  /** `stored` is the version in the calendar. If there is none, `ended` is the outline of a deleted version. */
  readonly stored: StoredMeeting | undefined;
  readonly ended: StoredMeeting | undefined;
  /** `repeated`: the mailbox has had this content before. `outdated`: the mailbox's version is kept. */
  readonly standing: 'current' | 'repeated' | 'outdated';
  readonly isSameText: boolean;
}

/** One batch of an import. Call `prepare` without the mailbox's lock, and then `plan` with it. */
export class ImportedMeetings {
  /** The GUIDs of local addresses. Null for an address without a mailbox. */
  readonly #guids = new Map<string, string | null>();
  /** By UID. */
  readonly #bookings = new Map<string, readonly Booking[]>();

  /** A temporary Problem if a hub or the storage group of a party does not respond. */
  async prepare(context: MailboxContext, collection: OpenCollection, texts: readonly string[]): Promise<void> {
    await waitForChecks(context);
    for (const text of texts) {
      try {
        const meeting = meetingIn(context, collection, text);
        if (meeting !== undefined && !isOver(context, meeting)) await this.#prepare(context, collection, text, meeting);
      } catch (error) {
        // `plan` will get the same error, and report it.
        if (!isProblem(error) || error.temporary) throw error;
      }
      await context.slice.step();
    }
  }

  async #prepare(context: MailboxContext, collection: OpenCollection, text: string, file: Meeting): Promise<void> {
    const { owner, store } = context;
    const isOrganiser = roleIn(context, file, new MeetingMemory())?.isOrganiser === true;
    const unknown = partiesOf(file, isOrganiser).filter((each) => isLocal(context, each) && !this.#guids.has(each));
    const guids = unknown.length === 0 ? [] : await store.submissions.sender?.identify(unknown);
    if (guids === undefined) throw unreachable();
    for (const [at, address] of unknown.entries()) this.#guids.set(address, guids[at] ?? null);
    const arrival = isOrganiser ? await this.#examine(context, collection, text, file) : undefined;
    const meeting = arrival && organisersVersion(context, arrival);
    if (meeting === undefined) return;
    const parties = meeting.attendees.flatMap((address) => {
      const guid = this.#guidOf(address, arrival?.stored?.memory);
      return guid && guid !== owner.guid ? { guid, address } : [];
    });
    if (parties.length === 0) return;
    const parts = meeting.parts
      .values()
      .map((part) => pick(part, ([name, , type]) => name !== 'attach' || type !== 'binary'));
    const request = { organiser: { guid: owner.guid, address: owner.address }, parties, text: meeting.print(parts) };
    const bookings = await store.submissions.sender?.askHub(relayMethods.bookRooms, request);
    if (!bookings) throw unreachable();
    this.#bookings.set(meeting.object.uid, bookings);
  }

  /** The GUID that the meeting remembers for an address takes precedence over the one that was just looked up. */
  #guidOf(address: string, memory: MeetingMemory | undefined): string | undefined {
    const known = memory?.identityOf(address);
    return isGuid(known) ? known : (this.#guids.get(address) ?? undefined);
  }

  /** Undefined for an object that is imported as it is. Problem('NotImported') */
  async plan(context: MailboxContext, collection: OpenCollection, text: string): Promise<PlannedImport | undefined> {
    const file = meetingIn(context, collection, text);
    const arrival = file && (await this.#examine(context, collection, text, file));
    if (arrival === undefined) return undefined;
    const { stored, ended, role, standing, isSameText } = arrival;
    const memory = (stored ?? ended)?.memory ?? new MeetingMemory();
    const before =
      stored && JSON.stringify([snapshotOf(stored.meeting.parts.values()), printed(stored.meeting, memory)]);
    const meeting = role.isOrganiser
      ? this.#asOrganiser(context, arrival, memory)
      : asAttendee(context, arrival, memory);
    if (meeting === undefined) return { outcome: 'unchanged', next: undefined, warnings: [] };
    const warnings = role.isOrganiser ? this.#warningsAbout(context, meeting) : keptWarning(context, arrival);
    const parties = isOver(context, meeting) ? [] : partiesOf(meeting, role.isOrganiser);
    for (const address of parties) memory.remember(address, this.#guidOf(address, memory));
    memory.source = arrival.source;
    const outcome = stored === undefined ? 'added' : standing === 'current' && !isSameText ? 'updated' : 'unchanged';
    if (JSON.stringify([snapshotOf(meeting.parts.values()), printed(meeting, memory)]) === before)
      return { outcome, next: undefined, warnings };
    const storedText = meeting.print() === Meeting.parse(text).print() ? text : meeting.print();
    memory.tag = etagOf(storedText);
    return { outcome, next: meetingObject(storedText, memory), warnings };
  }

  async #examine(context: MailboxContext, collection: OpenCollection, text: string, meeting: Meeting) {
    const role = roleIn(context, meeting, new MeetingMemory());
    const [place] = await placesOf(context, meeting.object.uid);
    // A second copy, in another calendar, stays outside scheduling.
    if (role === undefined || (place && place.collection.name !== collection.name)) return undefined;
    const [stored, content] = [place && readMeeting(place), contentOf(text)];
    const isSameText = place !== undefined && contentOf(place.index.text(place.entry)) === content;
    if (stored && !this.#isSameMeeting(context, stored, meeting, role)) return undefined;
    // If scheduling has never written the stored copy, it is unknown how the user got it. The import then brings it
    // into scheduling only if the file has the same content.
    if (place && place.entry.scheduling === undefined && !isSameText) return undefined;
    const ended = stored ? undefined : await findEnded(context, meeting);
    const found = { meeting, role, source: etagOf(content), stored, ended, isSameText };
    if (ended && hasEnded(context, found, ended)) throw refusal('it has been cancelled, declined or deleted here');
    const standing = stored && place?.entry.scheduling ? standingOf(context, found, stored) : 'current';
    return standing === 'outdated' && role.isOrganiser ? undefined : ({ ...found, standing } satisfies Arrival);
  }

  #isSameMeeting(context: MailboxContext, { meeting, memory }: StoredMeeting, file: Meeting, role: Role): boolean {
    const [known = '', given = ''] = [meeting.organiser, file.organiser];
    if (roleIn(context, meeting, memory)?.isOrganiser !== role.isOrganiser) return false;
    const isSameMailbox = memory.identityOf(known) !== undefined && memory.identityOf(known) === this.#guids.get(given);
    return role.isOrganiser || known === given || isSameMailbox || !isMailAddress(known) || !isMailAddress(given);
  }

  #asOrganiser(context: MailboxContext, arrival: Arrival, memory: MeetingMemory): Meeting | undefined {
    const meeting = organisersVersion(context, arrival);
    if (meeting === undefined) return undefined;
    for (const { address, answers, stampMs } of this.#bookings.get(meeting.object.uid) ?? [])
      takeAnswers(meeting, { written: address, listed: address, groups: [] }, answers, stampMs);
    // The organiser's first update must be newer than the attendees' copies, even if the old server's clock was ahead.
    memory.stampAfter(imported.latestStampOf(meeting));
    Object.assign(memory, { self: meeting.organiser, isAsImported: true });
    return meeting;
  }

  #warningsAbout(context: MailboxContext, meeting: Meeting): string[] {
    const bookings = this.#bookings.get(meeting.object.uid) ?? [];
    const refused = bookings.flatMap(({ address, refusals }) => refusals.map((reason) => notBooked(address, reason)));
    const missing = wantedRooms(context, meeting).filter((address) => this.#guids.get(address) === null);
    return [...refused, ...missing.map((address) => notBooked(address, 'it has no mailbox here'))];
  }
}

const notBooked = (room: string, reason: string): string => `its room ${room} is not booked: ${reason}`;

/** The local addresses that the file marks as rooms. */
function wantedRooms(context: MailboxContext, meeting: Meeting): string[] {
  const wanted = [...meeting.parts.values()].flatMap((part) => {
    const rooms = attendeesOf(part).filter((line) => /^(ROOM|RESOURCE)$/i.test(parameterOf(line, 'cutype') ?? ''));
    return rooms.filter((line) => !isCancelled(part) && answerOf(line) !== 'DECLINED').map(addressOf);
  });
  return isOver(context, meeting) ? [] : [...new Set(wanted)].filter((address) => isLocal(context, address));
}

/** The addresses whose mailboxes the owner's copy is compared with. */
function partiesOf({ attendees, organiser = '' }: Meeting, isOrganiser: boolean): string[] {
  return isOrganiser ? attendees : [organiser];
}

function isLocal({ owner, served }: MailboxContext, address: string): boolean {
  return isMailAddress(address) && isInSite(address, owner.address, served.site);
}

function isOver({ served }: MailboxContext, meeting: Meeting): boolean {
  return meeting.isOver(served.clock.wallMs());
}

function printed(meeting: Meeting, memory: MeetingMemory): Record<string, string> {
  return memory.print([meeting.organiser ?? '', ...meeting.attendees]);
}

/** Throws the Problem of a text that the calendar does not take. */
function meetingIn(context: MailboxContext, collection: OpenCollection, text: string): Meeting | undefined {
  if (!/^ORGANIZER/im.test(text)) return undefined;
  const meeting = new Meeting(parsePacked(text));
  checkedCalendarObject(collection, meeting.object, text);
  if (meeting.object.componentType !== 'VEVENT' || meeting.hasSeveralOrganisers) return undefined;
  imported.joinOwnLines(meeting, (address) => selfAmong(context, [address]) !== undefined);
  return meeting;
}

type Found = Omit<Arrival, 'standing'>;

/** Whether the outline supersedes the file's version. A cancellation that came before the import leaves one too. */
function hasEnded({ owner }: MailboxContext, { meeting, source }: Found, { meeting: outline, memory }: StoredMeeting) {
  // A room that declined during an earlier import may be free by now.
  if (owner.type === 'room' && memory.isAsImported && !isCancelled(outline.main)) return false;
  if (meeting.master && outline.master && sequenceOf(meeting.master) !== sequenceOf(outline.master))
    return sequenceOf(meeting.master) < sequenceOf(outline.master);
  const isAnsweredLater = outline.master !== undefined && memory.stampMs >= imported.latestStampOf(meeting);
  return memory.source === source || isAnsweredLater || imported.compareWithStored(meeting, outline) <= 0;
}

/** A later export replaces an earlier one, and a copy from mail, unless the owner has sent anything since. */
function standingOf({ owner }: MailboxContext, found: Found, { meeting, memory }: StoredMeeting): Arrival['standing'] {
  if (found.isSameText || memory.source === found.source) return 'repeated';
  const order = imported.compareWithStored(found.meeting, meeting);
  if (found.role.isOrganiser) return memory.isAsImported && order >= 0 ? 'current' : 'outdated';
  const [isNamedHere, isNamedInFile] = [meeting, found.meeting].map(({ organiser = '' }) => isMailAddress(organiser));
  if (isNamedHere && !isNamedInFile) return 'outdated';
  const isBetter = order > 0 || (order === 0 && !isNamedHere);
  if (owner.type === 'room') return isBetter && memory.invited === undefined ? 'current' : 'outdated';
  const isAnsweredEarlier = order > 0 && memory.stampMs < imported.latestStampOf(found.meeting);
  return isAnsweredEarlier || (order >= 0 && imported.isImportStamp(memory.stampMs)) ? 'current' : 'outdated';
}

/**
 * Returns the organiser's version to book rooms for and to store. Undefined once she has sent a message about the
 * meeting from this server, because her messages then book the rooms.
 */
function organisersVersion(context: MailboxContext, { meeting, stored, standing }: Arrival): Meeting | undefined {
  if (standing !== 'current') return stored?.memory.isAsImported ? stored.meeting : undefined;
  if (!isOver(context, meeting)) imported.confirmAnswers(meeting, stored?.meeting, (each) => isLocal(context, each));
  return meeting;
}

/** Undefined if the stored copy needs no change. */
function asAttendee(context: MailboxContext, arrival: Arrival, memory: MeetingMemory): Meeting | undefined {
  const { meeting: file, stored, ended, role, standing } = arrival;
  const isRoom = context.owner.type === 'room';
  if (standing === 'repeated') return undefined;
  if (standing === 'outdated' && stored !== undefined) {
    const isOpen = !isRoom && imported.isImportStamp(memory.stampMs);
    if (isOpen && imported.takeOwnAnswers(stored.meeting, memory.self ?? role.self, file, role.self))
      memory.nextImportStampMs();
    return stored.meeting;
  }
  const earlier = (stored ?? ended)?.meeting;
  const parts = earlier && imported.withLaterOccurrences(file, earlier, stored === undefined);
  const meeting = earlier && parts ? Meeting.parse(file.print(parts.values(), [earlier])) : file;
  if (stored) keepAllOwnTexts(meeting, stored.meeting);
  Object.assign(memory, { self: role.self, isUntouched: false, isAsImported: true });
  if (isOver(context, meeting)) return meeting;
  const held = isRoom ? heldParts(meeting, role.self) : [];
  makeOpaque(held);
  for (const part of held) if (!hasAccepted(part, role.self)) setAnswer(part, role.self, 'ACCEPTED');
  imported.noteRemovals(meeting, context.served.clock.wallMs());
  // The copy is stamped only if the attendee has answered. Otherwise she later adopts the answer that the organiser's
  // copy has for her.
  if (meeting.parts.values().some((part) => answerIn(part, role.self) !== UNANSWERED)) memory.nextImportStampMs();
  return meeting;
}

function keptWarning({ owner }: MailboxContext, { standing }: Arrival): string[] {
  return standing === 'outdated' && owner.type !== 'room'
    ? ['the mailbox has a newer version of it, which is kept']
    : [];
}

/**
 * Applies backpressure. Importing many mailboxes adds checks faster than they are processed, and a full queue would
 * block all users' invitations.
 */
async function waitForChecks({ store, served }: MailboxContext): Promise<void> {
  const isBusy = (): boolean => store.meetingChecks.open.size > limits.checksBesideImport;
  for (let waitedMs = 0; isBusy() && waitedMs < limits.importWaitMs; waitedMs += limits.checkRoundMs)
    await sleep(served.clock, limits.checkRoundMs);
  if (isBusy()) throw temporaryProblem('Busy', 'Cannot import meetings: many earlier ones are still being compared.');
}

function unreachable(): Problem {
  const state = 'a hub, or the storage group of an attendee or a room, does not respond';
  return temporaryProblem('Busy', `Cannot import a meeting: ${state}. Run the command again when it does.`);
}

function refusal(state: string): Problem {
  return new Problem('NotImported', `Cannot import the meeting: ${state}.`);
}
