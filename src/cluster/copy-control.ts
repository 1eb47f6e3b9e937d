/**
 * The port between a host's cluster service and one copy on that host. The copy's process implements `CopyControl`
 * (over IPC; in the simulator directly), and requests changes of the register through `CopyRequests`.
 */

import type { ForkFinding, UnverifiedStart } from './register/document-records.ts';
import type { CountingLog } from './register/failover/witness-log.ts';
import type {
  KnownCopies,
  LogPosition,
  LossyFailover,
  ReplicationMode,
  WitnessLog,
} from './register/register-document.ts';

/** Facts that the copy last reported; plain data. */
export interface CopyView {
  readonly state: 'starting' | 'passive' | 'active' | 'failed' | 'stopped';
  /** The highest epoch that it has stored durably, promised ones included (C2). */
  readonly epochSeen: number;
  /** End of its log: the LSN of the last record, inspected. */
  readonly endLsn: number;
  /** The epoch of that record. Absent: there is none. */
  readonly logEpoch?: number;
  /** The last LSN that is synced here. */
  readonly durableLsn: number;
  /** Generation of the log file that holds durableLsn. */
  readonly generation: number;
  readonly copyQueueLength: number;
  readonly replayQueueLength: number;
  /** Why it has failed, or why a passive copy that could become active does not follow. */
  readonly failedMessage: string | null;
  readonly seeding: boolean;
  readonly resynchronizing: boolean;
  readonly initializing: boolean;
  /** It follows the active copy, or lost that connection to a timeout: nothing shows that the active copy has died. */
  readonly sourceMayLive?: boolean;
  /** Its baseline is complete, its log verified and unbroken up to durableLsn: it could be made active. */
  readonly mayTakeOver: boolean;
  /** It comes from a backup, so it may lack what was acknowledged although its log reaches the hint. */
  readonly restored?: boolean;
  /** It was restored with `--until`. Fetching the witness log would undo that. */
  readonly isRestoredToPoint?: boolean;
  /** The last epoch in which it was active or caught up with the active copy. 0 or absent: none since start (C15). */
  readonly verifiedEpoch?: number;
  /** The last fork that its process has found (C17). */
  readonly fork?: ForkFinding | undefined;
  /** Of an active copy: why its witness log is not being written, although it should be. */
  readonly witnessFault?: string;
  /** With `witnessFault`: when it tries the keeper again, on its wall clock. */
  readonly witnessAttemptMs?: number;
  /** The background jobs that fail, each with its error. Absent: none. */
  readonly jobFailures?: readonly string[];
  /** Set by the host while the copy makes no progress; other fields may be stale. `isHung`: it counts as failed. */
  readonly stall?: { readonly reason: string; readonly isHung: boolean };
  /** The hosts whose front ends are connected to it. Absent: not reported. */
  readonly doors?: readonly string[];
  /** On shared storage: no process of this host has the files open. */
  readonly isClosed?: boolean;
  /** For an attached file system: this machine may write to it, even without a process. */
  readonly mayBeMounted?: boolean;
}

/** The view of a copy without a process. */
export const STOPPED: CopyView = {
  state: 'stopped',
  epochSeen: 0,
  endLsn: 0,
  durableLsn: 0,
  generation: 0,
  copyQueueLength: 0,
  replayQueueLength: 0,
  failedMessage: null,
  seeding: false,
  resynchronizing: false,
  initializing: false,
  mayTakeOver: false,
};

/** The terms under which a copy becomes active. */
export interface ActivationGrant extends Partial<Omit<KnownCopies, 'copies'>> {
  readonly epoch: number;
  /** Copies that every commit must reach, this one included. */
  readonly inSync: readonly string[];
  readonly copies: readonly string[];
  readonly mode: ReplicationMode;
  readonly formatLevel: number;
  /**
   * The last failover that may have lost records. If its epoch is above the last one in this copy's log, this
   * activation compensates: UIDNEXT skips ahead (C6) and the dumpster redelivers. An earlier run may have died before
   * it did so.
   */
  readonly lossy: LossyFailover | null;
  /** As with `lossy`, the first epoch that a log begins after it leaves a gap of UIDs (C16). */
  readonly unverified?: UnverifiedStart | undefined;
  readonly previousActive: string | null;
  /** No other copy has this epoch's log, so the register needs a hint before anything is acknowledged. */
  readonly needsFirstHint?: boolean;
  /** The register's hint at the failover. Every in-sync copy holds that record. */
  readonly hintLsn?: number;
  /** Absent: the storage group can have no witness log. A log that counts has this copy's claim. */
  readonly witness?: WitnessTerms | undefined;
}

/** What an active copy needs for its witness log. */
export interface WitnessTerms {
  /** The hosts that may keep one, in the order in which to try them. */
  readonly keepers: readonly string[];
  /** Where a new log must start. Absent: none is needed, because the in-sync set spans two machines. */
  readonly baseLsn?: number;
  /** The log that the register names. */
  readonly log?: WitnessLog;
  /** For a request to the keeper, and for a commit that waits for it. */
  readonly timeoutMs: number;
  /** The age at which the last confirmed renewal shows that renewals are slow (K7). */
  readonly lateRenewalMs: number;
}

/**
 * - `create`: start a log after the record `fromLsn`, and fill it to the end of this copy's log (K1).
 * - `claim`: fetch what this copy lacks, then append a claim (K4, K5).
 * - `fetch`: the same without a claim, from a log that does not count (K6).
 */
