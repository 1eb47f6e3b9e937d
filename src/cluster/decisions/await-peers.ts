/**
 * Decides whether a failover waits for hosts that are still starting (C19). Without their copy or keeper it would skip
 * UIDs, which also ends every JMAP state. No safety rule depends on the wait, so heartbeats are evidence enough.
 */
import { MAX_STARTING_PEER_WAIT_MS, STARTING_SILENCE_GRACES } from '../limits.ts';
import { activatesItself, member } from '../register/register-document.ts';
import { type ClusterTiming, timeoutScale } from '../timing.ts';
import { isVerified } from './compare.ts';
import type { FailoverDecision, FailoverFacts } from './failover.ts';

export interface AwaitFacts {
  /** The time since each missing host's last heartbeat; undefined if none has come since this service started. */
  readonly silentMs: ReadonlyMap<string, number | undefined>;
  /** Since this service started. */
  readonly upMs: number;
  /** From the first attempt to the expected end of the next, plus the time of an owner that never served. */
  readonly waitedMs: number;
  /** Another copy was active, so the grace period has passed before the failover. */
  readonly hasWaitedGrace: boolean;
}

/** The missing hosts that the failover should still wait for. */
export function decideAwaited(facts: AwaitFacts, timing: ClusterTiming): readonly string[] {
  if (facts.waitedMs >= MAX_STARTING_PEER_WAIT_MS * timeoutScale(timing.graceMs)) return [];
  const isAwaited = (silentMs: number | undefined): boolean =>
    facts.hasWaitedGrace ? isUp(silentMs, timing) : (silentMs ?? facts.upMs) < STARTING_SILENCE_GRACES * timing.graceMs;
  return [...facts.silentMs].filter(([, silentMs]) => isAwaited(silentMs)).map(([host]) => host);
}

/** A dead owner has been silent for a lease by the time its grace period ends, so it delays no failover. */
export function isUp(silentMs: number | undefined, timing: ClusterTiming): boolean {
  return silentMs !== undefined && silentMs < timing.leaseMs;
}

/**
 * The in-sync copies that could become active without the gap that this failover would leave. A copy that has caught up
 * since its start waits for none, because the owner has then failed and is not just slow to start.
 */
export function betterCopies(
  { copy, storageGroup, document, view }: FailoverFacts,
  decision: FailoverDecision,
): readonly string[] {
  const group = member(document.storageGroups, storageGroup);
  if (decision.kind !== 'take' || group === undefined || view === undefined) return [];
  if (isVerified(view, group)) return [];
  if (decision.how !== 'witness-log' && decision.how !== 'dial') return [];
  return group.inSync.filter((other) => other !== copy && (other === group.active || activatesItself(group, other)));
}
