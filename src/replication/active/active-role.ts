/**
 * Starts and ends the service of a copy that is activated. It holds the lease, the journal (active-copy.ts) and the
 * mounted storage group. copy.ts decides when each step runs.
 */
import type { BackgroundRunner } from '../../base/async/background-runner.ts';
import { isProblem } from '../../base/problem.ts';
import type { Channel } from '../../base/wire/network.ts';
import type { ActivationGrant, WitnessTerms } from '../../cluster/copy-control.ts';
import { LeaseHolder } from '../../cluster/lease.ts';
import { StorageGroup } from '../../store/storage-group.ts';
import type { CopyFiles } from '../copy-files.ts';
import type { CopyHousekeeping } from '../copy-housekeeping.ts';
import type { CopyOptions, Serving } from '../copy-options.ts';
import type { BegunEpoch } from '../epoch-start.ts';
import type { CopyHistory } from '../history/copy-history.ts';
import { DeletedItemPurge } from '../maintenance/deleted-item-purge.ts';
import type { ReplicationHello } from '../protocol.ts';
import { ActiveCopy } from './active-copy.ts';
import { EarlyFollowers } from './early-followers.ts';
import { publishHint } from './hints.ts';

interface ActiveRoleParts {
  readonly files: CopyFiles;
  readonly background: BackgroundRunner;
  readonly history: Pick<CopyHistory, 'noteCommitted'>;
  readonly upkeep: Pick<CopyHousekeeping, 'room' | 'archiving'>;
  readonly stepDown: (epoch: number, reason: string) => Promise<void>;
  readonly truncateLog: () => Promise<number>;
}

export class ActiveRole {
  readonly lease: LeaseHolder;
  readonly early = new EarlyFollowers(() => this.#options.clock);
  /** Both are undefined while the copy is passive. */
  active: ActiveCopy | undefined;
  serving: Serving | undefined;
  readonly #options: CopyOptions;
  readonly #parts: ActiveRoleParts;
  #draining = false;
  #purge: DeletedItemPurge | undefined;
  /** The last witness terms that the service reported. They may arrive while the copy is being activated. */
  #witness: { readonly epoch: number; readonly terms: WitnessTerms | undefined } | undefined;

  constructor(options: CopyOptions, parts: ActiveRoleParts) {
    this.#options = options;
    this.#parts = parts;
    this.lease = new LeaseHolder(options);
  }

  get servedMs(): number | null {
    return this.#purge?.servedMs ?? null;
  }

  /** The log must be in the granted epoch already. `onActive` runs just before the storage group is mounted. */
  start(grant: ActivationGrant, { witnessWriter, ...gap }: BegunEpoch, onActive: () => void): void {
    const { files, background } = this.#parts;
    const active = new ActiveCopy({
      ...this.#options,
      ...grant,
      ...(this.#witness?.epoch === grant.epoch && { witness: this.#witness.terms }),
      witnessWriter,
      copies: this.#options.copies,
      log: files.log,
      lease: this.lease,
      isDraining: () => this.#draining,
      shortage: () => this.#parts.upkeep.room.shortage,
      onLost: (reason) => this.#onLost(grant.epoch, reason),
    });
    this.#draining = false;
    this.active = active;
    onActive();
    const store = new StorageGroup({ ...files.mount(), journal: active, background, ...this.#options });
    this.serving = { store, epoch: grant.epoch, ...gap, mode: grant.mode };
    const { epoch, inSync } = grant;
    const skip = (gap.lossy || gap.isUnverified) && { skipsUids: true };
    this.#options.logger.info({ epoch, endLsn: files.endLsn, inSync, ...skip }, 'this copy is active');
    this.early.passOn((channel, hello) => active.subscribe(channel, hello));
    this.#options.onServing(this.serving);
    this.#startJobs(store);
  }

  /** The calendar service adds its own. All end with the store. */
  #startJobs(store: StorageGroup): void {
    const { quotaWarningPeriodMs, isJmapEnabled } = this.#options;
    this.#purge = new DeletedItemPurge(this.#options, store.deletedItems);
    store.background.add(
      store.messageIdentities,
      store.collections.indexer,
      store.emailIndex.builds.job(isJmapEnabled),
      store.deletedItems.erasure,
      store.markMerger,
      this.#purge,
    );
    if (quotaWarningPeriodMs !== undefined) store.background.add(store.quotaWarnings.job(quotaWarningPeriodMs));
  }

  witnessChanged(epoch: number, terms: WitnessTerms | undefined): void {
    this.#witness = { epoch, terms };
    if (this.active?.epoch === epoch) this.active.witness.termsChanged(terms);
  }

  accept(channel: Channel, hello: ReplicationHello): void {
    const { active } = this;
    const { files } = this.#parts;
    if (active !== undefined) {
      active.subscribe(channel, hello);
      // The next epoch must exceed that copy's, which a rolled-back register lacks. The view reports a failed write.
      if (active.hasEnded) files.epochs.use(hello.ends.at(-1)?.epoch ?? 0).catch(() => undefined);
      return;
    }
    this.early.accept(channel, hello, files.isOpen && files.epochSeen > files.log.epoch);
  }

  async drain(target: string, timeoutMs: number): Promise<boolean> {
    if (this.active?.hasEnded !== false) return false;
    this.#draining = true;
    return this.active.drainedTo(target, timeoutMs);
  }

  resume(epoch: number): void {
    if (this.active?.epoch === epoch) this.#draining = false;
  }

  /** Waiting commits see the failure too, but the log may fail while none is waiting. */
  logFailed(failure: Error): void {
    if (this.active?.hasEnded === false) this.active.lose(`the log failed: ${failure.message}`);
    else this.#options.onFatal(failure);
  }

  #onLost(epoch: number, reason: string): void {
    const { logger, requests, storageGroup, onFatal } = this.#options;
    logger.error({ epoch, reason }, 'this copy stops serving');
    // The copy steps down only when its service responds, which may take long, so the archive is notified now.
    if (this.active !== undefined) this.#parts.upkeep.archiving.servedUpTo(this.active.committedLsn);
    const failure = this.#parts.files.log.failure;
    requests.giveUpLease(storageGroup, epoch, reason).then(
      () => (failure === undefined ? this.#parts.stepDown(epoch, reason).catch(onFatal) : onFatal(failure)),
      (error: unknown) => onFatal(failure ?? error),
    );
  }

  /** Returns false if the copy was not active. */
  end(reason: string): boolean {
    const active = this.active;
    if (active === undefined) return false;
    active.end(reason);
    this.serving?.store.stop(reason);
    this.#parts.upkeep.archiving.servedUpTo(active.committedLsn);
    this.#parts.history.noteCommitted(active.committedLsn);
    this.active = undefined;
    this.serving = undefined;
    this.#options.onServing(undefined);
    return true;
  }

  /** Runs every second: starts the jobs that have got work, commits, publishes the hint and truncates the log. */
  async commitDatabase(serving: Serving, active: ActiveCopy): Promise<void> {
    const { files, background, truncateLog } = this.#parts;
    background.wake();
    try {
      await files.commitMounted(serving.store);
      publishHint(this.#options, serving.epoch, { lsn: active.committedLsn, generation: files.generation });
      if ((await truncateLog()) > 0) active.logTruncated();
    } catch (error) {
      if (!isProblem(error, 'NotActive')) throw error;
      active.lose(error.message);
    }
  }
}