export type WitnessLogRequest = { readonly timeoutMs: number } & (
  | { readonly kind: 'create'; readonly keepers: readonly string[]; readonly fromLsn: number }
  | { readonly kind: 'claim'; readonly log: CountingLog }
  | { readonly kind: 'fetch'; readonly log: WitnessLog }
);

export interface ComparisonRequest {
  readonly peers: readonly string[];
  /** Any record of an in-sync peer may have been acknowledged. On other peers only committed records count. */
  readonly areInSync: boolean;
  /** The timeout for a peer's first response. */
  readonly timeoutMs: number;
  /** A peer that refuses the connection is tried again until the timeout. */
  readonly retries: boolean;
}

export interface Comparison {
  /** Peers that did not respond, or whose logs prove nothing. */
  readonly silent: readonly string[];
  /** The silent peers that gave no response at all, and so may still be starting. */
  readonly unreached?: readonly string[];
  /** Why the copy must not become active: an in-sync peer has committed records that could not be fetched. */
  readonly lack?: string;
}

/**
 * Every method may reject: the service logs that, and treats the copy as unable to serve. A copy refuses any epoch
 * below the highest one that it knows.
 */
export interface CopyControl {
  view(): CopyView;
  /** C15: compare logs with the peers, and fetch the records that they have beyond this copy's end. */
  compareLogs(request: ComparisonRequest): Promise<Comparison>;
  /**
   * The step of a failover between the fence and the change of the register. Resolves with the log under this copy's
   * new claim; with null for `fetch`. The copy stops following until it is unfenced, or for `timeoutMs`.
   */
  prepareWitnessLog(request: WitnessLogRequest): Promise<CountingLog | null>;
  /**
   * C2, C4: store `epoch` durably as promised, and stop acknowledging records of lower ones. True when done. False when
   * the copy already knows a higher epoch or cannot store it.
   */
  fence(epoch: number): Promise<boolean>;
  /**
   * The change for which `epoch` was promised is known to have failed, like every earlier one. The copy acknowledges
   * again from the highest epoch that it has seen in a record or an activation, unless it has since promised a higher
   * one.
   */
  unfence(epoch: number): Promise<void>;
  /** Become or stay active under `grant.epoch`. Resolves when the copy serves. The lease is sent beforehand. */
  activate(grant: ActivationGrant): Promise<void>;
  /**
   * A renewal is confirmed. `untilMs` is monotonic. `wallOffsetMs` is wall clock minus monotonic clock when the renewal
   * was sent (not received: a pause may lie between). If the offset later differs by more than `clockJumpMs`, the lease
   * counts as expired (C7, lease.ts). `sentMs` defaults to one usual lease before `untilMs`.
   */
  leaseHeldUntil(untilMs: number, epoch: number, wallOffsetMs: number, sentMs?: number): void;
  /** The in-sync set that is durable in the register for this epoch (C1, C3). */
  inSyncChanged(epoch: number, inSync: readonly string[]): void;
  /** Null: the storage group can no longer have a witness log. */
  witnessChanged(epoch: number, terms: WitnessTerms | null): void;
  /**
   * The copies that this one may follow or accept as followers. The list comes from a peek and may never have been
   * chosen, so it does not justify a commit without an in-sync copy.
   */
  copiesChanged(known: KnownCopies): void;
  /** Stop serving under `epoch`, close the clients' sessions, and become passive. Stepping down is always safe. */
  stepDown(epoch: number, reason: string): Promise<void>;
  /**
   * For a planned move: accept no more commands. Resolves to true when `target` holds everything durably, or to false
   * after `timeoutMs`. Pending responses are still sent, under the lease.
   */
  drain(target: string, timeoutMs: number): Promise<boolean>;
  /** The move did not take place: take commands again under `epoch`. */
  resume(epoch: number): void;
}

/** After 'unknown' the change may or may not be durable: do only what is safe in both cases, and try again. */
export type RequestResult = 'changed' | 'refused' | 'unknown';

/** A copy's requests to the cluster service. Each names the copy's epoch; an outdated one is refused. */
export interface CopyRequests {
  /**
   * C3: commit without the others only after 'changed'. `inSync` is the smaller set, this host included. `log` starts
   * to count in the same change (K1).
   */
  requestShrink(
    storageGroup: string,
    epoch: number,
    inSync: readonly string[],
    log?: CountingLog | null,
  ): Promise<RequestResult>;
  /** K3: names the log, which counts if it has a claim. With null the log stops counting, once this is 'changed'. */
  requestWitnessLog(storageGroup: string, epoch: number, log: WitnessLog | null): Promise<RequestResult>;
  /** C3: only after every commit already waits for the joiner, and the joiner holds everything. */
  requestGrow(storageGroup: string, epoch: number, joiner: string): Promise<RequestResult>;
  /** Publishes a committed position with the next renewal. */
  publishHint(storageGroup: string, epoch: number, hint: LogPosition): Promise<RequestResult>;
  /** Case 17: the copy has stopped serving, so another one may take over at once. */
  giveUpLease(storageGroup: string, epoch: number, reason: string): Promise<RequestResult>;
  /** Requests a renewal now, because the copy cannot respond until it has one. */
  nudge(): void;
  /**
   * A slow response shows that the service has stalled. `hasNewVotes`: the set of votes has changed, and this host has
   * not yet decided anything with the new one.
   */
  ping(): Promise<{ readonly hasNewVotes: boolean }>;
}
