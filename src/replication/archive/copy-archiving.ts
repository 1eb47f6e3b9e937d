/**
 * Runs a copy's archiving in the background. An unreachable store never affects service. It shows in the status, and
 * makes the copy keep log files, up to the limit for an absent copy.
 */

import { pollUntil } from '../../base/async/poll.ts';
import { towardsNextTick } from '../../base/async/ticks.ts';
import type { Cancel } from '../../base/clock.ts';
import { isProblem, messageOf, temporaryProblem } from '../../base/problem.ts';
import { quarantineAbandoned } from './abandoned-log.ts';
import type { Archive } from './archive.ts';
import type { ArchiveFacts, ArchiveSetup, DrillResult } from './archive-facts.ts';
import { ArchiveMaintenance, NOT_SURVEYED } from './archive-maintenance.ts';
import type { ArchivedCopy, CopyRole, Sending } from './archived-copy.ts';
import { branchOf, type Fork } from './branches.ts';
import { archiveLimits } from './limits.ts';
import { LogSender } from './log-sender.ts';
import { streamOf } from './stream.ts';

/** Runs steps one at a time, and remembers why the last one failed. */
class Job {
  failure: string | null = null;
  /** The monotonic time of the first failure in the current series. */
  failingSinceMs = 0;
  readonly #copy: ArchivedCopy;
  #isRunning = false;
  #dueMs = 0;

  constructor(copy: ArchivedCopy) {
    this.#copy = copy;
  }

  forget(): void {
    this.failure = null;
  }

  /** `step` resolves false if it had no work. Never rejects, because not even a bug here may stop the mail. */
  async run(step: () => Promise<boolean>, retryMs: number): Promise<void> {
    const { clock, logger } = this.#copy;
    if (this.#isRunning || clock.monotonicMs() < this.#dueMs) return;
    this.#isRunning = true;
    try {
      if (!(await step()) || this.failure === null) return;
      this.failure = null;
      logger.info({}, 'the archive works again');
    } catch (error) {
      if (isProblem(error, 'NotActive') || isProblem(error, 'CopyNotOpen')) return;
      if (this.failure === null) {
        logger.error({ reason: messageOf(error) }, 'the archive fails; this is tried again');
        this.failingSinceMs = clock.monotonicMs();
      }
      this.failure = messageOf(error);
      this.#dueMs = clock.monotonicMs() + retryMs;
    } finally {
      this.#isRunning = false;
    }
  }
}

/** The state of archiving. It is replaced when the settings or the log stream change. */
interface Run {
  readonly setup: ArchiveSetup;
  readonly signature: string;
  readonly sendingJob: Job;
  /** Absent for a moment, until the name of the stream is known. */
  parts?: { readonly sending: Sending; readonly sender: LogSender };
  /** When the copy became active, on the monotonic clock. Undefined on a passive copy. */
  activeSinceMs?: number | undefined;
  /** The last LSN that the copy committed while active. Kept until it is archived or another active copy is known. */
  servedLsn?: number | undefined;
  active?: ActiveWork | undefined;
}

/** The background work of one activation on one branch. */
interface ActiveWork {
  readonly keeper: ArchiveMaintenance;
  readonly job: Job;
  /** Fetches abandoned branches, concurrently with `job`, so that neither their mail nor the first base has to wait. */
  readonly mergeJob: Job;
  hasMerged: boolean;
}

export class CopyArchiving {
  readonly #copy: ArchivedCopy;
  readonly #setup: () => ArchiveSetup | undefined;
  #run: Run | undefined;
  #cancelTick: Cancel | undefined;

  constructor(copy: ArchivedCopy, setup: () => ArchiveSetup | undefined) {
    this.#copy = copy;
    this.#setup = setup;
  }

