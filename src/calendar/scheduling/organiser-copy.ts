/**
 * Completes what the organiser's client has written (RFC 6638 3.2.1). Answers and the order of versions belong to the
 * server, so a client that has not seen the latest replies loses none of them (3.2.10).
 */
import type { Steps } from '../../base/async/turns.ts';
import { deepCopy, type Jcal, type JcalProperty, parameterOf, propertyOf, textOf } from '../jcal.ts';
import { MASTER, type Meeting } from './meeting.ts';
import {
  addressOf,
  answerOf,
  attendeeIn,
  attendeesOf,
  INTERNAL,
  isCancelled,
  isServerScheduled,
  sequenceOf,
  setParameter,
  setSequence,
  setText,
  UNANSWERED,
} from './parts.ts';

/** On an ATTENDEE: the DTSTAMP of her last reply, in seconds. */
export const REPLIED = `${INTERNAL}replied`;
/**
 * On an ATTENDEE: the SEQUENCE at which the organiser last reset her answer. Messages carry it, because a mere
 * NEEDS-ACTION may also be in an update that has crossed her reply.
 */
export const ASKED = 'x-asked-again';
/** The SEQUENCE at which a part got its present time, if it has risen since. */
const SCHEDULED = `${INTERNAL}scheduled`;

/** A reply with a lower SEQUENCE was for another time. */
export function scheduledSequenceOf(part: Jcal): number {
  return Number(textOf(part, SCHEDULED) ?? sequenceOf(part));
}

export function setScheduledSequence(part: Jcal, sequence: number): void {
  part[1] = part[1].filter(([name]) => name !== SCHEDULED);
  if (sequence !== sequenceOf(part)) setText(part, SCHEDULED, String(sequence));
}

export function askedSequenceOf(line: JcalProperty | undefined): number {
  return Number(parameterOf(line, ASKED) ?? 0);
}

/** Whether the organiser has reset the attendee's answer since the `earlier` version. */
export function isAskedAgain(part: Jcal, earlier: Jcal, address: string, earlierAddress: string): boolean {
  return askedSequenceOf(attendeeIn(part, address)) > askedSequenceOf(attendeeIn(earlier, earlierAddress));
}

export function linesByAddress(part: Jcal | undefined): Map<string, JcalProperty> {
  return new Map(attendeesOf(part).map((line) => [addressOf(line), line]));
}

/** Whether she takes part only as a member of one of these attendees. */
export function isMemberOf(line: JcalProperty, attendees: ReadonlyMap<string, unknown>): boolean {
  if (line[1]['member'] === undefined) return false;
  const groups = [line[1]['member']].flat().map(addressOf);
  return groups.some((group) => group !== addressOf(line) && group.includes('@') && attendees.has(group));
}

export interface OrganiserWrite {
  readonly own: ReadonlySet<string>;
  /** The SEQUENCE of the cancellation, if the UID was used before. */
  readonly lowestSequence: number;
  /** Whether the organiser may reset answers. */
  readonly mayAskAgain?: boolean;
  /** The request names the stored ETag, so the client has seen every answer. */
  readonly isCurrent?: boolean;
}

/** Edits `after`. */
export function* completeOrganiserCopy(
  before: Meeting | undefined,
  after: Meeting,
  write: OrganiserWrite,
): Steps<void> {
  const { own, lowestSequence } = write;
  const changesExclusions = before !== undefined && before.exclusions.symmetricDifference(after.exclusions).size > 0;
  for (const [id, part] of after.parts) {
    const earlier = before?.at(id);
    const isNew = !before || !earlier || after.reschedules(part, before, earlier) || isCancelled(earlier);
    const asked = isNew || !write.mayAskAgain ? [] : linesAskedAgain(part, earlier, write);
    keepAnswers(part, earlier, isNew, own);
    const present = linesByAddress(part);
    const loses = attendeesOf(earlier).some((line) => !present.has(addressOf(line))) || isCancelled(part);
    const isShortened = id === MASTER && (changesExclusions || before?.outlasts(after));
    const isRevised = isNew || loses || isShortened || asked.length > 0;
    const isRaised = earlier && !(isCancelled(earlier) && isCancelled(part)) && isRevised;
    const inherited = sequenceOf(earlier ?? after.master) + (isRaised ? 1 : 0);
    setSequence(part, Math.max(sequenceOf(part), inherited, lowestSequence));
    const asking = { partstat: UNANSWERED, rsvp: 'TRUE', 'schedule-force-send': 'REQUEST' };
    for (const line of asked) Object.assign(line[1], asking, { [ASKED]: String(sequenceOf(part)) });
    setScheduledSequence(part, isNew ? sequenceOf(part) : scheduledSequenceOf(earlier));
    yield;
  }
  if (before !== undefined) keepAnsweredOccurrences(before, after, own);
}

