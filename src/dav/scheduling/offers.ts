/**
 * Follows outside organisers whose mail does not come from the ORGANIZER's address, as with iCloud or a second Google
 * calendar, and meetings that get another ORGANIZER.
 *
 * Such a mail changes no calendar, but leaves an offer: a note of who has sent which version. The webmail and mail
 * programs later send only the text that the user accepts, and the offer tells whose text it is. That sender is then
 * trusted for this UID and this ORGANIZER.
 */
import type { Jcal } from '../../calendar/jcal.ts';
import { MASTER, Meeting } from '../../calendar/scheduling/meeting.ts';
import { asSent } from '../../calendar/scheduling/own-texts.ts';
import {
  compareVersions,
  hasAccepted,
  isCancelled,
  sequenceOf,
  stampOf,
  textKey,
} from '../../calendar/scheduling/parts.ts';
import { isGuid, type Sender, VERIFIED } from '../../calendar/scheduling/trust.ts';
import { OFFERED_MEETINGS } from '../../mail/collection-names.ts';
import { isInSite } from '../../mail/transit/site.ts';
import type { CollectionIndex } from '../../store/collections/collection-index.ts';
import type { ObjectEntry } from '../../store/collections/object-entry.ts';
import { etagOf } from '../../store/collections/object-message.ts';
import type { MailboxContext } from '../service/context.ts';
import { schedulingLimits as limits } from './limits.ts';
import { type MeetingMemory, roleIn, type SenderNote, senderNote } from './meeting-memory.ts';
import { addBounded, type StoredMeeting } from './stored-meetings.ts';

interface Mail {
  readonly message: Meeting;
  readonly sender: Sender;
}

/** What the offers say about a text that the user is about to accept. */
export interface Offer {
  /** Undefined if several senders have sent this version, which means that one has copied it from another. */
  readonly sender: SenderNote | undefined;
  /** Set if the same sender has since sent a newer version or a cancellation. */
  readonly successor: 'outdated' | 'cancelled' | undefined;
}

interface Note extends SenderNote {
  readonly organiser: string;
  readonly content: string;
  /** The id of the message's first part, as text because JSON has no infinity. */
  readonly part: string;
  readonly sequence: number;
  readonly stampMs: number;
  readonly isCancel: boolean;
}

/**
 * Records the mail as an offer, even if it does change the calendar. Otherwise a stranger's copy of it would be the
 * only offer when the user deletes the meeting and accepts it again. `stored`: the mailbox's meeting with that UID.
 */
export async function noteOffer(
  context: MailboxContext,
  { message, sender }: Mail,
  stored: StoredMeeting | undefined,
): Promise<void> {
  const { organiser = '', main, object } = message;
  if (isGuid(sender.identity) || sender.isNeighbour) return;
  if (!isOutside(context, message) || (stored && !isOpenToOffers(context, stored))) return;
  const [id = MASTER] = message.parts.keys();
  const note: Note = {
    ...senderNote(sender),
    organiser: etagOf(organiser),
    content: contentOf(message, main),
    part: String(id),
    sequence: sequenceOf(main),
    stampMs: stampOf(main),
    isCancel: object.method === 'CANCEL',
  };
  const text = JSON.stringify(note);
  const name = etagOf(object.uid + text);
  const earlier = await notesOf(context, object.uid);
  if (earlier.some(({ entry }) => entry.name === name)) return;
  if (note.isCancel && !earlier.some(({ key }) => key === note.key)) return;
  const next = { uid: object.uid, subject: 'Sender of an invitation', text };
  await addBounded(context, OFFERED_MEETINGS, limits.offers, { name, next }, { isAutomatic: true });
}

/** For an invitation that Search-Mailbox has deleted. */
export async function withdrawOffers(context: MailboxContext, { message, sender }: Mail): Promise<void> {
  const { key } = senderNote(sender);
  const notes = (await notesOf(context, message.object.uid)).filter((each) => each.key === key);
  const writes = notes.map(({ entry }) => ({ name: entry.name, previous: entry, next: undefined }));
  if (notes[0]) await context.store.collections.change(notes[0].index, { writes, isAutomatic: true });
}

/**
 * The offer of the first of these parts that has one, if the user may accept it in place of `kept`. A meeting whose
 * mail has passed DMARC takes only offers that have passed too. Every guest knows the UID, so only a sender who may
 * already change the meeting can give it another organiser.
 */
export async function findOffer(
  context: MailboxContext,
  given: Meeting,
  parts: IteratorObject<Jcal>,
  kept: StoredMeeting | undefined,
): Promise<Offer | undefined> {
  if (context.role !== 'owner' && context.role !== 'delegate') return undefined;
  const organiser = etagOf(given.organiser ?? '');
  const mayOffer = (sender: SenderNote): boolean =>
    kept === undefined || kept.meeting.organiser === given.organiser || isKnownSender(sender, kept);
  const all = await notesOf(context, given.object.uid);
  const notes = all.filter((each) => each.organiser === organiser && mayOffer(each));
  if (notes.length === 0 || (kept && !mayReplace(context, kept, given))) return undefined;
  const invitations = Map.groupBy(notes, ({ isCancel, content }) => !isCancel && content);
  const contents = parts.map((part) => contentOf(given, part));
  const same = invitations.get(contents.find((each) => invitations.has(each)) ?? '');
  const last = same?.toSorted(compareNotes).at(-1);
  if (same === undefined || last === undefined) return undefined;
  const isVerified = same.some((each) => each.isVerified);
  if (!isVerified && kept?.memory.isProven(kept.meeting.organiser ?? '')) return undefined;
  if (same.some(({ key }) => key !== last.key)) return { sender: undefined, successor: undefined };
  const hers = notes.filter((each) => each.key === last.key && (each.isVerified || !isVerified));
  const newest = hers
    .filter(({ part }) => part === last.part)
    .sort(compareNotes)
    .at(-1);
  const isReplaced = newest !== undefined && compareNotes(newest, last) > 0;
  const successor = isReplaced ? (newest.isCancel ? 'cancelled' : 'outdated') : undefined;
  return { sender: { key: last.key, isVerified }, successor };
}

