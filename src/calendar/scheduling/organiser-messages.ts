/** Decides which attendee gets which REQUEST or CANCEL when the organiser changes a meeting (RFC 6638 3.2.1). */
import type { Steps } from '../../base/async/turns.ts';
import { unlessTooMany } from '../budget.ts';
import { type Jcal, parameterOf, propertiesOf, propertyOf, refusal } from '../jcal.ts';
import { propertyLike } from '../zones.ts';
import { meetingLimits as limits } from './limits.ts';
import { MASTER, type Meeting, type Message } from './meeting.ts';
import { isMemberOf } from './organiser-copy.ts';
import {
  addressOf,
  attendeesOf,
  CANCELLED_FROM,
  isCancelled,
  isMailAddress,
  isServerScheduled,
  linesOf,
  listedIn,
  publicPart,
  sequenceOf,
  setParameter,
  setSequence,
  setText,
  textKey,
  withOnly,
} from './parts.ts';

/**
 * A change to these properties or to the times is sent at once. Any other change, such as to the list of attendees,
 * goes out with the next update.
 */
const MATTERING = ['summary', 'location', 'description', 'status', 'class', 'url', 'attach', 'conference', 'priority'];
/** SCHEDULE-STATUS codes (RFC 6638 3.2.9). */
export const SCHEDULE_STATUS = {
  sent: '1.1',
  delivered: '1.2',
  answered: '2.0',
  invalidUser: '3.7',
  failed: '5.1',
  rejected: '5.3',
};

/** The series, or an occurrence that is an exception before or after the change. A cancelled part counts as absent. */
interface Slot {
  readonly id: number;
  readonly earlier: Jcal | undefined;
  readonly part: Jcal | undefined;
  readonly had: ReadonlySet<string>;
  readonly has: ReadonlySet<string>;
  readonly isChanged: boolean;
  readonly isRescheduled: boolean;
  readonly isEdited?: boolean;
}

/** The attendees of a part to whom the server sends. */
export function recipientsOf(part: Jcal | undefined, own: ReadonlySet<string>): Set<string> {
  const lines = new Map(part && listedIn(part).map(({ address, property }) => [address, property]));
  const direct = lines.entries().filter(([, line]) => isServerScheduled(line) && !isMemberOf(line, lines));
  return new Set(direct.map(([address]) => address).filter((address) => !own.has(address)));
}

/** Returns cancellations first, and records the SCHEDULE-STATUS in `after`. Problem('max-attendees-per-instance') */
export function* organiserMessages(
  before: Meeting | undefined,
  after: Meeting | undefined,
  own: ReadonlySet<string>,
): Steps<Message[]> {
  const slots: Slot[] = [];
  for (const slot of slotsOf(before, after, own)) {
    slots.push(slot);
    yield;
  }
  const addresses = new Set(slots.flatMap(({ had, has }) => [...had, ...has]));
  // Only the attendees of `after` count, so that an imported meeting above the limit can still be deleted.
  if (new Set(slots.flatMap(({ has }) => [...has])).size > limits.recipients)
    throw refusal(`it has more than ${limits.recipients} attendees`, 'max-attendees-per-instance');
  const forced = takeForced(after);
  const needs = [...addresses].filter(isMailAddress).map((address) => needsOf(address, slots, forced.has(address)));
  const idsOf = (some: readonly Slot[]): string => some.map(({ id }) => id).join();
  const cancels = Map.groupBy(needs, ({ cancelled }) => idsOf(cancelled));
  const requests = Map.groupBy(needs, ({ requested, isUpdate }) => requested[0] && `${isUpdate} ${idsOf(requested)}`);
  cancels.delete('');
  requests.delete(undefined);
  if (cancels.size + requests.size > limits.distinctMessages)
    throw refusal('too many of its attendees are invited to different occurrences', 'max-attendees-per-instance');
  const messages: Message[] = [];
  for (const group of cancels.values()) {
    const recipients = group.map(({ address }) => address);
    const parts = group[0]?.cancelled.map((slot) => cancellation(slot, new Set(recipients))) ?? [];
    messages.push({ method: 'CANCEL', recipients, parts });
    yield;
  }
  for (const group of requests.values()) {
    const { requested = [], isUpdate = false } = group[0] ?? {};
    const parts = after ? requestedParts(after, new Set(requested.map(({ id }) => id))) : [];
    const keepsSeries = isUpdate && requested[0]?.id === MASTER && before && after;
    const isCut = keepsSeries ? markCancelledDates(parts[0] as Jcal, before, after) : false;
    const isShortening = isCut && !requested.some(({ isRescheduled, isEdited }) => isRescheduled || isEdited);
    messages.push({
      method: 'REQUEST',
      recipients: group.map(({ address }) => address),
      parts,
      isUpdate,
      isShortening,
    });
    yield;
  }
  noteStatus(after, addresses, new Set([...requests.values()].flat().map(({ address }) => address)));
  return messages;
}

/**
 * Few programs know a CANCEL for an occurrence and the following ones, so a shortened series goes out as an update that
 * names them. Returns false if the series is not shorter.
 */
function markCancelledDates(sent: Jcal, before: Meeting, after: Meeting): boolean {
  const start = before.master && propertyOf(before.master, 'dtstart');
  const idMs = unlessTooMany(
    () => before.firstDroppedId(after),
    () => undefined,
  );
  if (start === undefined || idMs === undefined) return false;
  sent[1].push(propertyLike(start, before.object.root, CANCELLED_FROM, idMs));
  return true;
}

