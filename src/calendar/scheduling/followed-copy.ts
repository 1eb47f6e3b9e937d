/**
 * The attendee's side of comparing two copies of a meeting (shared-state.ts): which answers she reports, and how her
 * copy adopts the organiser's times, cancellations and answers. Her text, her alarms and her deletions are kept.
 */
import type { Steps } from '../../base/async/turns.ts';
import { type Jcal, type JcalProperty, parameterOf, propertyOf } from '../jcal.ts';
import { exclude, LEFT, REMOVED, removedIn } from './attendee-copy.ts';
import { MASTER, Meeting, type Parts } from './meeting.ts';
import { ASKED, scheduledSequenceOf } from './organiser-copy.ts';
import { hasOwnTexts, restoreSentTexts } from './own-texts.ts';
import {
  addressOf,
  answerIn,
  answerOf,
  attendeeIn,
  isCancelled,
  linesOf,
  listedIn,
  pick,
  SERIES_PROPERTIES,
  sequenceOf,
  setAnswer,
  setParameter,
  setSequence,
  setText,
  shortened,
  snapshotOf,
  TIME_PROPERTIES,
  UNANSWERED,
} from './parts.ts';
import type { Answer } from './shared-state.ts';

const SCHEDULE = [...TIME_PROPERTIES, ...SERIES_PROPERTIES, 'sequence'];

export interface Follower {
  readonly self: string;
  /**
   * Whether her own answers are taken from the organiser's copy. False if her client sends the replies itself, because
   * that copy may then lag behind.
   */
  readonly takesAnswers: boolean;
}

export interface Followed {
  readonly meeting: Meeting;
  /** Her times or her own answers have changed, and not just the answers of others. */
  readonly isRevised: boolean;
}

/** The attendee's answers. If she has deleted the meeting and only its outline remains, only declines count. */
export function answersOf({ parts, master }: Meeting, self: string, isDeleted: boolean): Answer[] {
  const answers = [...parts].flatMap(([id, part]) => {
    const answer = propertyOf(part, LEFT) ? 'DECLINED' : answerIn(part, self);
    const isValid = isDeleted ? answer === 'DECLINED' : !isCancelled(part);
    return isValid ? { id: id === MASTER ? null : id, answer, sequence: sequenceOf(part) } : [];
  });
  const removed = [...removedIn(master)].filter(([id]) => !parts.has(id));
  return [...answers, ...removed.map(([id, sequence]) => ({ id, answer: 'DECLINED', sequence }))];
}

/** Updates the attendee's copy, and may modify `hers`. `state` is undefined if she is no longer invited to any part. */
export function* follow(hers: Meeting, state: Meeting | undefined, follower: Follower): Steps<Followed> {
  const before = outlineKey(hers, follower.self);
  yield;
  const meeting = state ? yield* followOccurrences(followSeries(hers, state, follower), state, follower) : hers;
  if (state === undefined) for (const part of hers.parts.values()) setText(part, 'status', 'CANCELLED');
  yield;
  return { meeting, isRevised: outlineKey(meeting, follower.self) !== before };
}

/** An override that differs from the series only in the answers of others does not count. */
function outlineKey(meeting: Meeting, self: string): string {
  const keyOf = (part: Jcal | undefined) =>
    part && `${meeting.timeKey(part)} ${isCancelled(part)} ${answerIn(part, self)}`;
  const own = [...meeting.parts].filter(([id, part]) => keyOf(part) !== keyOf(meeting.inSeries(id)));
  const series = meeting.master?.[1].filter(([name]) => SERIES_PROPERTIES.includes(name));
  return JSON.stringify([series, own.map(([id, part]) => [id, keyOf(part)])]);
}

function followSeries(hers: Meeting, state: Meeting, follower: Follower): Meeting {
  const [held, wanted] = [hers.master, state.master];
  if (wanted === undefined) {
    if (held !== undefined) setText(held, 'status', 'CANCELLED');
    return hers;
  }
  const isSameTime = held !== undefined && hers.timeKey(held) === state.timeKey(wanted);
  const isShorter = state.outlasts(hers);
  // She has truncated the series, which the organiser's copy records as declining all of it.
  const hasLeft = isSameTime && isShorter && answerIn(wanted, follower.self) === 'DECLINED';
  if (isSameTime && !isCancelled(held) && !hers.outlasts(state) && (hasLeft || !isShorter)) {
    takeAnswersOf(wanted, held, { ...follower, takesAnswers: follower.takesAnswers && !hasLeft });
    return hers;
  }
  const master = withScheduleOf(wanted, held ?? modelOf(hers), !isSameTime || isShorter, follower.self);
  takeAnswersOf(wanted, master, follower);
  const overrides = [...hers.parts].filter(
    ([id, part]) => id !== MASTER && (state.parts.has(id) || ((isSameTime || hasOwnTexts(part, held)) && state.at(id))),
  );
  return printed(hers, state, [master, ...overrides.map(([, part]) => part)]);
}

