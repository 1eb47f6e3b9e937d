/**
 * The organiser's side of comparing two copies of a meeting inside the cluster: she takes the attendee's answers, and
 * describes the times and answers that the attendee's copy must have. Text is left out, because only mail is checked
 * against locks, limits and the mail policy.
 */
import { SECOND_MS } from '../../base/units.ts';
import { type Jcal, type JcalProperty, parameterOf } from '../jcal.ts';
import { utcProperty } from '../zones.ts';
import { applyReply, type Replier } from './incoming-reply.ts';
import { MASTER, type Meeting, type Parts, printMessage } from './meeting.ts';
import { askedSequenceOf, REPLIED, scheduledSequenceOf, setScheduledSequence } from './organiser-copy.ts';
import { requestedParts, SCHEDULE_STATUS } from './organiser-messages.ts';
import {
  answerOf,
  attendeeIn,
  isAcceptance,
  isCancelled,
  isServerScheduled,
  linesOf,
  pick,
  readdress,
  SERIES_PROPERTIES,
  sequenceOf,
  setParameter,
  TIME_PROPERTIES,
  UNANSWERED,
} from './parts.ts';

const SHARED = [...TIME_PROPERTIES, ...SERIES_PROPERTIES, 'uid', 'sequence', 'organizer', 'attendee', 'class'];

export interface Answer {
  /** Null for the series. */
  readonly id: number | null;
  readonly answer: string;
  readonly sequence: number;
}

/** Edits `stored`. Answers that her replies have already brought, or that a later reply has replaced, are skipped. */
export function takeAnswers(stored: Meeting, replier: Replier, answers: readonly Answer[], stampMs: number): void {
  const parts: Parts = new Map();
  let isNews = false;
  for (const { id, answer, sequence } of answers) {
    const part = stored.at(id ?? MASTER);
    const line = attendeeIn(part, replier.listed);
    // A SEQUENCE above the organiser's belongs to a version that her mailbox has lost.
    if (!part || sequence > sequenceOf(part) || sequence < askedSequenceOf(line)) continue;
    const repliedMs = stored.parts.has(id ?? MASTER) ? repliedMsOf(line) : undefined;
    if (repliedMs === undefined ? answer === UNANSWERED : stampMs <= repliedMs) continue;
    isNews ||= answer !== answerOf(line) || repliedMsOf(line) === undefined;
    const attendee: JcalProperty = ['attendee', { partstat: answer }, 'cal-address', `mailto:${replier.written}`];
    const version: JcalProperty[] = [['sequence', {}, 'integer', sequence], utcProperty('dtstamp', stampMs)];
    parts.set(id ?? MASTER, ['vevent', [attendee, ...version], []]);
  }
  if (isNews) applyReply(stored, { parts }, replier);
}

function repliedMsOf(line: JcalProperty | undefined): number | undefined {
  const seconds = parameterOf(line, REPLIED);
  return seconds === undefined ? undefined : Number(seconds) * SECOND_MS;
}

export function lastReplyMs({ parts }: Meeting, address: string): number {
  return Math.max(0, ...parts.values().map((part) => repliedMsOf(attendeeIn(part, address)) || 0));
}

/** Whether the server invites the attendee to the part, by name or through a group. */
export function isInvitedTo(part: Jcal, { listed, groups }: Replier): boolean {
  return [listed, ...groups].some((address) => {
    const line = attendeeIn(part, address);
    return line !== undefined && isServerScheduled(line);
  });
}

/**
 * The state that the attendee's copy must have, or undefined if all her parts are cancelled.
 */
export function sharedState(stored: Meeting, replier: Replier, showsOthers: boolean): string | undefined {
  const { written, listed } = replier;
  const hers = [...stored.parts].filter(([, part]) => !isCancelled(part) && isInvitedTo(part, replier));
  if (hers.length === 0 || isCancelled(stored.master)) return undefined;
  const shown = showsOthers ? undefined : listed;
  const parts = requestedParts(stored, new Set(hers.map(([id]) => id)), shown).map((requested, at) => {
    const source = hers[at]?.[1] as Jcal;
    const part = pick(requested, ([name]) => SHARED.includes(name));
    const line = attendeeIn(source, listed);
    if (line === undefined) part[1].push(['attendee', {}, 'cal-address', `mailto:${listed}`]);
    // Only an answer from a reply counts: an import can contain any answer, but the organiser cannot answer for an
    // attendee.
    const isProven = answerOf(line) === UNANSWERED || repliedMsOf(line) !== undefined;
    setParameter(attendeeIn(part, listed), 'partstat', isProven ? answerOf(line) : undefined);
    setScheduledSequence(part, Math.max(scheduledSequenceOf(source), askedSequenceOf(line)));
    return part;
  });
  readdress(parts, listed, written);
  return printMessage('REQUEST', parts, [stored]);
}

/** A party whose mailbox is gone will not come. If the mailbox returns, its own answers count again. Edits `stored`. */
export function noteGone({ parts }: Meeting, addresses: ReadonlySet<string>): void {
  for (const part of parts.values())
    for (const line of linesOf(part, (address) => addresses.has(address))) {
      if (isAcceptance(answerOf(line))) Object.assign(line[1], { partstat: 'DECLINED', [REPLIED]: '0' });
      setParameter(line, 'schedule-status', SCHEDULE_STATUS.invalidUser);
    }
}
