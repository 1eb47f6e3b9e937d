/**
 * The life cycle of one copy of a storage group. It opens its files, follows the active copy, becomes active when the
 * cluster service grants it, and steps down again. cluster/ makes the decisions; this class runs them one at a time.
 *
 *   opening -> passive <-> active
 *      └────────┴──> failed   (says why; repaired by following, or by a seed)
 */

import { BackgroundRunner } from '../base/async/background-runner.ts';
import { Mutex } from '../base/async/mutex.ts';
import { towardsNextTick } from '../base/async/ticks.ts';
import type { Cancel } from '../base/clock.ts';
import { messageOf, Problem } from '../base/problem.ts';
import type { ProbeResult } from '../base/watchdog.ts';
import type { Channel } from '../base/wire/network.ts';
import type {
  ActivationGrant,
  Comparison,
  ComparisonRequest,
  CopyControl,
  CopyView,
  WitnessLogRequest,
  WitnessTerms,
} from '../cluster/copy-control.ts';
import type { ArchiveFetch } from '../cluster/register/archive-record.ts';
import type { CountingLog } from '../cluster/register/failover/witness-log.ts';
import type { KnownCopies } from '../cluster/register/register-document.ts';
import { ActiveRole } from './active/active-role.ts';
import { fetchNewerLog, type NewerLogOrder } from './archive/reading/fetch-newer-log.ts';
import { roleOf } from './archive-role.ts';
import { CopyFiles } from './copy-files.ts';
import { CopyHousekeeping } from './copy-housekeeping.ts';
import type { CopyOptions, CopySettings } from './copy-options.ts';
import { CopyParts } from './copy-parts.ts';
import { viewOf } from './copy-view.ts';
import { enterEpoch } from './epoch-start.ts';
import { checkReads } from './format-gate.ts';
import { obstacleOf, seedNeedOf } from './health/copy-condition.ts';
import { explainLogFiles, type LogFileNeed } from './health/explain-truncation.ts';
import { othersNeeds } from './health/peer-log-needs.ts';
import { SelfRepair } from './health/self-repair.ts';
import { completeLog } from './history/complete-log.ts';
import { CopyHistory } from './history/copy-history.ts';
import { replicationLimits } from './limits.ts';
import { type LogMarks, logMarksOf } from './maintenance/log-marks.ts';
import { followedCopy, helloOf } from './passive/followed-copy.ts';
import { Follower } from './passive/follower.ts';
import { Quarantine } from './passive/quarantine.ts';
import { ReplayLag } from './passive/replay-lag.ts';
import type { ReplicationHello } from './protocol.ts';
import { CopySeeding, type SeedRequest } from './seeding/copy-seeding.ts';
import { prepareLog } from './witness/takeover.ts';

export class Copy implements CopyControl {
  readonly #options: CopyOptions;
  readonly background: BackgroundRunner;
  readonly upkeep: CopyHousekeeping;
  readonly parts: CopyParts;
  readonly history: CopyHistory;
  readonly quarantine: Quarantine;
  readonly #files: CopyFiles;
  readonly #seeding: CopySeeding;
  readonly #selfRepair: SelfRepair;
  readonly #role: ActiveRole;
  readonly #lag: ReplayLag;
  #settings: CopySettings;
  #state: CopyView['state'] = 'starting';
  #follower: Follower | undefined;
  #suspended: string | null = null;
  #isSeeding = false;
  #isClosing = false;
  /** Serialises activating, stepping down, suspending, reseeding and committing the database. */
  readonly #steps = new Mutex();
  #cancelTimer: Cancel | undefined;

