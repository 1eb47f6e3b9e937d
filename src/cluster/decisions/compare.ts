/**
 * Decides which peers a copy compares logs with before it becomes active (C15), and what follows if some do not respond
 * (C16). A disk cannot tell that it was rolled back to a snapshot, and the hint is too old to show it in every case. So
 * a copy compares logs unless it has caught up with an active copy since its start.
 */
import { epochOf } from '../../base/lsn.ts';
import type { ComparisonRequest, CopyView } from '../copy-control.ts';
import { MAX_COMPARISON_WAIT_MS } from '../limits.ts';
import type { UnverifiedStart } from '../register/document-records.ts';
import { uncomparedCopies } from '../register/failover/rollback-findings.ts';
import { member, type StorageGroupRecord } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import type { FailoverDecision, FailoverFacts } from './failover.ts';

/** An active copy that is older than the hint has been deposed, so catching up with it proves nothing. */
export function isVerified({ verifiedEpoch = 0 }: CopyView, { hint }: StorageGroupRecord): boolean {
  return verifiedEpoch > 0 && verifiedEpoch >= epochOf(hint.lsn);
}

/** Undefined if the failover needs no comparison. */
export function decideComparison(
  { copy, storageGroup, document, view }: FailoverFacts,
  decision: FailoverDecision,
  timing: ClusterTiming,
  isHostUp: (copy: string) => boolean = () => false,
): ComparisonRequest | undefined {
  const group = member(document.storageGroups, storageGroup);
  if (decision.kind !== 'take' || group === undefined || view === undefined) return undefined;
  if (group.sharedStorage || group.epoch === 0) return undefined;
  // A lossy failover gives up the other logs on purpose, and leaves a gap of its own.
  const hasLoss = decision.lossy !== null || (group.lossy?.epoch ?? 0) > (view.logEpoch ?? 0);
  // A copy that takes over through the witness log skips ahead in any case (K4).
  if (hasLoss || decision.how === 'witness-log' || isVerified(view, group)) return undefined;
  const inSync = group.inSync.filter((other) => other !== copy);
  // The register may have been rolled back too, to a time when this copy was alone in the set.
  const peers = inSync.length > 0 ? inSync : group.copies.filter((other) => other !== copy);
  if (peers.length === 0) return undefined;
  return {
    peers,
    areInSync: inSync.length > 0,
    // A slow host needs the whole takeover time to respond, and a dead one must not cost that much again.
    timeoutMs: peers.some(isHostUp) ? timing.graceMs : Math.min(timing.graceMs, MAX_COMPARISON_WAIT_MS),
    // After a power cut the peers are starting too. Hosts that are known to be up get longer (await-peers.ts).
    retries: inSync.length > 0 && decision.how === 'owner-restart',
  };
}

/**
 * Whether a copy that becomes active without a response from `silent` must skip epochs and UIDs. One skip covers a
 * whole absence: a copy that crashes repeatedly must not use up the UIDs of its folders.
 */
export function mustSkipAhead(group: StorageGroupRecord, silent: readonly string[]): boolean {
  const covered = uncomparedCopies(group);
  return silent.some((copy) => !covered.includes(copy));
}

export function unverifiedStart(
  group: StorageGroupRecord,
  { epoch, fromLsn, absent }: UnverifiedStart,
): UnverifiedStart {
  return { epoch, fromLsn, absent: [...new Set([...uncomparedCopies(group), ...absent])] };
}