function* followOccurrences(hers: Meeting, state: Meeting, follower: Follower): Steps<Meeting> {
  const changed: Parts = new Map();
  const returned = new Set<number>();
  const toggled = hers.exclusions.symmetricDifference(state.exclusions);
  for (const id of new Set([...hers.parts.keys(), ...state.parts.keys(), ...toggled])) {
    yield;
    const [held, wanted] = [hers.at(id), state.at(id)];
    if (id === MASTER || (!wanted && (!held || isCancelled(held)))) continue;
    const isRemoved = answerIn(wanted, follower.self) === 'DECLINED' || (!follower.takesAnswers && hers.master);
    if (held === undefined && isRemoved) continue;
    const before = held && snapshotOf([held]);
    const part = followOccurrence({ hers, held }, { state, wanted }, follower);
    if (snapshotOf([part]) !== before) changed.set(id, part);
    if (hers.exclusions.has(id)) returned.add(id);
  }
  if (changed.size + returned.size === 0) return hers;
  if (hers.master && returned.size > 0) {
    const excluded = hers.exclusions.difference(returned);
    hers.master[1] = hers.master[1].filter(([name]) => name !== 'exdate');
    exclude(hers, hers.master, excluded);
  }
  return printed(hers, state, new Map([...hers.parts, ...changed]).values());
}

function followOccurrence(
  { hers, held }: { readonly hers: Meeting; readonly held: Jcal | undefined },
  { state, wanted }: { readonly state: Meeting; readonly wanted: Jcal | undefined },
  follower: Follower,
): Jcal {
  if (wanted === undefined) {
    const part = shortened(held as Jcal, follower.self);
    setText(part, 'status', 'CANCELLED');
    return part;
  }
  const isSameTime = held !== undefined && hers.timeKey(held) === state.timeKey(wanted);
  const isCurrent = isSameTime && !isCancelled(held);
  const part = isCurrent ? held : withScheduleOf(wanted, held ?? modelOf(hers), !isSameTime, follower.self);
  takeAnswersOf(wanted, part, follower);
  return part;
}

/** What a part that she lacks is made from. Her own texts for one occurrence do not spread to others. */
function modelOf({ master, main }: Meeting): Jcal {
  if (master !== undefined) return master;
  const model: Jcal = [main[0], main[1], main[2]];
  restoreSentTexts(model);
  return model;
}

/** The DTSTAMP is kept, so that the organiser's mail about this change still updates the text. */
function withScheduleOf(wanted: Jcal, held: Jcal, isMoved: boolean, self: string): Jcal {
  const isReplaced = ([name]: JcalProperty): boolean =>
    [...SCHEDULE, LEFT, REMOVED].includes(name) || (name === 'status' && isCancelled(held));
  const schedule = pick(wanted, ([name]) => SCHEDULE.includes(name))[1];
  const part: Jcal = [held[0], [...pick(held, (each) => !isReplaced(each))[1], ...schedule], held[2]];
  if (isMoved) setAnswer(part, self, UNANSWERED);
  return part;
}

/** Modifies `part`. New attendees are added only by mail. */
function takeAnswersOf(wanted: Jcal, part: Jcal, { self, takesAnswers }: Follower): void {
  const given = new Map(listedIn(wanted).map(({ address, property }) => [address, property]));
  if (!takesAnswers || given.get(self)?.[1]['partstat'] === undefined) given.delete(self);
  const differs = (address: string, line: JcalProperty): boolean =>
    given.has(address) && answerOf(given.get(address)) !== answerOf(line);
  const outdated = new Set(
    listedIn(part)
      .filter(({ address, property }) => differs(address, property))
      .map(({ address }) => address),
  );
  for (const line of linesOf(part, (address) => outdated.has(address)))
    setParameter(line, 'partstat', answerOf(given.get(addressOf(line))));
  // Her replies count only within this SEQUENCE range. A higher one than needed would outdate mail in transit.
  if (sequenceOf(part) >= scheduledSequenceOf(wanted) && sequenceOf(part) <= sequenceOf(wanted)) return;
  setSequence(part, sequenceOf(wanted));
  setParameter(attendeeIn(part, self), ASKED, parameterOf(attendeeIn(wanted, self), ASKED));
}

function printed(hers: Meeting, state: Meeting, parts: Iterable<Jcal>): Meeting {
  return Meeting.parse(hers.print(parts, [state]));
}
