/**
 * The port between a host's cluster service and one copy on that host. The copy's process implements `CopyControl`
 * (over IPC; in the simulator directly), and asks for what only the register can give through `CopyRequests`.
 */
import type { KnownCopies, LogPosition, LossyFailover, ReplicationMode } from './register/register-document.ts';
import type { ForkFinding, UnverifiedStart } from './register/rollback-findings.ts';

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
  /** Why it is failed; of a passive copy also why it does not follow although it might lead. */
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
  /** The last epoch in which it led, or caught up with the active copy. 0 or absent: none since its start (C15). */
  readonly verifiedEpoch?: number;
  /** The last one that its process has found (C17). */
  readonly fork?: ForkFinding | undefined;
  /** Its host sees no progress of it, and says so here: all else may be old. `isHung`: it counts as failed. */
  readonly stall?: { readonly reason: string; readonly isHung: boolean };
  /** Hosts whose front ends are connected to it. Absent: it does not say. */
  readonly doors?: readonly string[];
  /** On shared storage: no process of this host has the files open. */
  readonly isClosed?: boolean;
  /** Of an attached file system: this machine may write to it, also without a process. */
  readonly mayBeMounted?: boolean;
}

/** Of a copy without a process. */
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

/** What an activation stands on. */
export interface ActivationGrant extends Partial<Omit<KnownCopies, 'copies'>> {
  readonly epoch: number;
  /** Copies that every commit must reach, this one included. */
  readonly inSync: readonly string[];
  /** All that there are: in mode sync-strict each of them but the standby ones must have it. */
  readonly copies: readonly string[];
  readonly mode: ReplicationMode;
  /** At which records are written (format-level.ts). */
  readonly formatLevel: number;
  /**
   * The last takeover that may have lost records. If its epoch is above the last one in this
   * copy's log, this activation makes up for it: UIDNEXT moves on (C6), the dumpster is asked. (A
   * run that died in between did not get to it.)
   */
  readonly lossy: LossyFailover | null;
  /** As with `lossy`, the first epoch that a log begins after it leaves a gap of UIDs (C16). */
  readonly unverified?: UnverifiedStart | undefined;
  readonly previousActive: string | null;
  /** No other copy has this epoch's log: the register must hear of it before anything is answered. */
  readonly needsFirstHint?: boolean;
}

export interface ComparisonRequest {
  readonly peers: readonly string[];
  /** Whatever such a peer has may have been acknowledged. Of the others, only committed records count. */
  readonly areInSync: boolean;
  /** For a peer's first response. */
  readonly timeoutMs: number;
  /** A peer that refuses the connection is tried again until the timeout. */
  readonly retries: boolean;
}

export interface Comparison {
  /** Peers that did not respond, or whose logs prove nothing. */
  readonly silent: readonly string[];
  /** Why the copy must not lead: an in-sync peer has committed records that could not be fetched. */
  readonly lack?: string;
}

/**
 * All may reject: the service logs it, and treats a copy that does not do as told as one that cannot serve. A copy that
 * is told about an epoch lower than one it knows refuses.
 */
export interface CopyControl {
  view(): CopyView;
  /** C15: compare logs with the peers, and fetch the records that they have beyond this copy's end. */
  compareLogs(request: ComparisonRequest): Promise<Comparison>;
  /**
   * C2, C4: store `epoch` durably as promised, and stop acknowledging records of lower ones. True when done. False when
   * the copy already knows a higher epoch or cannot store it.
   */
  fence(epoch: number): Promise<boolean>;
  /**
   * The change for which `epoch` was promised, and every earlier one, is known to have failed:
   * acknowledge again from the highest epoch on that was seen in use (by a record or an activation). Does
   * nothing when a higher one was promised since.
   */
  unfence(epoch: number): Promise<void>;
  /**
   * Become active, or stay active, under `grant.epoch`. Resolves when it serves. The lease is told apart and earlier.
   */
  activate(grant: ActivationGrant): Promise<void>;
  /**
   * A renewal is confirmed. `untilMs` is on this machine's monotonic clock; `wallOffsetMs` is wall clock minus
   * monotonic clock when the renewal was sent: if they differ by more than `clockJumpMs` at a later check, the lease
   * counts as expired (C7; LeaseHolder in lease.ts does it). Sent, not received: a pause may lie between. `sentMs`:
   * when that was; absent: as long ago as a lease of the usual length says.
   */
  leaseHeldUntil(untilMs: number, epoch: number, wallOffsetMs: number, sentMs?: number): void;
  /** What is durable in the register for this epoch (C1, C3). */
  inSyncChanged(epoch: number, inSync: readonly string[]): void;
  /**
   * Who has a copy of this storage group, as it was last seen: whom to follow, whose following to accept. It may never
   * have been decided, so it is no ground to commit without a copy that is in sync.
   */
  copiesChanged(known: KnownCopies): void;
  /**
   * Answer nothing more under `epoch`, close the clients' sessions, follow as a passive. Stepping down is always safe.
   */
  stepDown(epoch: number, reason: string): Promise<void>;
  /**
   * Planned move: take no more commands and resolve true when `target` holds everything durably; false when it does not
   * within `timeoutMs`. Answers that were promised still go out, under the lease.
   */
  drain(target: string, timeoutMs: number): Promise<boolean>;
  /** The move did not take place: take commands again under `epoch`. */
  resume(epoch: number): void;
}

/** 'unknown': it may or may not be durable; keep to what is safe both ways, and ask again. 'refused': it is not. */
export type RequestResult = 'changed' | 'refused' | 'unknown';

/** What a copy may ask of the cluster service. Each names the epoch it is active in; a lower one is refused. */
export interface CopyRequests {
  /** C3: commit without the others only after 'changed'. `inSync` is the smaller set, this host included. */
  requestShrink(storageGroup: string, epoch: number, inSync: readonly string[]): Promise<RequestResult>;
  /** C3: only after every commit already waits for the joiner, and the joiner holds everything. */
  requestGrow(storageGroup: string, epoch: number, joiner: string): Promise<RequestResult>;
  /** A committed position. Rides on the next renewal. */
  publishHint(storageGroup: string, epoch: number, hint: LogPosition): Promise<RequestResult>;
  /** Case 17: the copy answers nothing more; somebody else may take over at once. */
  giveUpLease(storageGroup: string, epoch: number, reason: string): Promise<RequestResult>;
  /** The copy answers nothing before the lease is renewed again: now, and not when it is time. */
  nudge(): void;
}
