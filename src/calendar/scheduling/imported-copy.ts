/**
 * Prepares a meeting that an administrator imports from another server, and combines it with what its mailbox already
 * has. The real times of its answers are unknown, so they get DTSTAMPs of early 1970: the organiser's record has 0, a
 * party's own file outdates it by a second, and any reply after the import outdates both.
 */
import { DAY_MS, SECOND_MS } from '../../base/units.ts';
import { type JcalProperty, parameterOf } from '../jcal.ts';
import { REMOVED, removedIn } from './attendee-copy.ts';
import { INDIRECT } from './incoming-request.ts';
import { MASTER, type Meeting, type Parts } from './meeting.ts';
import { isAskedAgain, linesByAddress, REPLIED } from './organiser-copy.ts';
import {
  addressOf,
  answerIn,
  answerOf,
  attendeesOf,
  compareVersions,
  isCancelled,
  linesOf,
  sequenceOf,
  setAnswer,
  setParameter,
  setSequence,
  setText,
  snapshotOf,
  stampOf,
  UNANSWERED,
} from './parts.ts';

/** Whether the DTSTAMP was assigned by an import, and not by a real reply. */
export function isImportStamp(stampMs: number): boolean {
  return stampMs < DAY_MS;
}

const repliedMsOf = (line: JcalProperty | undefined): number => Number(parameterOf(line, REPLIED) ?? 0) * SECOND_MS;

export function latestStampOf({ parts }: Meeting): number {
  return Math.max(0, ...parts.values().map(stampOf));
}

/** The reader of an Outlook file adds the owner if it cannot find her, but she may be listed by an alias. */
export function joinOwnLines({ parts }: Meeting, isOwn: (address: string) => boolean): void {
  for (const part of parts.values()) {
    const own = linesOf(part, isOwn);
    const [added, listed] = [own.find((line) => line[1][INDIRECT]), own.find((line) => !line[1][INDIRECT])];
    if (added === undefined || listed === undefined) continue;
    setAnswer(part, addressOf(listed), answerOf(added));
    part[1] = part[1].filter((line) => line !== added);
  }
}

/** Makes the answers in an organiser's file count as replies. Replies that `stored` has really received are kept. */
export function confirmAnswers(meeting: Meeting, stored: Meeting | undefined, isLocal: (address: string) => boolean) {
  for (const [id, part] of meeting.parts) {
    const earlier = stored?.at(id);
    const known = linesByAddress(
      stored && earlier && !meeting.reschedules(part, stored, earlier) ? earlier : undefined,
    );
    for (const line of attendeesOf(part)) {
      const received = known.get(addressOf(line));
      if (!isImportStamp(repliedMsOf(received)))
        Object.assign(line[1], { partstat: answerOf(received), [REPLIED]: parameterOf(received, REPLIED) });
      else if (isLocal(addressOf(line))) setParameter(line, REPLIED, answerOf(line) === UNANSWERED ? undefined : '0');
    }
  }
}

/** Resets a room's declines, so that a repeated import asks it again. */
export function reopenRefusals({ parts }: Meeting, room: string): void {
  for (const line of parts.values().flatMap((part) => linesOf(part, (address) => address === room))) {
    const isOfImport = repliedMsOf(line) > 0 && isImportStamp(repliedMsOf(line));
    if (isOfImport && answerOf(line) === 'DECLINED') line[1]['partstat'] = UNANSWERED;
  }
}

/** An occurrence that the organiser has and an attendee's file lacks is one that she has deleted. */
export function noteRemovals({ master, exclusions }: Meeting, nowMs: number): void {
  const future = [...exclusions].filter((id) => id > nowMs - DAY_MS).map((id) => [id, sequenceOf(master)] as const);
  const all = new Map([...future, ...removedIn(master)]);
  if (master && future.length > 0) setText(master, REMOVED, [...all].map((each) => each.join(':')).join(' '));
}

/**
 * Positive if the file has a newer version than the mailbox, or if the file has the series while the mailbox has only
 * single occurrences.
 */
export function compareWithStored(file: Meeting, stored: Meeting): number {
  if (file.master && stored.master) return compareVersions(file.master, stored.master);
  if (file.master || stored.master) return file.master ? 1 : -1;
  const leads = [...file.parts].map(([id, part]) => {
    const earlier = stored.parts.get(id);
    return earlier === undefined ? 1 : compareVersions(part, earlier);
  });
  return Math.max(...leads);
}

/**
 * The file's parts, plus the stored occurrences that mail has changed since. If `stored` is only the outline of a
 * meeting that is in no calendar, only its cancellations are used.
 */
export function withLaterOccurrences(file: Meeting, stored: Meeting, isOutline: boolean): Parts {
  const parts: Parts = new Map(file.parts);
  for (const [id, part] of stored.parts) {
    const isLater = stampOf(part) > stampOf(file.parts.get(id) ?? file.master);
    if (id !== MASTER && isLater && (!isOutline || isCancelled(part))) parts.set(id, part);
  }
  return parts;
}

/** Copies the file's answers to the unanswered stored parts whose time is unchanged. False if nothing changed. */
export function takeOwnAnswers(stored: Meeting, storedSelf: string, file: Meeting, self: string): boolean {
  let isChanged = false;
  for (const [id, part] of stored.parts) {
    const given = file.at(id);
    if (!given || answerIn(part, storedSelf) !== UNANSWERED || answerIn(given, self) === UNANSWERED) continue;
    if (stored.reschedules(part, file, given) || isAskedAgain(part, given, storedSelf, self)) continue;
    setAnswer(part, storedSelf, answerIn(given, self));
    isChanged = true;
  }
  return isChanged;
}

/**
 * Exchange raises the SEQUENCE without telling every attendee, and two exports differ in age. An answer counts only for
 * its SEQUENCE, so the attendee's parts get the organiser's SEQUENCE if the time is the same. False if nothing changed.
 */
export function alignSequences(hers: Meeting, organisers: Meeting): boolean {
  const before = snapshotOf(hers.parts.values());
  const wantedFor = (id: number, part = hers.parts.get(id)): number | undefined => {
    const given = organisers.at(id);
    return given && (!part || organisers.timeKey(given) === hers.timeKey(part)) ? sequenceOf(given) : undefined;
  };
  for (const [id, part] of hers.parts) setSequence(part, wantedFor(id) ?? sequenceOf(part));
  const removed = [...removedIn(hers.master)].map(([id, sequence]) => `${id}:${wantedFor(id) ?? sequence}`);
  if (hers.master && removed.length > 0) setText(hers.master, REMOVED, removed.join(' '));
  return snapshotOf(hers.parts.values()) !== before;
}
