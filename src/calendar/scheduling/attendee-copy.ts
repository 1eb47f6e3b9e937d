/** What an attendee may change in her copy of a meeting, and which changes cause a reply (RFC 6638 3.2.2). */
import { Problem } from '../../base/problem.ts';
import { type Jcal, type JcalProperty, parameterOf, propertyOf } from '../jcal.ts';
import { MASTER, type Meeting, type Message, type Parts } from './meeting.ts';
import { SCHEDULE_STATUS } from './organiser-messages.ts';
import {
  addressOf,
  answerIn,
  answerOf,
  attendeeIn,
  attendeesOf,
  INTERNAL,
  isCancelled,
  isMailAddress,
  isServerScheduled,
  outlineOf,
  pick,
  publicPart,
  setAnswer,
  setParameter,
  textKey,
  UNANSWERED,
} from './parts.ts';

/** With her alarms, these survive the organiser's updates. */
export const PERSONAL = ['transp', 'categories', 'color', 'percent-complete', 'completed'];
const WRITABLE = [...PERSONAL, 'class', 'exdate', 'created', 'last-modified'];
/** A change of these is refused. Clients drop or respell the rest, so there the stored values just stay. */
const GUARDED = ['summary', 'location', 'description'];

interface AttendeeChange {
  readonly parts: Parts;
  /** The parts whose answer the organiser must learn. */
  readonly answered: readonly Jcal[];
}

/** The stored meeting with what the client may change. Problem('allowed-attendee-scheduling-object-change') */
export function changeAttendeeCopy(before: Meeting, after: Meeting, self: string): AttendeeChange {
  if (after.organiser !== before.organiser) throw forbidden('its organiser');
  if (before.master && (!after.master || before.outlasts(after) || !before.exclusions.isSubsetOf(after.exclusions)))
    throw forbidden('its recurrence');
  const [parts, answered]: [Parts, Set<Jcal>] = [new Map(), new Set()];
  const isForced = parameterOf(after.organiserLine, 'schedule-force-send')?.toUpperCase() === 'REPLY';
  const excluded = after.exclusions.difference(before.exclusions);
  for (const id of new Set([...after.parts.keys(), ...before.parts.keys(), ...excluded])) {
    const [earlier, given] = [before.at(id), after.at(id)];
    if (earlier === undefined && given !== undefined) throw forbidden('its recurrence');
    if (earlier === undefined) continue;
    if (given !== undefined) checkPart(given, earlier, self, after.reschedules(given, before, earlier));
    const part = given === undefined ? declined(earlier, self) : withHerChanges(earlier, given, self);
    if (after.parts.has(id)) parts.set(id, part);
    // A new override that merely repeats the series' new answer is reported too, which does no harm.
    if (isForced || answerIn(part, self) !== answerIn(earlier, self)) answered.add(part);
  }
  // The organiser would apply the series' answer to the overrides that the reply leaves out.
  if (answered.has(parts.get(MASTER) as Jcal)) for (const part of parts.values()) answered.add(part);
  return { parts, answered: [...answered] };
}

function checkPart(given: Jcal, earlier: Jcal, self: string, isRescheduled: boolean): void {
  const othersIn = (part: Jcal) => new Set([self, ...attendeesOf(part).map(addressOf)]);
  if (isRescheduled) throw forbidden('its time');
  const changed = GUARDED.find((name) => textKey(given, [name]) !== textKey(earlier, [name]));
  if (changed !== undefined) throw forbidden(`its ${changed}`);
  if (isCancelled(given) !== isCancelled(earlier)) throw forbidden('its status');
  if (othersIn(given).symmetricDifference(othersIn(earlier)).size > 0) throw forbidden('its attendees');
}

function withHerChanges(earlier: Jcal, given: Jcal, self: string): Jcal {
  const isHers = ([name]: JcalProperty): boolean =>
    WRITABLE.includes(name) ||
    (name.startsWith('x-') && !name.startsWith(INTERNAL)) ||
    (name === 'status' && given[0] === 'vtodo');
  const part: Jcal = [given[0], [...pick(earlier, (each) => !isHers(each))[1], ...given[1].filter(isHers)], given[2]];
  const line = attendeeIn(given, self);
  if (line !== undefined) {
    setAnswer(part, self, answerOf(line));
    setParameter(attendeeIn(part, self), 'rsvp', parameterOf(line, 'rsvp'));
  }
  const agent = parameterOf(propertyOf(given, 'organizer'), 'schedule-agent');
  setParameter(propertyOf(part, 'organizer'), 'schedule-agent', agent);
  return part;
}

function declined(part: Jcal, self: string): Jcal {
  const copy = pick(part, () => true);
  setAnswer(copy, self, 'DECLINED');
  return copy;
}

/** Edits the meeting, and returns the parts that have changed. */
export function answerParts(parts: Iterable<Jcal>, self: string, answer: string): Jcal[] {
  const changed = [...parts].filter((part) => !isCancelled(part) && answerIn(part, self) !== answer);
  for (const part of changed) setAnswer(part, self, answer);
  return changed;
}

/** The parts that an answer to the whole meeting covers. Accepting it leaves her answers for single occurrences. */
export function coveredParts({ parts, master }: Meeting, self: string, answer: string): Jcal[] {
  const follows = (part: Jcal): boolean => [UNANSWERED, answerIn(master, self)].includes(answerIn(part, self));
  return [...parts.values()].filter((part) => !master || answer === 'DECLINED' || follows(part));
}

/** None if the client replies itself. It notes the SCHEDULE-STATUS in `stored`. `more`: further properties. */
export function replyMessages(
  meeting: Meeting,
  { parts: stored, answered }: AttendeeChange,
  self: string,
  more: readonly string[] = [],
): Message[] {
  const { organiser = '', organiserLine } = meeting;
  const open = answered.filter((part) => !isCancelled(part) && attendeeIn(part, self));
  for (const part of stored.values()) setParameter(propertyOf(part, 'organizer'), 'schedule-force-send', undefined);
  if (open.length === 0 || !isServerScheduled(organiserLine)) return [];
  const status = isMailAddress(organiser) ? SCHEDULE_STATUS.sent : SCHEDULE_STATUS.invalidUser;
  for (const part of stored.values()) setParameter(propertyOf(part, 'organizer'), 'schedule-status', status);
  const parts = open.map((part) =>
    publicPart(outlineOf(part, self, ['summary', 'location', 'percent-complete', ...more])),
  );
  for (const part of parts) setParameter(attendeeIn(part, self), 'rsvp', undefined);
  return isMailAddress(organiser) ? [{ method: 'REPLY', recipients: [organiser], parts }] : [];
}

function forbidden(what: string): Problem {
  return new Problem(
    'allowed-attendee-scheduling-object-change',
    `Cannot change the meeting: only the organiser can change ${what}. Ask the organiser.`,
  );
}
