/**
 * Decides what happens to a witness log (docs/internals/failover-protocol.md): what a successor does with it before its
 * failover (K1, K4, K5), and the active copy's next step with it (K3, K7).
 */
import type { WitnessLogRequest, WitnessTerms } from '../copy-control.ts';
import { countingLog, isOnOneMachine, isVacant, keepersFor } from '../register/failover/witness-log.ts';
import { member, type RegisterDocument, type StorageGroupRecord } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';

/** A keeper's process starts at the first request, so it gets longer than a vote. */
const REQUEST_TIMEOUTS = 2;
/** A confirmed renewal is normally less than 0.3 of a lease old. */
const LATE_RENEWAL_LEASES = 0.65;

export function keeperTimeoutMs({ registerTimeoutMs }: ClusterTiming): number {
  return REQUEST_TIMEOUTS * registerTimeoutMs;
}

/** Undefined if the storage group can have no witness log. `witnesses` are the hosts with that role. */
export function witnessTerms(
  document: RegisterDocument,
  storageGroup: string,
  witnesses: readonly string[],
  timing: ClusterTiming,
): WitnessTerms | undefined {
  const group = member(document.storageGroups, storageGroup);
  if (group === undefined || document.keepsWitnessLogs !== true) return undefined;
  const keepers = keepersFor(group, witnesses);
  if (keepers.length === 0 && group.witnessLog === undefined) return undefined;
  return {
    keepers,
    timeoutMs: keeperTimeoutMs(timing),
    lateRenewalMs: Math.round(LATE_RENEWAL_LEASES * timing.leaseMs),
    ...(group.base && { baseLsn: group.base.lsn }),
    ...(group.witnessLog && { log: group.witnessLog }),
  };
}

export interface PlannedFailover {
  /** The in-sync set that the failover will record. */
  readonly inSync: readonly string[];
  readonly isLossy: boolean;
}

/** Undefined if the failover needs no keeper. */
export function decidePreparation(
  group: StorageGroupRecord,
  { inSync, isLossy }: PlannedFailover,
  terms: WitnessTerms | undefined,
): WitnessLogRequest | undefined {
  if (terms === undefined) return undefined;
  const { timeoutMs, keepers, log } = terms;
  const counting = countingLog(group);
  if (counting !== undefined) return { kind: 'claim', log: counting, timeoutMs };
  if (isLossy) return log && { kind: 'fetch', log, timeoutMs };
  const losesMachine = !isOnOneMachine(group.inSync) && isOnOneMachine(inSync);
  // J3: the owner has failed between an eviction and the start of its log.
  const isOwed = isVacant(group) && log === undefined;
  return (losesMachine || isOwed) && keepers.length > 0
    ? { kind: 'create', keepers, fromLsn: group.base?.lsn ?? group.hint.lsn, timeoutMs }
    : undefined;
}

/**
 * - `off`: the register certainly has no claim of this copy, and no commit waits for the keeper.
 * - `joining`: the same, but commits wait for the keeper.
 * - `undecided`: the register may or may not have the claim.
 */
export type WitnessState = 'off' | 'joining' | 'counting' | 'undecided';

export interface WitnessFacts {
  readonly state: WitnessState;
  readonly isStrict: boolean;
  /** The register has a base, and there is a keeper. */
  readonly isWanted: boolean;
  /** The register has this copy's claim, as far as the service has reported. */
  readonly isRecorded: boolean;
  /** `lost`: the log is gone, or another copy has claimed it. `interrupted`: the same claim may continue. */
  readonly writer: 'none' | 'filling' | 'caught-up' | 'interrupted' | 'full' | 'lost';
  /** The keeper has every committed record. */
  readonly holdsAll: boolean;
  /** A commit has waited for the keeper longer than the timeout. */
  readonly isCommitLate: boolean;
  /** A lease renewal is late, and the log was written meanwhile. */
  readonly slowsRenewals: boolean;
  /** The pause after the last failure is over. */
  readonly mayRetry: boolean;
}

/**
 * - `open`: create a log, or claim the named one, and start filling it.
 * - `require`: let commits wait for the keeper. `count`: ask the register to record the claim.
 * - `resume`: reconnect under the same claim.
 * - `abandon`: stop writing to a log that does not count. `stop`: ask the register to remove the claim.
 */
export type WitnessStep = 'wait' | 'open' | 'require' | 'count' | 'resume' | 'abandon' | 'stop';

export function decideWitnessStep(facts: WitnessFacts): WitnessStep {
  const { state, writer, isWanted } = facts;
  if (state === 'counting') return decideWhileCounting(facts);
  const isHealthy = (writer === 'filling' || writer === 'caught-up') && !facts.isCommitLate && !facts.slowsRenewals;
  if (state === 'undecided') return isHealthy && isWanted ? 'count' : 'stop';
  if (writer === 'none') return isWanted && facts.mayRetry ? 'open' : 'wait';
  if (!isHealthy || !isWanted) return 'abandon';
  if (state === 'off') return writer === 'caught-up' ? 'require' : 'wait';
  return facts.holdsAll ? 'count' : 'wait';
}

/**
 * A log keeps counting for as long as that costs nothing, because only then can another copy take over. So an
 * interruption matters only once a commit has waited for it, and never in sync-strict, which could not commit anyway.
 */
function decideWhileCounting(facts: WitnessFacts): WitnessStep {
  const { writer, isStrict } = facts;
  if (!facts.isWanted || !facts.isRecorded || writer === 'lost' || facts.slowsRenewals) return 'stop';
  if (!isStrict && (writer === 'full' || facts.isCommitLate)) return 'stop';
  return (writer === 'interrupted' || writer === 'full') && facts.mayRetry ? 'resume' : 'wait';
}
