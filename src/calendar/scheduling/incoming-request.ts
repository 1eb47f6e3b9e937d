/**
 * Applies the organiser's REQUEST or CANCEL to an attendee's copy. A stored part keeps the SEQUENCE and DTSTAMP of the
 * message that brought it, so an older message changes nothing, and neither does the same one again. Each part counts
 * its own SEQUENCE, so different parts are compared by DTSTAMP alone.
 */
import { type Jcal, type JcalProperty, keywordOf, propertyOf } from '../jcal.ts';
import { PERSONAL } from './attendee-copy.ts';
import { MASTER, type Meeting, type Parts } from './meeting.ts';
import { isAskedAgain } from './organiser-copy.ts';
import { hasOwnTexts, keepOwnTexts } from './own-texts.ts';
import {
  answerIn,
  attendeeIn,
  compareVersions,
  INTERNAL,
  isCancelled,
  pick,
  publicPart,
  sequenceOf,
  setAnswer,
  setProperty,
  setSequence,
  setText,
  shortened,
  stampOf,
  UNANSWERED,
} from './parts.ts';

/** On an ATTENDEE that the server has added, because the invitation came through a group or a forwarding. */
export const INDIRECT = `${INTERNAL}indirect`;

export interface Update {
  /** The master comes first. */
  readonly parts: Parts;
  /** The ids of the parts that were taken from the message. Empty if the message changes nothing. */
  readonly taken: ReadonlySet<number>;
}

/** `self` is the attendee's address in the message, and `storedSelf` is her address in the stored copy. */
export function applyRequest(stored: Meeting | undefined, message: Meeting, self: string, storedSelf = self): Update {
  const takesSeries = message.master && (!stored?.master || compareVersions(message.master, stored.master) > 0);
  const isNewer = (id: number, part: Jcal): boolean => {
    const earlier = stored?.parts.get(id);
    if (takesSeries) return id === MASTER || !earlier || !outdates(earlier, part);
    if (earlier) return compareVersions(part, earlier) > 0;
    return stampOf(part) > stampOf(stored?.master) || (!message.master && stampOf(part) === stampOf(stored?.master));
  };
  const parts: Parts = new Map(takesSeries ? [] : stored?.parts);
  const taken = new Set<number>();
  const take = (id: number, given: Jcal): void => {
    const earlier = stored?.at(id);
    const part = herCopyOf(given, earlier, self);
    keepOwnTexts(part, [earlier, stored?.master]);
    setAnswer(part, self, stored ? answerAfter(stored, message, { id, given, earlier }, self, storedSelf) : UNANSWERED);
    parts.set(id, part);
    taken.add(id);
  };
  for (const [id, part] of message.parts) if (isNewer(id, part)) take(id, part);
  for (const [id, earlier] of takesSeries && stored ? stored.parts : []) {
    if (parts.has(id) || stored === undefined) continue;
    if (message.parts.has(id) || stampOf(earlier) > stampOf(message.master)) parts.set(id, earlier);
    else {
      const [isHers, hasTexts] = [isPersonal(earlier, stored.master, storedSelf), hasOwnTexts(earlier, stored.master)];
      const part = isHers || hasTexts ? message.at(id) : undefined;
      if (part === undefined) continue;
      const isStillHers = isHers && !message.reschedules(part, stored, earlier);
      if (isStillHers || hasTexts) take(id, part);
      if (!isStillHers && hasTexts) setAnswer(parts.get(id) as Jcal, self, answerIn(parts.get(MASTER), self));
    }
  }
  return { parts, taken };
}

/**
 * The attendee's answer is kept as long as the time is unchanged. An occurrence that she has removed from her copy
 * stays declined if the organiser's message has it as declined.
 */
function answerAfter(
  stored: Meeting,
  message: Meeting,
  { id, given, earlier }: { readonly id: number; readonly given: Jcal; readonly earlier: Jcal | undefined },
  self: string,
  storedSelf: string,
): string {
  const isLive = earlier !== undefined && !isCancelled(earlier);
  if (isLive && isAskedAgain(given, earlier, self, storedSelf)) return UNANSWERED;
  if (isLive && !message.reschedules(given, stored, earlier)) return answerIn(earlier, storedSelf);
  const { master } = message;
  const hasLeft = master && stored.master && message.timeKey(master) === stored.timeKey(stored.master);
  const wasRemoved = stored.exclusions.has(id) || (hasLeft && message.outlasts(stored) && (id === MASTER || !earlier));
  return wasRemoved && answerIn(given, self) === 'DECLINED' ? 'DECLINED' : UNANSWERED;
}

