/**
 * One copy of a storage group on one host, through its lives: it opens what is on its disk, follows the active copy as
 * a passive one, becomes active when the cluster service grants it, and steps down again. What it may do is decided
 * elsewhere (cluster/); here it is done, one step at a time and in order.
 *
 *   opening -> passive <-> active
 *      └────────┴──> failed   (says why; repaired by following, or by a seed)
 */
import { Mutex } from '../base/async/mutex.ts';
import type { Cancel } from '../base/clock.ts';
import { isProblem, messageOf, Problem } from '../base/problem.ts';
import type { Channel } from '../base/wire/network.ts';
import type { ActivationGrant, Comparison, ComparisonRequest, CopyControl, CopyView } from '../cluster/copy-control.ts';
import { LeaseHolder } from '../cluster/lease.ts';
import type { KnownCopies } from '../cluster/register/register-document.ts';
import { StorageGroup } from '../store/storage-group.ts';
import { ActiveCopy } from './active/active-copy.ts';
import { commitServed } from './active/commit-served.ts';
import { EarlyFollowers } from './active/early-followers.ts';
import { roleOf } from './archive/copy-role.ts';
import { CopyFiles } from './copy-files.ts';
import type { CopyOptions, CopySettings, Serving } from './copy-options.ts';
import { CopyParts } from './copy-parts.ts';
import { viewOf } from './copy-view.ts';
import { enterEpoch } from './epoch-start.ts';
import { checkReads } from './format-gate.ts';
import { completeLog } from './history/complete-log.ts';
import { CopyHistory } from './history/copy-history.ts';
import { replicationLimits } from './limits.ts';
import { type CopyCondition, obstacleOf, seedNeedOf } from './maintenance/copy-condition.ts';
import { CopyHousekeeping } from './maintenance/copy-housekeeping.ts';
import type { CopyRepair } from './maintenance/copy-repair.ts';
import { DeletedItemPurge } from './maintenance/deleted-item-purge.ts';
import { explainLogFiles, type LogFileNeed } from './maintenance/explain-truncation.ts';
import { type LogMarks, logMarksOf } from './maintenance/log-marks.ts';
import { migrate } from './maintenance/migrate.ts';
import { othersNeeds } from './maintenance/others-needs.ts';
import { selfRepair } from './maintenance/self-repair.ts';
import { followedCopy, helloOf } from './passive/followed-copy.ts';
import { Follower } from './passive/follower.ts';
import { Quarantine } from './passive/quarantine.ts';
import { ReplayLag } from './passive/replay-lag.ts';
import type { ReplicationHello } from './protocol.ts';
import { CopySeeding, type SeedOrder } from './seeding/copy-seeding.ts';
import type { OwnSeed } from './seeding/own-seed.ts';

export class Copy implements CopyControl {
  readonly #options: CopyOptions;
  /** Backups, the content index, work on the database. */
  readonly upkeep: CopyHousekeeping;
  readonly parts: CopyParts;
  readonly history: CopyHistory;
  readonly #files: CopyFiles;
  readonly #seeding: CopySeeding;
  readonly #repair: CopyRepair;
  readonly #ownSeed: OwnSeed;
  #settings: CopySettings;
  /** The problem that this copy cannot be opened for. */
  #openProblem: Problem | undefined;
  /** What the scrub found in the database. */
  #databaseDamage: string | undefined;
  readonly #lease: LeaseHolder;
  readonly #lag: ReplayLag;
  readonly #early = new EarlyFollowers(() => this.#options.clock);
  #state: CopyView['state'] = 'starting';
  #failure: string | null = null;
  #follower: Follower | undefined;
  #active: ActiveCopy | undefined;
  #serving: Serving | undefined;
  #suspended: string | null = null;
  #isSeeding = false;
  #draining = false;
  /** Steps run one after the other: activate, step down, suspend, commit. */
  readonly #steps = new Mutex();
  #cancelTimer: Cancel | undefined;
  readonly quarantine: Quarantine;
  #purge: DeletedItemPurge | undefined;