/**
 * For an attendee's PUT. Returns true if it stores an offered version, and then notes that version's sender in
 * `memory`. Clients rewrite DTSTAMP and SEQUENCE, so only a changed time, title, place or organiser shows that the text
 * is from a mail. Otherwise a stranger could win the user's trust by sending a copy of her meeting.
 */
export async function takeStoredOffer(
  context: MailboxContext,
  given: Meeting,
  kept: StoredMeeting | undefined,
  memory: MeetingMemory,
): Promise<boolean> {
  const offer = await findOffer(context, given, newsIn(given, kept?.meeting), kept);
  if (offer === undefined) return false;
  const isAccepted = newsIn(given, kept?.meeting).some((part) => hasAccepted(part, memory.self ?? ''));
  takeOffer(offer, { given, kept, memory, isAccepted });
  return true;
}

function* newsIn(given: Meeting, kept: Meeting | undefined): Generator<Jcal, undefined> {
  if (kept === undefined) return yield* given.parts.values();
  for (const [id, part] of new Meeting(given.object, kept).parts) {
    const earlier = kept.parts.get(id) ?? (sequenceOf(part) > sequenceOf(kept.master) ? kept.at(id) : undefined);
    if (earlier === undefined || compareVersions(part, earlier) <= 0) continue;
    const isRevised =
      sequenceOf(part) > sequenceOf(earlier) && appearanceOf(given, part) !== appearanceOf(kept, earlier);
    if (isRevised || given.organiser !== kept.organiser) yield part;
  }
}

interface Taking {
  readonly given: Meeting;
  /** The calendar's meeting, which `given` updates. */
  readonly kept: StoredMeeting | undefined;
  readonly memory: MeetingMemory;
  readonly isAccepted: boolean;
}

/** Notes the sender in `memory`. */
export function takeOffer({ sender }: Offer, { given, kept, memory, isAccepted }: Taking): void {
  const { organiser = '' } = given;
  if (kept && kept.meeting.organiser !== organiser) memory.forgetSenders();
  const isOrganiser = sender !== undefined && isAddressOf(sender, organiser);
  if (isOrganiser) memory.remember(organiser, sender.isVerified ? VERIFIED : undefined);
  else if (sender !== undefined && isAccepted) memory.follow(organiser, sender);
  memory.setCandidate(organiser, kept || isAccepted || isOrganiser ? undefined : sender);
}

/** Whether the sender may change the stored meeting. */
export function isKnownSender(sender: SenderNote | undefined, { meeting, memory }: StoredMeeting): boolean {
  const { organiser = '' } = meeting;
  return sender !== undefined && (isAddressOf(sender, organiser) || memory.follows(organiser, sender));
}

function isAddressOf({ key }: SenderNote, address: string): boolean {
  return key === senderNote({ address, identity: undefined }).key;
}

function mayReplace(context: MailboxContext, kept: StoredMeeting, given: Meeting): boolean {
  const { meeting, memory } = kept;
  if (!isOpenToOffers(context, kept) || meeting.object.componentType !== given.object.componentType) return false;
  // An organiser who has proven her own address needs no other sender.
  return given.organiser !== meeting.organiser || memory.identityOf(meeting.organiser ?? '') === undefined;
}

/** A colleague's meeting is changed only by that colleague. */
function isOpenToOffers(context: MailboxContext, { meeting, memory }: StoredMeeting): boolean {
  const isLocal = isGuid(memory.identityOf(meeting.organiser ?? ''));
  return !isLocal && isOutside(context, meeting) && roleIn(context, meeting, memory)?.isOrganiser === false;
}

function isOutside({ owner, served }: MailboxContext, { organiser }: Meeting): boolean {
  return organiser !== undefined && !isInSite(organiser, owner.address, served.site);
}

/** A hash of the part that stays the same when a client rewrites the part to store it. */
function contentOf(meeting: Meeting, part: Jcal): string {
  return etagOf(`${sequenceOf(part)} ${appearanceOf(meeting, part)}`);
}

function appearanceOf(meeting: Meeting, part: Jcal): string {
  return `${meeting.timeKey(part)} ${isCancelled(part)} ${textKey(asSent(part), ['summary', 'location'])}`;
}

/** A cancellation need not raise the version. */
function compareNotes(one: Note, other: Note): number {
  return one.sequence - other.sequence || one.stampMs - other.stampMs || Number(one.isCancel) - Number(other.isCancel);
}

async function notesOf(
  context: MailboxContext,
  uid: string,
): Promise<(Note & { readonly index: CollectionIndex; readonly entry: ObjectEntry })[]> {
  const folder = context.store.collections.find(context.mailbox.id, OFFERED_MEETINGS)?.folder;
  const index = await context.index({ folder });
  if (index === undefined) return [];
  return index.allWithUid(uid).map((entry) => ({ ...(JSON.parse(index.text(entry)) as Note), index, entry }));
}
