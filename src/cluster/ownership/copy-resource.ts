/** What a host's cluster service knows about one of its copies. */
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { ActivationGrant, CopyControl } from '../copy-control.ts';
import type { FailoverFacts } from '../decisions/failover.ts';
import { LeaseWatcher } from '../lease.ts';
import type { NowServed } from '../register/past-failovers.ts';
import { knownCopies, member, type RegisterDocument } from '../register/register-document.ts';

export class CopyResource {
  readonly copy: string;
  readonly storageGroup: string;
  readonly control: CopyControl;
  readonly watcher = new LeaseWatcher();
  /** Set while this run leads the group: from the moment the register says so until it stepped down. */
  active: ActivationGrant | undefined;
  /** On the monotonic clock: the copy may answer until then, unless it has said that it has stepped down. */
  leasedUntilMs = Number.NEGATIVE_INFINITY;
  #changesUnderWay = 0;
  /** Outcome of a takeover that is not known: it stays fenced at this epoch. */
  unsettledEpoch: number | undefined;
  /** The last epoch that was settled: asking once more would bring nothing new. */
  settledEpoch = 0;
  /** Before this time others may lead, not this host. */
  abstainUntilMs = Number.NEGATIVE_INFINITY;
  /** Since when the register has named this host while nothing runs here. */
  ownedIdleSinceMs: number | undefined;
  /** It serves, and the register does not say so yet. */
  served: NowServed | undefined;
  /** Why nothing happens, for the status. */
  waitReason: string | undefined;
  isDetached = false;
  /** A change that records its findings is in progress. */
  isReporting = false;
  /** Why its last comparison forbade it to lead, and until when that holds without asking the peers again. */
  lack: { readonly reason: string; readonly untilMs: number } | undefined;
  /** Who has a copy, as it was told last. */
  #sentCopyList = '';

  constructor(copy: string, storageGroup: string, control: CopyControl) {
    this.copy = copy;
    this.storageGroup = storageGroup;
    this.control = control;
  }

  /** A takeover or a move is under way; nothing else is begun, but the way back of a copy that hangs in it. */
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
   * A copy that has promised an epoch which the register does not know (its host died over a takeover) refuses its
   * active for ever, unless somebody finds out that the takeover came to nothing.
   */
  notePromise(document: RegisterDocument): void {
    const epoch = this.control.view().epochSeen;
    const known = member(document.storageGroups, this.storageGroup)?.epoch ?? epoch;
    if (this.active === undefined && epoch > known && epoch > this.settledEpoch) this.unsettledEpoch ??= epoch;
  }

  sendCopyList(document: RegisterDocument): void {
    const group = member(document.storageGroups, this.storageGroup);
    if (group === undefined) return;
    const known = knownCopies(group);
    const told = JSON.stringify(known);
    if (told === this.#sentCopyList) return;
    this.#sentCopyList = told;
    this.control.copiesChanged(known);
  }

  /** An activation leaves the copy with the list of its grant, which may be older or newer than the one told last. */
  invalidateCopyList(): void {
    this.#sentCopyList = '';
  }

  noteOwner(document: RegisterDocument, nowMs: number): void {
    const isOwned = member(document.storageGroups, this.storageGroup)?.active === this.copy;
    if (!isOwned || this.active !== undefined) this.ownedIdleSinceMs = undefined;
    else this.ownedIdleSinceMs ??= nowMs;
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