  constructor(options: CopyOptions) {
    this.#options = options;
    const { circularLogging, seedsItself = true, standby } = options;
    this.#settings = { circularLogging, seedsItself, ...(standby === undefined ? {} : { standby }) };
    this.#files = new CopyFiles({
      ...options,
      committedLsn: () => this.#active?.committedLsn ?? 0,
      onDatabaseUnreadable: (what) => this.databaseDamaged(what, false),
      onLogFailed: (failure) => this.#role.logFailed(failure),
      onReopenFailed: (error) => this.#recoverClosedLog(error),
      onPutAside: () => this.quarantine.wake(),
    });
    this.background = new BackgroundRunner({
      ...options,
      appliedLsn: () => this.#files.appliedLsn,
      settled: async () => this.#role.serving?.store.settled(),
    });
    this.history = new CopyHistory({ ...options, files: this.#files, active: () => this.#active });
    this.upkeep = new CopyHousekeeping({
      ...options,
      files: this.#files,
      active: () => this.#active,
      role: () => roleOf({ ...options, files: this.#files, active: this.#active, follower: this.#follower }),
      obstacle: () => obstacleOf({ ...this.#selfRepair.condition, failure: this.#failure, isSeeding: this.#isSeeding }),
      mounted: () => this.#role.serving?.store,
      seed: () => this.#seeding.report,
      quarantine: () => this.quarantine,
      servedMs: () => this.#role.servedMs,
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
        if (this.#active === undefined)
          throw new Problem('NotActive', 'Cannot provide a seed: this copy is not active');
        return this.#active.holdLog(host, lsn);
      },
    });
    this.#selfRepair = new SelfRepair(options, {
      files: this.#files,
      seeding: this.#seeding,
      status: () => ({
        state: this.#state,
        isSuspended: this.isSuspended,
        follower: this.#follower,
        seedsItself: this.#settings.seedsItself,
      }),
      replaceFiles: (work, isNew) => this.#replaceFiles(work, isNew),
      isLowOnSpace: () => this.upkeep.room.isShort,
    });
    this.#role = new ActiveRole(options, {
      files: this.#files,
      background: this.background,
      history: this.history,
      upkeep: this.upkeep,
      stepDown: (epoch, reason) => this.stepDown(epoch, reason),
      truncateLog: () => this.#truncateLog(),
    });
    this.#lag = new ReplayLag({ ...options, files: this.#files, lag: () => this.#settings.standby });
  }

  get #active(): ActiveRole['active'] {
    return this.#role.active;
  }

  get #failure(): string | null {
    return this.#selfRepair.openProblem?.message ?? null;
  }

  /** If the files cannot be opened, this does not throw: the copy becomes `failed`, and its view gives the reason. */
  async open(options: { suspended: string | null }): Promise<void> {
    await this.#steps.run(async () => {
      this.#suspended = options.suspended;
      await this.#openFiles();
      await this.history.load();
      this.#startFollowing();
    });
    this.#planTimer();
  }

  async #openFiles(): Promise<void> {
    try {
      await this.#files.open();
      await this.upkeep.room.look();
      this.#state = 'passive';
      this.#selfRepair.openProblem = undefined;
    } catch (error) {
      this.#selfRepair.openFailed(error);
      this.#state = 'failed';
    }
  }

  /**
   * After a cut, other files are the newest, so reopening the log can find damage that the start has not read. The copy
   * fails at once, because a passive one must have an open log, and then opens its files as a start does.
   */
  #recoverClosedLog(error: unknown): void {
    this.#selfRepair.openFailed(error);
    this.#state = 'failed';
    const stopped = this.#stopFollowing('its log cannot be opened');
    const reopen = async (): Promise<void> => {
      await stopped;
      if (this.#state !== 'failed') return;
      await this.#files.close();
      await this.#openFiles();
      this.quarantine.wake();
      this.#startFollowing();
    };
    this.#steps.run(reopen).catch(this.#options.onFatal);
  }

  async close(reason: string): Promise<void> {
    this.#isClosing = true;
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
      witness: this.#active?.witness,
      jobFailures: this.background.failures,
      isSuspended: this.isSuspended,
      isSeeding: this.#isSeeding,
      isDatabaseDamaged: this.#selfRepair.databaseDamage !== undefined,
      autoReseed: seedNeedOf(this.#selfRepair.condition) && this.#selfRepair.autoReseed,
    });
  }

  /** Checks the disk for the watchdog. A suspended passive copy does no I/O. */
  async probe(recentMs = 0): Promise<ProbeResult> {
    return !this.isSuspended || this.#active !== undefined ? await this.upkeep.probe(recentMs) : undefined;
  }

  logMarks(): LogMarks {
    return logMarksOf(this.#files, this.#follower?.state.progress?.generation ?? 0);
  }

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

  /** A fenced follower makes any active copy step down. So it restarts only once the failover has had time to end. */
  prepareWitnessLog(request: WitnessLogRequest): Promise<CountingLog | null> {
    return this.#steps.run(async () => {
      if (this.#state !== 'passive')
        throw new Problem('NotPassive', `Cannot use the witness log: this copy is ${this.#state}`);
      await this.#stopFollowing('this copy prepares its witness log');
      const parts = { ...this.#options, files: this.#files, history: this.history };
      return prepareLog(request, parts).finally(() => this.#options.clock.after(request.timeoutMs, this.#followAgain));
    });
  }

  readonly #followAgain = (): void => void this.#steps.run(() => this.#startFollowing()).catch(this.#options.onFatal);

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
    this.#role.early.closeAll();
    this.#followAgain();
    return this.#files.epochs.withdraw(epoch);
  }

  activate(grant: ActivationGrant): Promise<void> {
    return this.#steps.run(() => this.#activate(grant));
  }

  get leasedUntilMs(): number {
    return this.#role.lease.untilMs;
  }

  leaseHeldUntil(untilMs: number, epoch: number, wallOffsetMs: number, sentMs?: number): void {
    this.#role.lease.heldUntil(untilMs, epoch, wallOffsetMs, sentMs);
    this.#active?.leaseRenewed();
  }

  inSyncChanged(epoch: number, inSync: readonly string[]): void {
    if (this.#active?.epoch === epoch) this.#active.inSyncChanged(inSync);
  }

  witnessChanged(epoch: number, terms: WitnessTerms | null): void {
    this.#role.witnessChanged(epoch, terms ?? undefined);
  }

  copiesChanged(known: KnownCopies): void {
    this.#options.copies.become(known);
    this.#active?.copiesChanged();
  }

  stepDown(epoch: number, reason: string): Promise<void> {
    this.#role.lease.drop();
    if (this.#active !== undefined && this.#active.epoch <= epoch) this.#active.end(reason);
    return this.#steps.run(async () => {
      if (this.#active !== undefined && this.#active.epoch > epoch) return;
      await this.#endServing(reason);
      // Needed even if the copy never served: an activation that failed half-way has stopped the follower.
      this.#startFollowing();
    });
  }

  drain(target: string, timeoutMs: number): Promise<boolean> {
    return this.#role.drain(target, timeoutMs);
  }

  resume(epoch: number): void {
    this.#role.resume(epoch);
  }

  // ── what an administrator asks ───────────────────────────────────────────────────────────────────────────────────

  get isSuspended(): boolean {
    return this.#suspended !== null;
  }

  configure(settings: CopySettings): void {
    this.#settings = settings;
    this.#files.circularLogging = settings.circularLogging;
  }

  /** A suspended passive copy does no I/O. A null `comment` resumes it. */
  setSuspended(comment: string | null): Promise<void> {
    if (comment !== null) this.#stopAutoReseed();
    return this.#steps.run(async () => {
      const wasSuspended = this.#suspended !== null;
      this.#suspended = comment;
      if (this.#state !== 'passive' || wasSuspended === (comment !== null)) return;
      if (comment === null) return this.#startFollowing();
      await this.#stopFollowing('suspended by an administrator');
    });
  }

  /** Reseeds this copy from the active one. After a Problem it is unchanged, or failed and needs another seed. */
  seed(order: SeedRequest, onProgress: (line: string) => void): Promise<void> {
    this.#stopAutoReseed();
    return this.#replaceFiles(() => this.#seeding.receive(order, onProgress));
  }

  /** Precedes a forced activation. Null if there is nothing to ask the archive for, or the copy cannot be activated. */
  async fetchFromArchive(order: NewerLogOrder, onProgress: (line: string) => void): Promise<ArchiveFetch | null> {
    const options = { ...this.#options, files: this.#files, isStopping: () => this.#isClosing, onProgress };
    if (this.#state !== 'passive' || !this.#files.isComplete || options.archive?.() === undefined) return null;
    if (order.isPreview === true) return await fetchNewerLog(order, options);
    return await this.#steps.run(async () => {
      if (this.#state !== 'passive') return null;
      await this.#stopFollowing('this copy fetches from the archive');
      return fetchNewerLog(order, options).finally(() => this.#startFollowing());
    });
  }

  /** An administrator's command takes priority. The data fetched so far is kept. */
  #stopAutoReseed(): void {
    if (this.#selfRepair.autoReseed.isRunning) this.#seeding.stop();
  }

  #replaceFiles(work: () => Promise<void>, isNew = true): Promise<void> {
    return this.#steps.run(async () => {
      if (this.#state === 'active') throw new Problem('CannotSeed', 'Cannot seed this copy: it is the active one');
      this.#isSeeding = true;
      try {
        await this.#stopFollowing('this copy is reseeded');
        await work();
        this.#selfRepair.databaseDamage = undefined;
        if (isNew) await this.#files.epochs.resetIfDamaged();
      } finally {
        this.#isSeeding = false;
        this.history.reset();
        await this.#openFiles();
        this.quarantine.wake();
        this.#startFollowing();
      }
    });
  }

  /** The scrub proves damage. A single failed read does not (`isProven` is false). */
  databaseDamaged(reason: string, isProven = true): void {
    this.#selfRepair.databaseDamaged(reason, isProven, this.#active);
  }

  accept(channel: Channel, hello: ReplicationHello): void {
    this.#role.accept(channel, hello);
  }

  /** Serves a seed to another copy. The log after the snapshot is kept until that seed has finished. */
  acceptSeed(channel: Channel, copy: string): void {
    if (this.#active === undefined) return channel.close('this copy is not active');
    this.#seeding.serve(channel, copy);
  }

  #startFollowing(): void {
    if (this.#state !== 'passive' || this.#suspended !== null || this.#follower !== undefined) return;
    this.#follower = new Follower({
      ...this.#options,
      copy: followedCopy(
        this.#files,
        () => helloOf(this.#options, this.#files, this.#files.log.epochEnds),
        () => this.#lag.limitLsn,
      ),
      history: this.history,
      isLowOnSpace: () => this.upkeep.room.isShort,
    });
    this.#follower.start();
  }

  async #stopFollowing(reason: string): Promise<void> {
    await this.#follower?.stop(reason);
    this.#follower = undefined;
  }

  #activeHost(): string | undefined {
    const { following, source } = this.#follower?.state ?? {};
    if (this.#role.serving !== undefined) return this.#options.host;
    return following === true ? (source ?? undefined) : undefined;
  }

  async #activate(grant: ActivationGrant): Promise<void> {
    if (grant.epoch < this.#files.epochSeen || this.#state === 'failed' || this.#state === 'stopped')
      throw this.#cannotActivate(grant, 'it has seen a higher epoch');
    checkReads(this.#options.formats, grant.formatLevel);
    await this.#endServing('it is activated again');
    await this.#stopFollowing('this copy becomes active');
    // The grant rests on an earlier view. Since then, a cut may have uncovered damage and shortened the log.
    // A sole copy, as on shared storage, follows no other and so cuts nothing.
    if (grant.copies.length > 1 && !this.#files.isComplete) throw this.#cannotActivate(grant, 'its log is incomplete');
    const begun = await enterEpoch(this.#files, grant, this.#options);
    this.history.activated(grant);
    this.#role.start(grant, begun, () => {
      this.#state = 'active';
    });
  }

  #cannotActivate({ epoch }: ActivationGrant, reason: string): Problem {
    return new Problem('CannotActivate', `Cannot activate this copy under epoch ${epoch}: ${this.#failure ?? reason}.`);
  }

  async #endServing(reason: string): Promise<void> {
    if (!this.#role.end(reason)) return;
    await this.#files.returnToCommitted();
    this.#state = 'passive';
  }

  /**
   * Only an idle copy aligns its timer with the ticks, because the commits of a host's busy copies should not coincide.
   */
  #planTimer(lastEndLsn?: number): void {
    const [{ clock }, { endLsn }] = [this.#options, this.#files];
    const intervalMs = replicationLimits.databaseCommitIntervalMs;
    const round = (): void => {
      this.#steps
        .run(() => this.#commitDatabase())
        .then(() => this.#selfRepair.repair.step())
        .then(() => this.#selfRepair.autoReseed.step())
        .then(() => this.quarantine.step())
        .then(() => this.#planTimer(endLsn), this.#options.onFatal);
    };
    this.#cancelTimer =
      endLsn === lastEndLsn ? towardsNextTick(clock, { intervalMs }, round) : clock.after(intervalMs, round);
  }

  async #commitDatabase(): Promise<void> {
    if (this.#state !== 'active' && this.#state !== 'passive') return;
    await this.upkeep.room.look();
    this.upkeep.archiving.look();
    void this.history.save();
    this.#follower?.poll();
    const { serving, active } = this.#role;
    if (serving !== undefined && active !== undefined) {
      await this.#role.commitDatabase(serving, active);
    } else if (this.#suspended === null) {
      await this.#files.commitDatabase();
      await this.#truncateLog();
    }
  }

  #truncateLog(): Promise<number> {
    const others = othersNeeds(this.#files, this.#active, this.#follower, this.upkeep.archiving.neededLsn);
    return this.#files.truncateLog([...others, ...this.#lag.logNeeds], this.upkeep.room.facts.freeBytes);
  }
}