function slotsOf(before: Meeting | undefined, after: Meeting | undefined, own: ReadonlySet<string>): Iterable<Slot> {
  const toggled = before && after ? before.exclusions.symmetricDifference(after.exclusions) : [];
  const ids = new Set([MASTER, ...(after?.parts.keys() ?? []), ...(before?.parts.keys() ?? []), ...toggled]);
  return ids.values().map((id) => {
    const [earlier, part] = [before, after].map((meeting) => {
      const found = isCancelled(meeting?.master) ? undefined : meeting?.at(id);
      return isCancelled(found) ? undefined : found;
    });
    const slot = { id, earlier, part, had: recipientsOf(earlier, own), has: recipientsOf(part, own) };
    if (!before || !after || !earlier || !part) return { ...slot, isChanged: true, isRescheduled: false };
    const isRescheduled = after.reschedules(part, before, earlier);
    const isShortened = id === MASTER && before.outlasts(after);
    const isEdited = textKey(part, MATTERING) !== textKey(earlier, MATTERING);
    return { ...slot, isRescheduled, isEdited, isChanged: isRescheduled || isShortened || isEdited };
  });
}

function needsOf(address: string, slots: readonly Slot[], isForced: boolean) {
  const [series] = slots;
  const present = slots.filter(({ has }) => has.has(address));
  const lost = slots.filter(({ had, has }) => had.has(address) && !has.has(address));
  const losesSeries = lost[0]?.id === MASTER;
  // After a series has moved, its old exceptions no longer match any occurrence.
  const isReplaced = series?.isRescheduled && series.has.has(address);
  const isDue = isForced || losesSeries || present.some(({ had, isChanged }) => isChanged || !had.has(address));
  return {
    address,
    cancelled: losesSeries ? lost.slice(0, 1) : isReplaced ? [] : lost,
    requested: isDue ? present : [],
    isUpdate: slots.some(({ had }) => had.has(address)),
  };
}

/**
 * Removes SCHEDULE-FORCE-SEND, which is never stored (RFC 6638 7.2), and returns the attendees who must get a message.
 * They include those whose last message was refused.
 */
function takeForced(after: Meeting | undefined): Set<string> {
  const lines = [...(after?.parts.values() ?? [])].flatMap(attendeesOf);
  const forced = lines.filter(
    (line) =>
      parameterOf(line, 'schedule-force-send')?.toUpperCase() === 'REQUEST' ||
      isFailure(parameterOf(line, 'schedule-status')),
  );
  for (const line of lines) setParameter(line, 'schedule-force-send', undefined);
  return new Set(forced.map(addressOf));
}

/** The series excludes the occurrences to which the recipients are not invited. `only`: the one listed attendee. */
export function requestedParts(after: Meeting, ids: ReadonlySet<number>, only?: string): Jcal[] {
  const parts = [...after.parts]
    .filter(([id]) => ids.has(id))
    .map(([, part]) => publicPart(only === undefined ? part : withOnly(part, only)));
  const [master] = ids.has(MASTER) ? parts : [];
  const start = master && (propertyOf(master, 'dtstart') ?? propertyOf(master, 'due'));
  for (const id of after.parts.keys())
    if (start && !ids.has(id)) master[1].push(propertyLike(start, after.object.root, 'exdate', id));
  return parts;
}

/** If the part goes on without the recipients, it names only them and has no STATUS (RFC 5546 3.2.5). */
function cancellation({ earlier, part }: Slot, recipients: ReadonlySet<string>): Jcal {
  const copy = publicPart(earlier as Jcal);
  setSequence(copy, Math.max(sequenceOf(earlier) + 1, sequenceOf(part)));
  if (part === undefined) setText(copy, 'status', 'CANCELLED');
  else {
    const named = new Set(linesOf(copy, (address) => recipients.has(address)));
    copy[1] = copy[1].filter((each) => (each[0] === 'attendee' ? named.has(each) : each[0] !== 'status'));
  }
  return copy;
}

function noteStatus(after: Meeting | undefined, recipients: ReadonlySet<string>, sent: ReadonlySet<string>): void {
  for (const line of [...(after?.parts.values() ?? [])].flatMap(attendeesOf)) {
    const address = addressOf(line);
    if (sent.has(address)) setParameter(line, 'schedule-status', SCHEDULE_STATUS.sent);
    else if (recipients.has(address) && !isMailAddress(address))
      setParameter(line, 'schedule-status', SCHEDULE_STATUS.invalidUser);
  }
}

export function isFailure(status: string | undefined): boolean {
  return status === SCHEDULE_STATUS.failed || status === SCHEDULE_STATUS.rejected;
}

/** Records the delivery results of the owner's mail in the meeting. `replies`: by recipient, such as "550 5.1.1". */
export function noteOutcome(
  { parts }: Meeting,
  { isOrganiser }: { readonly isOrganiser: boolean },
  replies: Readonly<Record<string, string>>,
): void {
  const byAddress = new Map(Object.entries(replies));
  const recipientsIn = (part: Jcal) =>
    isOrganiser ? linesOf(part, (address) => byAddress.has(address)) : propertiesOf(part, 'organizer');
  for (const line of parts.values().flatMap(recipientsIn)) {
    const reply = byAddress.get(addressOf(line));
    const isAccepted = reply?.startsWith('2');
    if (reply === undefined || (isAccepted && !isFailure(parameterOf(line, 'schedule-status')))) continue;
    setParameter(line, 'schedule-status', isAccepted ? SCHEDULE_STATUS.sent : statusOfRefusal(reply));
  }
}

/** Maps an SMTP reply to a SCHEDULE-STATUS by its enhanced status code (RFC 3463). */
function statusOfRefusal(reply: string): string {
  if (/ 5\.1\.[13]$/.test(reply)) return SCHEDULE_STATUS.invalidUser;
  return reply.includes(' 5.7.') ? SCHEDULE_STATUS.rejected : SCHEDULE_STATUS.failed;
}
