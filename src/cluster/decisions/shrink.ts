/**
 * Decides which copy leaves the in-sync set. A slow copy delays every client's commits. Shrinking the set ends the
 * delay, but leaves fewer copies that may take over (cases 1, 15).
 *
 * A copy that reconnects with a shorter log leaves at once: it may have lost records that it acknowledged (C10). A copy
 * that is only joining is disconnected instead. It starts to join again, and no commit waits for it meanwhile.
 */
import type { ReplicationMode } from '../register/register-document.ts';

/** Another copy, as the active one knows it. */
export interface CopyDelay {
  readonly host: string;
  /** The register certainly lists it as in sync. */
  readonly isInSync: boolean;
  /** A change that concerns it has an unknown outcome, so the register may list it. */
  readonly isUndecided: boolean;
  /** Its log ends before what it had acknowledged. */
  readonly isOutdated: boolean;
  /** The oldest commit waits for its acknowledgement. */
  readonly isAwaited: boolean;
  /** Since when it has no connection; undefined while it has one. Monotonic, as `nowMs`. */
  readonly absentSinceMs: number | undefined;
  /** It was connected under this epoch. */
  readonly wasConnected: boolean;
}

export interface ShrinkFacts {
  readonly mode: ReplicationMode;
  readonly nowMs: number;
  /** In the order of preference for leaving; one goes at a time. */
  readonly copies: readonly CopyDelay[];
  /** Since when the oldest commit waits; undefined when none does. */
  readonly waitingSinceMs: number | undefined;
}

export interface ShrinkPolicy {
  /** How long a commit waits for a copy that is connected and does not acknowledge. */
  readonly slowCopyMs: number;
  /** How long it waits for a copy that has disconnected. */
  readonly absentCopyMs: number;
  /** How long it waits for a copy that has not connected yet, as after a failover. */
  readonly firstConnectionMs: number;
}

export interface ShrinkDecision {
  readonly kind: 'shrink' | 'disconnect';
  readonly host: string;
  readonly why: string;
}

/** Undefined means wait. Only mode sync drops a copy: sync-strict always waits, and async never does. */
export function decideShrink(facts: ShrinkFacts, policy: ShrinkPolicy): ShrinkDecision | undefined {
  if (facts.mode !== 'sync') return undefined;
  const outdated = facts.copies.find(({ isOutdated, isInSync }) => isOutdated && isInSync);
  if (outdated !== undefined) return { kind: 'shrink', host: outdated.host, why: 'it reconnected with a shorter log' };
  for (const copy of facts.copies) {
    const why = reasonToGiveUp(copy, facts, policy);
    if (why === undefined) continue;
    return { kind: copy.isInSync || copy.isUndecided ? 'shrink' : 'disconnect', host: copy.host, why };
  }
  return undefined;
}

function reasonToGiveUp(copy: CopyDelay, facts: ShrinkFacts, policy: ShrinkPolicy): string | undefined {
  const { nowMs, waitingSinceMs } = facts;
  if (!copy.isAwaited || waitingSinceMs === undefined) return undefined;
  if (copy.absentSinceMs === undefined) {
    if (nowMs - waitingSinceMs < policy.slowCopyMs) return undefined;
    return `it has not acknowledged for ${policy.slowCopyMs} ms`;
  }
  const patienceMs = copy.wasConnected ? policy.absentCopyMs : policy.firstConnectionMs;
  return nowMs - Math.max(copy.absentSinceMs, waitingSinceMs) >= patienceMs ? 'it is not connected' : undefined;
}
