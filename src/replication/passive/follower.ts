/**
 * The replication loop of a passive copy. It finds the active copy, requests the log from the last common point, writes
 * byte-identical log files, acknowledges them once durable, and applies what the active copy reports as committed (C8).
 *
 *   channel -> check chain -> log (durable) -> acknowledge
 *                          └> waiting to be applied -> (committed?) -> database
 *
 * The database therefore never holds a record that could be withdrawn. Whichever copy wins the next epoch, at most the
 * tail of the log has to be cut, and that tail is kept in quarantine.
 */

import { Signal } from '../../base/async/signal.ts';
import { Throttle } from '../../base/async/throttle.ts';
import { sleep } from '../../base/clock.ts';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import { type Channel, isSilenceReason } from '../../base/wire/network.ts';
import { Receipts } from '../archive/receipts.ts';
import type { SharedEnd } from '../common-point.ts';
import type { CopyOptions } from '../copy-options.ts';
import type { CopyHistory } from '../history/copy-history.ts';
import { replicationLimits } from '../limits.ts';
import {
  decodeSourceFrame,
  encodeTargetFrame,
  type ReplicationHello,
  type SourceFrame,
  type SourceProgress,
} from '../protocol.ts';
import type { SeedNeed } from '../seeding/auto-reseed.ts';

/** The operations that a follower needs from its own copy. */
export interface FollowedCopy {
  hello(): ReplicationHello;
  /** The epoch below which nothing is accepted. */
  epochFloor(): number;
  /** Makes the epoch durable. It must precede every write of that epoch (C2). */
  storeEpoch(epoch: number): Promise<void>;
  /** Ends the log at `commonLsn` and quarantines the rest. Problem('Diverged') if the database is beyond that point. */
  continueFrom(end: SharedEnd): Promise<void>;
  startFile(header: Buffer): void;
  /**
   * Checks and queues whole record frames, and returns the last LSN. `onApplied` reports that the buffer is no longer
   * needed, but is not always called. Problem('LogMismatch')
   */
  appendFrames(frames: Buffer, onApplied: () => void): number;
  durable(lsn: number): Promise<void>;
  /** Applies what is durable here up to `committedLsn`, in slices; resolves when that is done. */
  applyUpTo(committedLsn: number): Promise<void>;
  readonly endLsn: number;
  readonly appliedLsn: number;
  /** True for a standby copy, which delays its replay. */
  readonly isLate: boolean;
  readonly generation: number;
  readonly hasLogFailed: boolean;
  /** The copy is new or was damaged, and must not be activated until it has caught up with the active copy. */
  readonly lacksRecords: boolean;
  markComplete(): Promise<void>;
}

export interface FollowerOptions
  extends Pick<CopyOptions, 'storageGroup' | 'copies' | 'network' | 'clock' | 'logger' | 'onFatal'> {
  readonly copy: FollowedCopy;
  readonly history: Pick<CopyHistory, 'isDoubtful' | 'examine' | 'continuing' | 'noteProgress' | 'noteCommitted'>;
  /** While the disk is nearly full (disk-space-monitor.ts), the follower accepts no records. */
  readonly isLowOnSpace: () => boolean;
}

export interface FollowerState {
  /** The active copy's host, while connected to it. */
  readonly source: string | null;
  /** The logs were compared and replication runs. Set by the first progress frame. */
  readonly following: boolean;
  readonly progress: SourceProgress | null;
  /** Why this copy cannot follow. It is cleared when following resumes. */
  readonly failure: string | null;
  /** The copy is comparing logs or cutting a divergent tail. */
  readonly resynchronizing: boolean;
}

export interface FollowerSeedNeed extends SeedNeed {
  /** The copy may be reseeded without an administrator deciding whether its records are still wanted. */
  readonly isUndisputed: boolean;
}

const IDLE: FollowerState = { source: null, following: false, progress: null, failure: null, resynchronizing: false };

/** These are caused by the disk, not by the record or the database. The process ends and is restarted. */
const DISK_PROBLEMS = new Set(['DiskFull', 'DiskFailed', 'TooManyFiles']);

/** After this many failures in a row the copy counts as failed. It still retries. */
const FAILURES_BEFORE_FAILED = 3;
const PERMANENT_PROBLEMS: ReadonlySet<string> = new Set(['SeedNeeded', 'Diverged', 'UnknownRecordKind']);

const DISK_NEARLY_FULL = 'Cannot follow the active copy: the disk is nearly full. Make room on it.';