/**
 * Evolution sets SCHEDULE-AGENT=CLIENT on the organiser and on all attendees for one write that is to send no mail.
 * Taken literally, that would cancel the meeting for everybody (RFC 6638 3.2.1.2). Edits `after`.
 */
export function keepServerScheduling(before: Meeting, after: Meeting): void {
  if (!isServerScheduled(before.organiserLine)) return;
  const known = new Set(before.parts.values().flatMap(attendeesOf).filter(isServerScheduled).map(addressOf));
  for (const part of after.parts.values())
    for (const line of [
      propertyOf(part, 'organizer'),
      ...attendeesOf(part).filter((each) => known.has(addressOf(each))),
    ])
      setParameter(line, 'schedule-agent', undefined);
}

/**
 * NEEDS-ACTION is the one answer that the organiser may set (RFC 6638 3.2.1). It counts if her client has seen the
 * reply.
 */
function linesAskedAgain(part: Jcal, earlier: Jcal, { own, isCurrent }: OrganiserWrite): JcalProperty[] {
  const [known, given] = [linesByAddress(earlier), linesByAddress(part)];
  return attendeesOf(isCancelled(part) ? undefined : part).filter((line) => {
    const stored = known.get(addressOf(line));
    if (!stored || own.has(addressOf(line)) || !isServerScheduled(line) || isMemberOf(stored, given)) return false;
    if (!line[1]['partstat'] || answerOf(line) !== UNANSWERED) return false;
    const hasSeen = isCurrent || (line[1][REPLIED] !== undefined && line[1][REPLIED] === stored[1][REPLIED]);
    const isForced = parameterOf(line, 'schedule-force-send')?.toUpperCase() === 'REQUEST';
    // Android writes NEEDS-ACTION for the answers that it does not know, such as DELEGATED.
    if (answerOf(stored) === 'DECLINED') return hasSeen || isForced;
    return hasSeen && ['ACCEPTED', 'TENTATIVE'].includes(answerOf(stored));
  });
}

function keepAnswers(part: Jcal, earlier: Jcal | undefined, isNew: boolean, own: ReadonlySet<string>): void {
  const [known, given] = [linesByAddress(earlier), linesByAddress(part)];
  // A group's members are added by their replies, and leave with the group.
  const leaving = new Set<JcalProperty | undefined>();
  for (const [address, line] of known) {
    if (!line[1][REPLIED] || !isMemberOf(line, known)) continue;
    if (!isMemberOf(line, given)) leaving.add(given.get(address));
    else if (!given.has(address)) part[1].push(deepCopy(line));
  }
  part[1] = part[1].filter((each) => !leaving.has(each) || !each[1]['member']);
  for (const line of attendeesOf(part)) {
    if (own.has(addressOf(line)) || !isServerScheduled(line)) continue;
    const stored = known.get(addressOf(line));
    const answer = isNew ? UNANSWERED : answerOf(stored);
    setParameter(line, 'partstat', answer);
    // Google and Outlook send no reply without RSVP=TRUE.
    if (isNew && (earlier !== undefined || !line[1]['rsvp'])) setParameter(line, 'rsvp', 'TRUE');
    for (const name of [REPLIED, ASKED, 'schedule-status']) setParameter(line, name, parameterOf(stored, name));
  }
}

/** A reply for one occurrence adds an override, which the client may not have. */
function keepAnsweredOccurrences(before: Meeting, after: Meeting, own: ReadonlySet<string>): void {
  const { master } = after;
  if (!master || !before.master || after.reschedules(master, before, before.master)) return;
  const usual = linesByAddress(before.master);
  for (const [id, earlier] of before.parts) {
    const differs = (line: JcalProperty): boolean =>
      line[1][REPLIED] !== undefined && answerOf(line) !== answerOf(usual.get(addressOf(line)));
    const part = !after.parts.has(id) && attendeesOf(earlier).some(differs) ? after.at(id) : undefined;
    if (part === undefined || after.reschedules(part, before, earlier)) continue;
    keepAnswers(part, earlier, false, own);
    after.parts.set(id, part);
  }
}
