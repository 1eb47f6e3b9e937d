/**
 * The last takeovers, for people: what was noticed, what was decided, what was lost, for how long nobody was served.
 * Each rides on a change that is made anyway, and nothing is ever decided by them. So whatever goes into one is cut to
 * what the register takes: a takeover must not fail for its own story.
 *
 * An owner that begins again where it was is no takeover. Nor is a new epoch for another mode.
 */
import { MAX_COMMENT_LENGTH, MAX_PAST_FAILOVERS } from '../limits.ts';
import type { LossyFailover, RegisterDocument } from './register-document.ts';

export const failoverKinds = ['move', 'in-sync', 'dial', 'forced-after', 'administrator'] as const;
export type FailoverKind = (typeof failoverKinds)[number];

export interface PastFailover {
  readonly storageGroup: string;
  readonly epoch: number;
  /** The copy that had it; null: nobody knows. */
  readonly from: string | null;
  readonly to: string;
  /** By an administrator's move, or as decisions/failover.ts has it. */
  readonly how: FailoverKind;
  /** Why the owner gave it up. Absent: its lease was no longer renewed. */
  readonly reason?: string;
  /** By the clock of the host that made the change; milliseconds since 1970, for people. */
  readonly atMs: number;
  /** How long nobody had served by then. */
  readonly silentMs: number;
  /** How long nobody served in all. Absent: the new owner has not said that it serves. */
  readonly unservedMs?: number;
  /** Closed log files that may be lost. Absent: nothing is. */
  readonly missingGenerations?: number;
}

export type FailoverFindings = Omit<PastFailover, 'missingGenerations' | 'unservedMs'> & {
  readonly lossy: Pick<LossyFailover, 'missingGenerations'> | null;
};

/** Part of the change that `document` comes from: the version is not raised again. */
export function withPastFailover(document: RegisterDocument, told: FailoverFindings): RegisterDocument {
  const { lossy, reason, ...facts } = told;
  if (facts.from === facts.to && lossy === null && facts.how !== 'administrator') return document;
  const takeOver: PastFailover = {
    ...facts,
    ...(reason === undefined ? {} : { reason: reason.slice(0, MAX_COMMENT_LENGTH) }),
    atMs: whole(facts.atMs),
    silentMs: whole(facts.silentMs),
    ...(lossy === null ? {} : { missingGenerations: lossy.missingGenerations }),
  };
  return { ...document, takeOvers: [...(document.takeOvers ?? []), takeOver].slice(-MAX_PAST_FAILOVERS) };
}

export interface NowServed {
  readonly storageGroup: string;
  readonly copy: string;
  readonly epoch: number;
  /** Since it decided to lead, or saw that it shall. */
  readonly sinceMs: number;
}

/** The end of a story; undefined when it is told, or there is none. */
export function recordServed(
  document: RegisterDocument,
  { storageGroup, copy, epoch, sinceMs }: NowServed,
): RegisterDocument | undefined {
  const { takeOvers = [] } = document;
  const last = takeOvers.findLast((each) => each.storageGroup === storageGroup);
  if (last === undefined || last.to !== copy || last.unservedMs !== undefined) return undefined;
  // Whom it was moved to begins an epoch of its own. Whoever comes later has been away, and does not know for how long.
  if (epoch !== last.epoch + (last.how === 'move' ? 1 : 0)) return undefined;
  const told = { ...last, unservedMs: whole(last.silentMs + sinceMs) };
  return {
    ...document,
    version: document.version + 1,
    takeOvers: takeOvers.map((each) => (each === last ? told : each)),
  };
}

/** The last moment that a Date knows. */
const END_OF_TIME_MS = 8.64e15;

function whole(ms: number): number {
  return Number.isFinite(ms) ? Math.min(Math.max(0, Math.round(ms)), END_OF_TIME_MS) : 0;
}