export class Follower {
  readonly #options: FollowerOptions;
  #state: FollowerState = IDLE;
  #channel: Channel | undefined;
  /** The epoch of the active copy at the other end of the channel. */
  #channelEpoch = 0;
  #stopped = false;
  /** The last connection on which it followed ended with a timeout, and was not closed by the peer. */
  #isSourceSilent = false;
  #committedLsn = 0;
  #sourceEpoch = 0;
  #failures = 0;
  #applyFailure: string | null = null;
  #seedNeed: FollowerSeedNeed | undefined;
  readonly #applyWanted = new Signal();
  readonly #applyThrottle: Throttle;
  /** Bytes received since the last replay run started. */
  #gatheredBytes = 0;
  #applying: Promise<void> | undefined;
  /** Pending while the log is being compared or cut. */
  #beginning: Promise<void> = Promise.resolve();
  readonly receipts = new Receipts((receipt) => {
    if (!this.#state.following || this.#stopped) return;
    this.#channel?.send(encodeTargetFrame({ ...receipt, type: 'archived', epoch: this.#channelEpoch }));
  });

  constructor(options: FollowerOptions) {
    this.#options = options;
    this.#applyThrottle = new Throttle(options.clock, replicationLimits.progressIntervalMs, () =>
      this.#applyWanted.raise(),
    );
  }

  get state(): FollowerState {
    return this.#state;
  }

  /** Why following is paused. This is no failure: the copy may still be activated. */
  get hold(): string | null {
    return this.#options.isLowOnSpace() ? DISK_NEARLY_FULL : null;
  }

  get sourceMayLive(): boolean {
    return this.#state.following || this.#isSourceSilent;
  }

  /** Why the database accepts no more records. */
  get applyFailure(): string | null {
    return this.#applyFailure;
  }

  /** Set when the active copy's log cannot continue from this copy's position. */
  get seedNeed(): FollowerSeedNeed | undefined {
    return this.#seedNeed;
  }

  /** The highest LSN that the active copy has reported as committed. */
  get committedLsn(): number {
    return this.#committedLsn;
  }

  /** The epoch of the active copy that last reported its progress. */
  get sourceEpoch(): number {
    return this.#sourceEpoch;
  }

  start(): void {
    this.#applying = this.#applyLoop();
    void this.#connectLoop();
  }

