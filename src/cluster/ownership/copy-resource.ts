/** What a host's cluster service knows about one of its copies. */
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { ActivationGrant, CopyControl } from '../copy-control.ts';
import { isVerified } from '../decisions/compare.ts';
import type { FailoverFacts } from '../decisions/failover.ts';
import { LeaseWatcher } from '../lease.ts';
import type { NowServed } from '../register/failover/past-failovers.ts';
import { knownCopies, member, type RegisterDocument, type StorageGroupRecord } from '../register/register-document.ts';

export class CopyResource {
  readonly copy: string;
  readonly storageGroup: string;
  readonly control: CopyControl;
  readonly watcher = new LeaseWatcher();
  /** Set from the moment the register names this copy as the owner until it steps down. */
  active: ActivationGrant | undefined;
  /** The copy may serve until this monotonic time, unless it has confirmed that it stepped down. */
  leasedUntilMs = Number.NEGATIVE_INFINITY;
  #changesUnderWay = 0;
  /** The epoch of a failover whose outcome is unknown. The copy stays fenced at it. */
  unsettledEpoch: number | undefined;
  /** The last epoch whose outcome was found out; there is no need to query it again. */
  settledEpoch = 0;
  /** Until this time the copy leaves the storage group to other copies. */
  abstainUntilMs = Number.NEGATIVE_INFINITY;
  /** Since when the register has named this host while nothing runs here. */
  ownedIdleSinceMs: number | undefined;
  /** Set while the copy serves and the register has not recorded that yet. */
  served: NowServed | undefined;
  /** Why the copy is not activated, for status commands. */
  waitReason: string | undefined;
  isDetached = false;
  /** The owner's lease renewal was overdue at the last poll. */
  isOwnerOverdue = false;
  /** A change that records its findings is in progress. */
  isReporting = false;
  /** Why the last log comparison or the witness log forbade activation, and until when that holds. */
  lack: { readonly reason: string; readonly untilMs: number } | undefined;
  /** Since when, and why, a failover from that epoch waits for a starting host. */
  peerWait: { readonly epoch: number; readonly sinceMs: number; readonly reason: string } | undefined;
  /** For how long another copy has been seen as the owner in that epoch, without ever serving this one. */
  idleOwner: { readonly epoch: number; readonly sinceMs: number; readonly forMs: number } | undefined;
  #sentCopyList = '';
  /** Most polls return the same record, which need not be compared again. */
  #listedGroup: StorageGroupRecord | undefined;

  constructor(copy: string, storageGroup: string, control: CopyControl) {
    this.copy = copy;
    this.storageGroup = storageGroup;
    this.control = control;
  }

  /** A failover or a move is in progress. Nothing else starts meanwhile, except giving up a copy that hangs. */
  get isBusy(): boolean {
    return this.#changesUnderWay > 0;
  }

  async whileBusy<T>(work: () => Promise<T>): Promise<T> {
    this.#changesUnderWay += 1;
    try {
      return await work();
    } finally {
      this.#changesUnderWay -= 1;
    }
  }

  /**
   * If a host dies during a failover, its copy may have promised an epoch that the register does not know. That copy
   * would refuse the active copy for ever, so the service must find out whether the failover happened.
   */
  notePromise(document: RegisterDocument): void {
    const epoch = this.control.view().epochSeen;
    const known = member(document.storageGroups, this.storageGroup)?.epoch ?? epoch;
    if (this.active === undefined && epoch > known && epoch > this.settledEpoch) this.unsettledEpoch ??= epoch;
  }

  sendCopyList(document: RegisterDocument): void {
    const group = member(document.storageGroups, this.storageGroup);
    if (group === undefined || group === this.#listedGroup) return;
    this.#listedGroup = group;
    const known = knownCopies(group);
    const told = JSON.stringify(known);
    if (told === this.#sentCopyList) return;
    this.#sentCopyList = told;
    this.control.copiesChanged(known);
  }

  /** An activation gives the copy the list in its grant, which may be older or newer than the one sent last. */
  invalidateCopyList(): void {
    this.#sentCopyList = '';
    this.#listedGroup = undefined;
  }

  noteOwner(document: RegisterDocument, nowMs: number): void {
    const group = member(document.storageGroups, this.storageGroup);
    if (group?.active !== this.copy || this.active !== undefined) this.ownedIdleSinceMs = undefined;
    else this.ownedIdleSinceMs ??= nowMs;
    if (group !== undefined && group.active !== null && group.active !== this.copy) this.#noteOtherOwner(group, nowMs);
  }

  #noteOtherOwner(group: StorageGroupRecord, nowMs: number): void {
    const view = this.control.view();
    const sinceMs = this.idleOwner?.epoch === group.epoch ? this.idleOwner.sinceMs : nowMs;
    const hasServed = view.sourceMayLive === true || isVerified(view, group);
    this.idleOwner = hasServed ? undefined : { epoch: group.epoch, sinceMs, forMs: nowMs - sinceMs };
  }

  facts(document: RegisterDocument, nowMs: number): FailoverFacts {
    return {
      copy: this.copy,
      storageGroup: this.storageGroup,
      document,
      view: this.control.view(),
      stoodStillMs: this.watcher.stoodStillForMs(nowMs),
      ownedIdleMs: this.ownedIdleSinceMs === undefined ? 0 : nowMs - this.ownedIdleSinceMs,
      isAbstaining: nowMs < this.abstainUntilMs,
      lack: this.lack !== undefined && nowMs < this.lack.untilMs ? this.lack.reason : undefined,
    };
  }
}

/** Lets a change of ownership run without waiting for it, and logs its failure. */
export function inBackground(logger: Logger, { storageGroup }: CopyResource, work: Promise<unknown>): void {
  work.catch((error: unknown) => logger.error({ storageGroup, error: messageOf(error) }, 'change of ownership failed'));
}