  /** Call it periodically. It starts the timer, unless there is no archive. */
  look(): void {
    if (this.#cancelTick === undefined) this.#tick();
  }

  /**
   * Called when this copy stops being active. After a dismount, or without another copy, there is no successor. So this
   * copy still sends the log up to `lsn`, although its database has been rolled back to its last commit.
   */
  servedUpTo(lsn: number): void {
    if (this.#run === undefined) return;
    this.#run.servedLsn = lsn;
    this.#run.parts?.sender.note({ epoch: undefined, turn: 0, committedLsn: lsn, activeLsn: lsn, mayBeReplaced: true });
  }

  /** Call it while the log is still open. It does not wait for a store that is known to be failing. */
  async stop(): Promise<void> {
    this.#cancelTick?.();
    this.#cancelTick = () => undefined;
    const run = this.#run;
    if (run?.servedLsn !== undefined) {
      const { lastSendMs: limitMs, lastSendLookMs: pauseMs, retryMs } = run.setup.limits ?? archiveLimits;
      await pollUntil(this.#copy.clock, { limitMs, pauseMs }, () => {
        this.#drive(run, retryMs);
        return run.servedLsn === undefined || run.sendingJob.failure !== null;
      });
    }
    this.#run = undefined;
  }

  /** The LSN from which the archive needs the log; 0 while that is unknown. Undefined without an archive. */
  get neededLsn(): number | undefined {
    return this.#setup() && (this.#run?.parts?.sender.archivedLsn ?? 0);
  }

  facts(): ArchiveFacts | null {
    if (this.#run === undefined) return null;
    const { setup, parts, sendingJob, active, activeSinceMs } = this.#run;
    const failed = [sendingJob, active?.job, active?.mergeJob].find((job) => job !== undefined && job.failure !== null);
    const nowMs = this.#copy.clock.monotonicMs();
    const secondsSince = (ms = nowMs): number => Math.floor((nowMs - ms) / 1000);
    return {
      history: setup.history,
      archivedLsn: parts?.sender.archivedLsn ?? null,
      behindSeconds: Math.floor((parts?.sender.behindMs ?? 0) / 1000),
      ...(active?.keeper.facts ?? NOT_SURVEYED),
      failure: failed?.failure ?? null,
      failingSeconds: secondsSince(failed?.failingSinceMs),
      activeSeconds: secondsSince(activeSinceMs),
    };
  }

  /** Runs a drill for Test-Archive. Problem('NotActive'), and those of `ArchiveMaintenance.drillNow` */
  async drill(onProgress: (line: string) => void): Promise<DrillResult> {
    const keeper = this.#run?.active?.keeper;
    if (keeper !== undefined) return await keeper.drillNow(onProgress);
    const state = 'this copy is not active, or has not received the archive settings yet';
    throw temporaryProblem('NotActive', `Cannot test the archive of ${this.#copy.storageGroup}: ${state}. Try again.`);
  }

  #tick(): void {
    const { clock, files } = this.#copy;
    const setup = this.#setup();
    const { signature } = files;
    const limits = setup?.limits ?? archiveLimits;
    this.#cancelTick = setup && towardsNextTick(clock, { intervalMs: limits.tickMs }, () => this.#tick());
    if (setup === undefined) this.#run = undefined;
    else if (signature !== '' && (setup !== this.#run?.setup || signature !== this.#run.signature))
      this.#run = { setup, signature, sendingJob: new Job(this.#copy) };
    if (this.#run !== undefined) this.#drive(this.#run, limits.retryMs);
  }

  #drive(run: Run, retryMs: number): void {
    const role = this.#roleIn(run);
    if (run.active?.keeper.epoch !== role?.epoch) run.active = undefined;
    run.activeSinceMs = role?.epoch === undefined ? undefined : (run.activeSinceMs ?? this.#copy.clock.monotonicMs());
    // Clear the last failure. A copy that no longer tries, such as a suspended one, would report it for ever.
    if (role === undefined) return run.sendingJob.forget();
    run.parts?.sender.note(role);
    void run.sendingJob.run(() => this.#send(run), retryMs);
    if (run.parts === undefined || role.epoch === undefined) return;
    const { sending, sender } = run.parts;
    run.active ??= {
      keeper: new ArchiveMaintenance(sending, run.setup, sender, role.epoch),
      job: new Job(this.#copy),
      mergeJob: new Job(this.#copy),
      hasMerged: sending.fork === undefined,
    };
    const { active } = run;
    void active.job.run(() => active.keeper.step(), 0);
    if (!active.hasMerged) void active.mergeJob.run(() => this.#merge(sending, active), sending.limits.mergeRetryMs);
  }

  async #merge(sending: Sending, active: ActiveWork): Promise<boolean> {
    await quarantineAbandoned(sending, active.keeper.epoch);
    active.hasMerged = true;
    return true;
  }

  #roleIn(run: Run): CopyRole | undefined {
    const role = this.#copy.role();
    const isSent = (run.servedLsn ?? 0) <= (run.parts?.sender.archivedLsn ?? 0);
    if (isSent || role?.activeLsn !== undefined) run.servedLsn = undefined;
    if (run.servedLsn === undefined) return role;
    return { epoch: undefined, turn: 0, committedLsn: run.servedLsn, activeLsn: undefined };
  }

  async #send(run: Run): Promise<boolean> {
    run.parts ??= this.#open(run, await streamOf(run.setup.open(), run.signature), undefined);
    return run.parts.sender.step();
  }

  #open(run: Run, root: Archive, fork: Fork | undefined): NonNullable<Run['parts']> {
    const { setup, signature } = run;
    const sending: Sending = {
      ...this.#copy,
      // Work that is under way ends when the settings or the branch change.
      role: () => (this.#run === run && run.parts?.sending === sending ? this.#roleIn(run) : undefined),
      signature,
      root,
      fork,
      stream: branchOf(root, fork?.number ?? 0),
      limits: setup.limits ?? archiveLimits,
    };
    const onFork = (newer: Fork): void => {
      run.parts = this.#open(run, root, newer);
      run.active = undefined;
    };
    const events = { onGap: () => run.active?.keeper.hurry(), onFork };
    return { sending, sender: new LogSender(sending, events, run.parts?.sender) };
  }
}