  constructor(options: CopyOptions) {
    this.#options = options;
    const { circularLogging, seedsItself = true, standby } = options;
    this.#settings = { circularLogging, seedsItself, ...(standby === undefined ? {} : { standby }) };
    this.#files = new CopyFiles({
      ...options,
      committedLsn: () => this.#active?.committedLsn ?? 0,
      onDatabaseUnreadable: (what) => this.databaseDamaged(what, false),
      onLogFailed: (failure) => this.#logFailed(failure),
      onPutAside: () => this.quarantine.look(),
    });
    this.history = new CopyHistory({ ...options, files: this.#files, active: () => this.#active });
    this.upkeep = new CopyHousekeeping({
      ...options,
      files: this.#files,
      active: () => this.#active,
      role: () => roleOf({ ...options, files: this.#files, active: this.#active, follower: this.#follower }),
      obstacle: () => obstacleOf({ ...this.#condition, failure: this.#failure, isSeeding: this.#isSeeding }),
      mounted: () => this.#serving?.store,
      seed: () => this.#seeding.report,
      quarantine: () => this.quarantine,
      servedMs: () => this.#purge?.servedMs ?? null,
    });
    this.quarantine = new Quarantine({
      ...options,
      files: this.#files,
      activeHost: () => this.#activeHost(),
      inTurn: (work) => this.upkeep.inTurn(work),
      onFork: (fork) => this.history.noteFork(fork),
      replayLagMs: () => this.#settings.standby?.replayLagMs ?? 0,
    });
    this.parts = new CopyParts(this.#files, options.storage.disk, (step) => this.#steps.run(step));
    this.#seeding = new CopySeeding({
      ...options,
      files: this.#files,
      heldFork: () => this.history.heldFork,
      holdLog: (host, lsn) => {
        if (this.#active === undefined) throw new Problem('NotActive', 'Cannot give a seed: this copy is not active');
        return this.#active.holdLog(host, lsn);
      },
    });
    ({ repair: this.#repair, ownSeed: this.#ownSeed } = selfRepair(options, {
      files: this.#files,
      seeding: this.#seeding,
      condition: () => this.#condition,
      replaceFiles: (work, isNew) => this.#replaceFiles(work, isNew),
      isShortOfRoom: () => this.upkeep.room.isShort,
    }));
    this.#lease = new LeaseHolder(options);
    this.#lag = new ReplayLag({ ...options, files: this.#files, lag: () => this.#settings.standby });
  }

  /** Opens what is on the disk. A copy that cannot be opened is `failed` and says why; it never throws for that. */
  async open(options: { suspended: string | null }): Promise<void> {
    await this.#steps.run(async () => {
      this.#suspended = options.suspended;
      await this.#openFiles();
      await this.history.load();
      if (this.#state !== 'failed') this.#startFollowing();
    });
    this.#planTimer();
  }

  async #openFiles(): Promise<void> {
    try {
      await this.#files.open();
      await this.upkeep.room.look();
      this.#state = 'passive';
      this.#failure = null;
      this.#openProblem = undefined;
    } catch (error) {
      if (!isProblem(error)) throw error;
      const { code, message: reason } = error;
      if (this.#openProblem?.code !== code) this.#options.logger.error({ code, reason }, 'this copy cannot be opened');
      this.#state = 'failed';
      this.#failure = reason;
      this.#openProblem = error;
    }
  }

  async close(reason: string): Promise<void> {
    this.#cancelTimer?.();
    this.#seeding.stop();
    await this.quarantine.stop();
    await this.#steps.run(async () => {
      await this.#endServing(reason);
      await this.upkeep.archiving.stop();
      await this.#stopFollowing(reason);
      this.#state = 'stopped';
      await this.history.close();
      await this.#files.close();
    });
  }

  // ── what the cluster service asks ────────────────────────────────────────────────────────────────────────────────

  view(): CopyView {
    return viewOf({
      state: this.#state,
      files: this.#files,
      history: this.history,
      follower: this.#follower,
      failure: this.#failure,
      isSuspended: this.isSuspended,
      isSeeding: this.#isSeeding,
      isDatabaseDamaged: this.#databaseDamage !== undefined,
      ownSeed: seedNeedOf(this.#condition) && this.#ownSeed,
    });
  }

  /** For the watchdog. A suspended copy leaves its disk alone. */
  async probe(): Promise<void> {
    if (!this.isSuspended || this.#active !== undefined) await this.upkeep.probe();
  }

  /** The ends of the pipeline, in log files, for the status. */
  logMarks(): LogMarks {
    return logMarksOf(this.#files, this.#follower?.state.progress?.generation ?? 0);
  }

  /** Each closed log file with why it is still there. */
  logFileNeeds(): readonly LogFileNeed[] {
    return explainLogFiles(this.#files, this.#active, this.#follower, this.upkeep.archiving.neededLsn);
  }

  compareLogs(request: ComparisonRequest): Promise<Comparison> {
    return this.#steps.run(async () => {
      if (this.#state !== 'passive')
        throw new Problem('NotPassive', `Cannot compare logs: this copy is ${this.#state}.`);
      const stopFollowing = (): Promise<void> => this.#stopFollowing('this copy completes its log');
      const options = { ...this.#options, files: this.#files, stopFollowing };
      return completeLog(request, options).finally(() => this.#startFollowing());
    });
  }

  async fence(epoch: number): Promise<boolean> {
    const { epochs, epochSeen } = this.#files;
    if (epoch < epochSeen) return false;
    try {
      await epochs.promise(epoch);
      return epochs.floor === epoch;
    } catch (error) {
      this.#options.logger.error({ epoch, reason: messageOf(error) }, 'a promised epoch cannot be stored');
      return false;
    }
  }

  unfence(epoch: number): Promise<void> {
    this.#early.sendAway();
    return this.#files.epochs.withdraw(epoch);
  }

  activate(grant: ActivationGrant): Promise<void> {
    return this.#steps.run(() => this.#activate(grant));
  }

  leaseHeldUntil(untilMs: number, epoch: number, wallOffsetMs: number, sentMs?: number): void {
    this.#lease.heldUntil(untilMs, epoch, wallOffsetMs, sentMs);
    this.#active?.leaseRenewed();
  }

  inSyncChanged(epoch: number, inSync: readonly string[]): void {
    if (this.#active?.epoch === epoch) this.#active.inSyncChanged(inSync);
  }

  copiesChanged(known: KnownCopies): void {
    this.#options.copies.become(known);
    this.#active?.copiesChanged();
  }

  stepDown(epoch: number, reason: string): Promise<void> {
    this.#lease.drop();
    if (this.#active !== undefined && this.#active.epoch <= epoch) this.#active.end(reason);
    return this.#steps.run(async () => {
      if (this.#active !== undefined && this.#active.epoch > epoch) return;
      await this.#endServing(reason);
      // Also where it never served: an activation that failed half-way has stopped the follower.
      if (this.#state === 'passive') this.#startFollowing();
    });
  }

  async drain(target: string, timeoutMs: number): Promise<boolean> {
    if (this.#active?.hasEnded !== false) return false;
    this.#draining = true;
    return this.#active.drainedTo(target, timeoutMs);
  }

  resume(epoch: number): void {
    if (this.#active?.epoch === epoch) this.#draining = false;
  }

  // ── what an administrator asks ───────────────────────────────────────────────────────────────────────────────────

  get isSuspended(): boolean {
    return this.#suspended !== null;
  }

  configure(settings: CopySettings): void {
    this.#settings = settings;
    this.#files.circularLogging = settings.circularLogging;
  }

  /** No more I/O on a passive copy until it is resumed with null. */
  setSuspended(comment: string | null): Promise<void> {
    if (comment !== null) this.#stopOwnSeed();
    return this.#steps.run(async () => {
      const wasSuspended = this.#suspended !== null;
      this.#suspended = comment;
      if (this.#state !== 'passive' || wasSuspended === (comment !== null)) return;
      if (comment === null) return this.#startFollowing();
      await this.#stopFollowing('suspended by an administrator');
    });
  }

  /** Reseeds this copy from an active one. Problems: it is as it was, or failed and to be seeded again. */
  seed(order: SeedOrder, onProgress: (line: string) => void): Promise<void> {
    this.#stopOwnSeed();
    return this.#replaceFiles(() => this.#seeding.receive(order, onProgress));
  }

  /** An administrator's word comes first; what has come so far is kept. */
  #stopOwnSeed(): void {
    if (this.#ownSeed.isRunning) this.#seeding.stop();
  }

  #replaceFiles(work: () => Promise<void>, isNew = true): Promise<void> {
    return this.#steps.run(async () => {
      if (this.#state === 'active') throw new Problem('CannotSeed', 'Cannot seed this copy: it is the active one');
      this.#isSeeding = true;
      try {
        await this.#stopFollowing('this copy is reseeded');
        await work();
        this.#databaseDamage = undefined;
        if (isNew) await this.#files.epochs.resetIfDamaged();
      } finally {
        this.#isSeeding = false;
        this.history.reset();
        await this.#openFiles();
        this.quarantine.look();
        if (this.#state !== 'failed') this.#startFollowing();
      }
    });
  }

  /** Found beside the serving, or by a single read (not `isProven`). An active copy with an heir hands over first. */
  databaseDamaged(reason: string, isProven = true): void {
    const heir = this.#active?.inSync.find((copy) => this.#options.copies.mayInherit(copy));
    const isAlone = this.#active !== undefined && heir === undefined;
    if (!this.#repair.mayRepair || (isAlone && !isProven)) return;
    this.#databaseDamage = reason;
    if (heir !== undefined) this.#active?.lose(`its database is damaged, and ${heir} has everything: ${reason}`);
  }

  get #condition(): CopyCondition {
    return {
      state: this.#state,
      isSuspended: this.isSuspended,
      openProblem: this.#openProblem,
      follower: this.#follower,
      databaseDamage: this.#databaseDamage,
      files: this.#files,
      seedsItself: this.#settings.seedsItself,
    };
  }

  // ── channels of other copies ─────────────────────────────────────────────────────────────────────────────────────

  accept(channel: Channel, hello: ReplicationHello): void {
    const active = this.#active;
    if (active !== undefined) {
      active.subscribe(channel, hello);
      // The next epoch must exceed that copy's, which a rolled-back register lacks. The view reports a failed write.
      if (active.hasEnded) this.#files.epochs.use(hello.ends.at(-1)?.epoch ?? 0).catch(() => undefined);
      return;
    }
    this.#early.accept(channel, hello, this.#files.isOpen && this.#files.epochSeen > this.#files.log.epoch);
  }

  /** Another copy asks for a seed: the log behind the snapshot is kept until it is through. */
  acceptSeed(channel: Channel, copy: string): void {
    if (this.#active === undefined) return channel.close('this copy is not active');
    this.#seeding.serve(channel, copy);
  }

  // ── passive ──────────────────────────────────────────────────────────────────────────────────────────────────────

  #startFollowing(): void {
    this.#state = 'passive';
    if (this.#suspended !== null || this.#follower !== undefined) return;
    this.#follower = new Follower({
      ...this.#options,
      copy: followedCopy(
        this.#files,
        () => helloOf(this.#options, this.#files, this.#files.log.epochEnds),
        () => this.#lag.limitLsn,
      ),
      history: this.history,
      isShortOfRoom: () => this.upkeep.room.isShort,
    });
    this.#follower.start();
  }

  async #stopFollowing(reason: string): Promise<void> {
    await this.#follower?.stop(reason);
    this.#follower = undefined;
  }

  /** Of the copy that takes mail now, as far as this one knows. */
  #activeHost(): string | undefined {
    const { following, source } = this.#follower?.state ?? {};
    if (this.#serving !== undefined) return this.#options.host;
    return following === true ? (source ?? undefined) : undefined;
  }

  // ── active ───────────────────────────────────────────────────────────────────────────────────────────────────────

  async #activate(grant: ActivationGrant): Promise<void> {
    if (grant.epoch < this.#files.epochSeen || this.#state === 'failed' || this.#state === 'stopped') {
      throw new Problem(
        'CannotActivate',
        `Cannot activate this copy under epoch ${grant.epoch}: ${this.#failure ?? 'it knows a higher one'}.`,
      );
    }
    checkReads(this.#options.formats, grant.formatLevel);
    await this.#endServing('it is activated again');
    await this.#stopFollowing('this copy becomes active');
    const files = this.#files;
    const gap = await enterEpoch(files, grant, this.#options);
    this.history.activated(grant);
    const active = new ActiveCopy({
      ...this.#options,
      ...grant,
      copies: this.#options.copies,
      log: files.log,
      lease: this.#lease,
      isDraining: () => this.#draining,
      shortage: () => this.upkeep.room.shortage,
      onLost: (reason) => this.#onLost(grant.epoch, reason),
    });
    this.#draining = false;
    this.#purge = new DeletedItemPurge(this.#options);
    this.#active = active;
    this.#state = 'active';
    const store = new StorageGroup({ ...files.mount(), journal: active, ...this.#options });
    this.#serving = { store, epoch: grant.epoch, ...gap, mode: grant.mode };
    const { epoch, inSync } = grant;
    this.#options.logger.info({ epoch, endLsn: files.endLsn, inSync }, 'this copy is active');
    this.#early.passOn((channel, hello) => active.subscribe(channel, hello));
    this.#options.onServing(this.#serving);
    await migrate(store, this.#options.onFatal);
  }

  /** Those who wait for the log learn it too, but it may fail while nobody waits. */
  #logFailed(failure: Error): void {
    if (this.#active?.hasEnded === false) this.#active.lose(`the log failed: ${failure.message}`);
    else this.#options.onFatal(failure);
  }

  #onLost(epoch: number, reason: string): void {
    const { logger, requests, storageGroup, onFatal } = this.#options;
    logger.error({ epoch, reason }, 'this copy stops serving');
    // It steps down only when its service answers, which may take long.
    if (this.#active !== undefined) this.upkeep.archiving.servedUpTo(this.#active.committedLsn);
    const failure = this.#files.log.failure;
    requests.giveUpLease(storageGroup, epoch, reason).then(
      () => (failure === undefined ? this.stepDown(epoch, reason).catch(onFatal) : onFatal(failure)),
      (error: unknown) => onFatal(failure ?? error),
    );
  }

  async #endServing(reason: string): Promise<void> {
    const active = this.#active;
    if (active === undefined) return;
    active.end(reason);
    this.#serving?.store.stop(reason);
    this.upkeep.archiving.servedUpTo(active.committedLsn);
    this.history.noteCommitted(active.committedLsn);
    this.#active = undefined;
    this.#serving = undefined;
    this.#options.onServing(undefined);
    await this.#files.returnToCommitted();
    this.#state = 'passive';
  }

  // ── from time to time ────────────────────────────────────────────────────────────────────────────────────────────

  #planTimer(): void {
    this.#cancelTimer = this.#options.clock.after(replicationLimits.databaseCommitIntervalMs, () => {
      this.#steps
        .run(() => this.#commitDatabase())
        .then(() => this.#repair.step())
        .then(() => this.#ownSeed.step())
        .then(() => this.quarantine.step())
        .then(() => this.#planTimer(), this.#options.onFatal);
    });
  }

  async #commitDatabase(): Promise<void> {
    if (this.#state !== 'active' && this.#state !== 'passive') return;
    await this.upkeep.room.look();
    this.upkeep.archiving.look();
    void this.history.save();
    this.#follower?.look();
    const [serving, active, files] = [this.#serving, this.#active, this.#files];
    if (serving !== undefined && active !== undefined) {
      const truncateLog = (): Promise<number> => this.#truncateLog();
      await commitServed(this.#options, { files, serving, active, purge: this.#purge, truncateLog });
    } else if (this.#suspended === null) {
      await files.commitDatabase();
      await this.#truncateLog();
    }
  }

  #truncateLog(): Promise<number> {
    const others = othersNeeds(this.#files, this.#active, this.#follower, this.upkeep.archiving.neededLsn);
    return this.#files.truncateLog([...others, ...this.#lag.logNeeds], this.upkeep.room.facts.freeBytes);
  }
}