function outdates(one: Jcal, other: Jcal): boolean {
  return stampOf(one) > stampOf(other) && sequenceOf(one) >= sequenceOf(other);
}

/** Whether she has given an occurrence an answer or alarms of its own. */
function isPersonal(override: Jcal, master: Jcal | undefined, self: string): boolean {
  const hasOwnAlarms = JSON.stringify(override[2]) !== JSON.stringify(master?.[2] ?? []);
  return !isCancelled(override) && (hasOwnAlarms || answerIn(override, self) !== answerIn(master, self));
}

function herCopyOf(given: Jcal, earlier: Jcal | undefined, self: string): Jcal {
  // Inline attachments are dropped: the mail already has them, and it also counts against the quota.
  const part = pick(publicPart(given), ([name, , type]) => name !== 'attach' || type !== 'binary');
  if (!attendeeIn(part, self)) part[1].push(['attendee', { [INDIRECT]: 'TRUE' }, 'cal-address', `mailto:${self}`]);
  if (earlier === undefined) return part;
  const keepsClass = (keywordOf(part, 'class') ?? 'PUBLIC') === 'PUBLIC';
  const isHers = ([name]: JcalProperty): boolean =>
    PERSONAL.includes(name) || name.startsWith('x-moz-') || (name === 'class' && keepsClass);
  const hers = pick(earlier, isHers)[1];
  const others = part[1].filter(([name]) => !hers.some(([each]) => each === name));
  return [part[0], [...others, ...hers], earlier[2]];
}

/** The cancelled parts are kept, and marked as cancelled. */
export function applyCancel(stored: Meeting | undefined, message: Meeting, self: string): Update {
  const [parts, taken] = [new Map(stored?.parts), new Set<number>()];
  const cancel = (id: number, part: Jcal, given: Jcal, sequence: number): void => {
    const stamp = propertyOf(given, 'dtstamp');
    setText(part, 'status', 'CANCELLED');
    setSequence(part, sequence);
    if (stamp !== undefined) setProperty(part, stamp);
    parts.set(id, part);
    taken.add(id);
  };
  for (const [id, given] of message.parts) {
    const earlier = stored?.at(id);
    if (isForOthers(given, earlier ?? stored?.main, self)) continue;
    const isOwnPart = earlier !== undefined && stored?.parts.has(id);
    const order = isOwnPart ? compareVersions(given, earlier) : stampOf(given) - stampOf(earlier ?? stored?.master);
    if (order < 0 || (order === 0 && isCancelled(earlier))) continue;
    // A calendar cannot hold a master without DTSTART. The overrides carry the version then.
    if (earlier !== undefined || id !== MASTER || stored === undefined || propertyOf(given, 'dtstart')) {
      const whole = earlier ?? herCopyOf(given, undefined, self);
      const part = id === MASTER ? whole : shortened(whole, self);
      const recurrenceId = propertyOf(given, 'recurrence-id');
      if (recurrenceId?.[1]['range']) setProperty(part, recurrenceId);
      cancel(id, part, given, Math.max(sequenceOf(given), sequenceOf(part)));
    }
    if (id !== MASTER && !propertyOf(given, 'recurrence-id')?.[1]['range']) continue;
    for (const [later, part] of stored?.parts ?? []) {
      const isNews = stampOf(part) < stampOf(given) || (stampOf(part) === stampOf(given) && !isCancelled(part));
      if (later > id && isNews) cancel(later, part, given, sequenceOf(part));
    }
  }
  return { parts, taken };
}

/** A CANCEL without STATUS removes the attendees that it names. */
export function isRemoval(given: Jcal): boolean {
  return !isCancelled(given) && propertyOf(given, 'attendee') !== undefined;
}

/** An attendee who stays can receive a removal through a group. */
function isForOthers(given: Jcal, stored: Jcal | undefined, self: string): boolean {
  const line = attendeeIn(stored, self);
  const isDirect = line !== undefined && !line[1][INDIRECT] && !line[1]['member'];
  return isDirect && isRemoval(given) && !attendeeIn(given, self);
}