  /** Called every second. It disconnects if the disk is nearly full, and triggers the replay of a standby copy. */
  poll(): void {
    if (this.#options.isLowOnSpace()) this.#channel?.close(DISK_NEARLY_FULL);
    if (this.#options.copy.isLate) this.#applyWanted.raise();
  }

  /** After it resolves nothing more is acknowledged, appended, applied or cut off. */
  async stop(reason: string): Promise<void> {
    this.#stopped = true;
    this.#channel?.close(reason);
    this.#applyThrottle.stop();
    this.#applyWanted.raise();
    await this.#applying;
    await this.#beginning;
  }

  async #connectLoop(): Promise<void> {
    const { copies, clock } = this.#options;
    const { reconnectMinMs, reconnectMaxMs, quickReconnects } = replicationLimits;
    let [delayMs, failedRounds] = [reconnectMinMs, 0];
    for (let round = 0; !this.#stopped; round++) {
      const candidates = copies.others;
      const host = candidates[round % candidates.length];
      const progressBefore = this.#state.progress;
      if (host !== undefined && !this.#options.isLowOnSpace()) await this.#follow(host);
      failedRounds = this.#state.progress === progressBefore ? failedRounds + 1 : 0;
      delayMs = failedRounds <= quickReconnects ? reconnectMinMs : Math.min(delayMs * 2, reconnectMaxMs);
      this.#state = { ...this.#state, source: null, following: false, resynchronizing: false };
      if (!this.#stopped) await sleep(clock, delayMs);
    }
  }

  async #follow(host: string): Promise<void> {
    const { network, storageGroup, copy, logger } = this.#options;
    let channel: Channel;
    try {
      channel = await network.connect(`${host}/copy/${storageGroup}`, replicationLimits.connectTimeoutMs);
    } catch (error) {
      if (!isProblem(error)) logger.warn({ peer: host, reason: messageOf(error) }, 'the other copy cannot be reached');
      return;
    }
    const frames = new FrameQueue(channel);
    if (this.#stopped) return channel.close('no longer following');
    this.#channel = channel;
    try {
      channel.send(Buffer.from(JSON.stringify(copy.hello())));
      await this.#receive(channel, frames, host);
    } catch (error) {
      this.#onFailure(host, error);
    } finally {
      if (this.#state.following) this.#isSourceSilent = isSilenceReason(frames.closeReason ?? '');
      channel.close('no longer following');
      this.#channel = undefined;
    }
  }

  /**
   * The `start` frame must be the first on a channel, and only the first. TLS keeps the order, but if it ever did not,
   * a late `start` would cut off records that were already acknowledged.
   */
  async #receive(channel: Channel, frames: FrameQueue, host: string): Promise<void> {
    let isFirst = true;
    for (let bytes = await frames.next(); bytes !== undefined && !this.#stopped; bytes = await frames.next()) {
      const frame = decodeSourceFrame(bytes);
      if (frame.epoch < this.#options.copy.epochFloor()) {
        channel.send(encodeTargetFrame({ type: 'refuse', epoch: this.#options.copy.epochFloor() }));
        return;
      }
      if (frame.type !== 'seed-needed' && isFirst !== (frame.type === 'start')) {
        throw new Problem('Malformed', `Cannot follow ${host}: it sent the start frame out of order`);
      }
      isFirst = false;
      await this.#onFrame(channel, host, frame, bytes);
    }
  }

  async #onFrame(channel: Channel, host: string, frame: SourceFrame, bytes: Buffer): Promise<void> {
    const { copy, logger } = this.#options;
    switch (frame.type) {
      case 'start': {
        this.#state = { ...IDLE, source: host, resynchronizing: true, failure: this.#state.failure };
        this.#channelEpoch = frame.epoch;
        await this.#whileBeginning(this.#begin(host, frame));
        if (this.#stopped) return;
        logger.info({ peer: host, epoch: frame.epoch, commonLsn: frame.commonLsn }, 'following the active copy');
        return this.#acknowledgeWhenDurable(channel, frame.epoch, copy.endLsn);
      }
      case 'seed-needed':
        await this.#whileBeginning(this.#examine(host, frame.epoch));
        throw this.#needSeed({ source: host, reason: frame.reason, isUndisputed: frame.isUndisputed });
      case 'archived':
        return this.receipts.add(frame);
      case 'file':
        return copy.startFile(frame.header);
      case 'records': {
        const lsn = copy.appendFrames(frame.frames, () => channel.giveBack?.(bytes));
        this.#gatheredBytes += frame.frames.length;
        this.#onCommitted(frame.committedLsn);
        void this.#acknowledgeWhenDurable(channel, frame.epoch, lsn);
        return;
      }
      case 'progress':
        this.#failures = 0;
        this.#seedNeed = undefined;
        this.#sourceEpoch = frame.epoch;
        this.#state = {
          source: host,
          following: true,
          progress: frame.progress,
          failure: null,
          resynchronizing: false,
        };
        this.#options.history.noteProgress(frame.epoch, frame.progress);
        this.#onCommitted(frame.progress.committedLsn);
        if (copy.lacksRecords) void this.#acknowledgeWhenDurable(channel, frame.epoch, copy.endLsn);
        return;
    }
  }

  /** `stop` waits for `run`, because the log may be closed until it ends. */
  async #whileBeginning(run: Promise<void>): Promise<void> {
    this.#beginning = run.catch(() => undefined);
    await run;
  }

  async #begin(host: string, { epoch, ...end }: Extract<SourceFrame, { type: 'start' }>): Promise<void> {
    const { copy, history } = this.#options;
    await copy.storeEpoch(epoch);
    if (await history.isDoubtful(end)) await this.#examine(host, epoch, end.commonLsn);
    if (this.#stopped) return;
    history.continuing(end.commonLsn);
    await copy.continueFrom(end);
  }

  /** Compares the logs, and throws unless following can continue as the active copy has proposed. */
  async #examine(source: string, epoch: number, proposedLsn?: number): Promise<void> {
    const outcome = await this.#options.history.examine(source, epoch, proposedLsn);
    if (outcome === 'needs-seed') {
      throw this.#needSeed({ source, reason: 'its history has forked from that of this copy', isUndisputed: true });
    }
    if (outcome === 'cut')
      throw new Problem(
        'LogCut',
        `Cannot follow ${source} yet: divergent records had to be removed from this log first.`,
      );
  }

  #needSeed(need: FollowerSeedNeed): Problem {
    this.#seedNeed = need;
    const message = `Cannot follow ${need.source}: ${need.reason}. Seed this copy with Update-StorageGroupCopy.`;
    return new Problem('SeedNeeded', message);
  }

  async #acknowledgeWhenDurable(channel: Channel, epoch: number, lsn: number): Promise<void> {
    const { copy, onFatal } = this.#options;
    try {
      if (copy.generation > 0) await copy.durable(lsn);
      if (copy.lacksRecords && !(await this.#mayAcknowledgeIncomplete(lsn))) return;
    } catch (error) {
      return onFatal(error);
    }
    this.#acknowledge(channel, epoch, lsn);
    this.#applyThrottle.trigger();
  }

  /**
   * An incomplete copy removes its marker file before it acknowledges the end of the log, because a copy that is
   * recorded as in sync must be able to take over. It acknowledges nothing until it knows where that end is.
   */
  async #mayAcknowledgeIncomplete(lsn: number): Promise<boolean> {
    const { progress } = this.#state;
    if (progress === null) return false;
    if (lsn >= progress.endLsn) await this.#options.copy.markComplete();
    return true;
  }

  /**
   * Checks C2 again at the last moment: a copy that has promised a higher epoch acknowledges nothing of a lower one.
   * The active copy may be waiting for this acknowledgement and send nothing more that could be refused. So the channel
   * is closed, and the next hello shows whether the promise still holds.
   */
  #acknowledge(channel: Channel, epoch: number, durableLsn: number): void {
    const { copy } = this.#options;
    if (this.#stopped) return;
    if (epoch < copy.epochFloor()) return channel.close('a higher epoch has been promised');
    const { generation } = copy;
    // The source moves its send window by `appliedLsn`. A standby keeps its backlog on disk, so it reports that LSN.
    const appliedLsn = copy.isLate ? durableLsn : copy.appliedLsn;
    channel.send(encodeTargetFrame({ type: 'acknowledge', epoch, durableLsn, appliedLsn, generation }));
  }

  #onCommitted(lsn: number): void {
    this.#options.history.noteCommitted(lsn);
    if (lsn <= this.#committedLsn) return;
    this.#committedLsn = lsn;
    if (this.#gatheredBytes >= replicationLimits.replayAtOnceBytes) this.#applyWanted.raise();
    else this.#applyThrottle.trigger();
  }

  async #applyLoop(): Promise<void> {
    const { copy } = this.#options;
    while (!this.#stopped) {
      await this.#applyWanted.wait();
      if (this.#stopped) return;
      this.#gatheredBytes = 0;
      const before = copy.appliedLsn;
      try {
        await copy.applyUpTo(this.#committedLsn);
      } catch (error) {
        return this.#onApplyFailure(error);
      }
      if (copy.appliedLsn !== before && this.#state.source !== null) this.#acknowledgeApplied();
    }
  }

  /** No commit waits for this report. Under a promise, which may yet be withdrawn, it is skipped without closing. */
  #acknowledgeApplied(): void {
    const { copy } = this.#options;
    const channel = this.#channel;
    if (channel === undefined || this.#channelEpoch < copy.epochFloor()) return;
    this.#acknowledge(channel, this.#channelEpoch, copy.appliedLsn);
  }

  /**
   * A record that the database cannot apply must not crash the process again and again (S23). Log shipping continues,
   * so no safety is lost. The copy reports the failure and cannot be activated.
   */
  #onApplyFailure(error: unknown): void {
    if (!isProblem(error)) return this.#options.onFatal(error);
    if (isProblem(error.cause) && DISK_PROBLEMS.has(error.cause.code)) return this.#options.onFatal(error.cause);
    this.#options.logger.error({ code: error.code, reason: error.message }, 'a record cannot be applied to this copy');
    this.#applyFailure = `${error.message} Seed this copy with Update-StorageGroupCopy.`;
  }

  #onFailure(host: string, error: unknown): void {
    const { copy, logger, onFatal } = this.#options;
    if (this.#stopped) return;
    // A failed log stays failed until it is reopened, even if the error is an ordinary Problem.
    if (!isProblem(error) || copy.hasLogFailed) return onFatal(error);
    this.#failures += 1;
    if (error.code !== 'SeedNeeded') this.#seedNeed = undefined;
    logger.warn(
      { peer: host, code: error.code, reason: error.message, times: this.#failures },
      'cannot follow the active copy',
    );
    const lasting = PERMANENT_PROBLEMS.has(error.code) || this.#failures >= FAILURES_BEFORE_FAILED;
    if (lasting) this.#state = { ...this.#state, failure: error.message };
  }
}

/** Makes the frames of a channel awaitable. The source's send window bounds the queue. */
class FrameQueue {
  readonly #frames: Buffer[] = [];
  closeReason: string | undefined;
  readonly #arrived = new Signal();

  constructor(channel: Channel) {
    channel.onFrame((frame) => {
      this.#frames.push(frame);
      this.#arrived.raise();
    });
    channel.onClose((reason) => {
      this.closeReason = reason;
      this.#arrived.raise();
    });
  }

  /** Returns undefined once the channel has closed. Frames still queued are dropped: they were never acknowledged. */
  async next(): Promise<Buffer | undefined> {
    for (;;) {
      if (this.closeReason !== undefined) return undefined;
      const frame = this.#frames.shift();
      if (frame !== undefined) return frame;
      await this.#arrived.wait();
    }
  }
}
