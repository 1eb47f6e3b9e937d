/**
 * A passive copy: it finds the active one, asks for the log from the last common point, writes byte-identical log
 * files, makes them durable, acknowledges, and applies what the active copy says is committed (C8).
 *
 *   channel -> check chain -> log (durable) -> acknowledge
 *                          └> waiting to be applied -> (committed?) -> database
 *
 * Its database therefore never holds a record that could be withdrawn: whoever wins the next epoch, only the log's
 * tail may have to be cut, and the cut part is kept in quarantine.
 */

import { Signal } from '../../base/async/signal.ts';
import { Throttle } from '../../base/async/throttle.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import { type Channel, isSilenceReason, type Network } from '../../base/wire/network.ts';
import { Receipts } from '../archive/receipts.ts';
import type { CopyHosts } from '../copy-hosts.ts';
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
import type { SharedEnd } from './continuation.ts';

/** What a follower may do to the copy that it is part of. */
export interface FollowedCopy {
  hello(): ReplicationHello;
  /** The epoch below which nothing is accepted. */
  epochFloor(): number;
  /** C2: durably, before anything of this epoch is written. */
  storeEpoch(epoch: number): Promise<void>;
  /**
   * Makes the log end exactly at `commonLsn`; the rest goes to quarantine.
   * Problem('Diverged') when the database is beyond.
   */
  continueFrom(end: SharedEnd): Promise<void>;
  startFile(header: Buffer): void;
  /**
   * Checks and queues whole record frames; returns the last LSN. `onApplied`: nobody looks at their bytes any more. It
   * need not be called. Problem('LogMismatch')
   */
  appendFrames(frames: Buffer, onApplied: () => void): number;
  durable(lsn: number): Promise<void>;
  /** Applies what is durable here up to `committedLsn`, in slices; resolves when it has. */
  applyUpTo(committedLsn: number): Promise<void>;
  readonly endLsn: number;
  readonly appliedLsn: number;
  /** It replays late on purpose. */
  readonly isLate: boolean;
  readonly generation: number;
  readonly hasLogFailed: boolean;
  /** It may not lead, because it is new or was damaged, until it holds everything that the active copy has. */
  readonly lacksRecords: boolean;
  markComplete(): Promise<void>;
}

export interface FollowerOptions {
  readonly storageGroup: string;
  /** Any of the others may be the active one. */
  readonly copies: CopyHosts;
  readonly copy: FollowedCopy;
  readonly history: Pick<CopyHistory, 'isDoubtful' | 'examine' | 'continuing' | 'noteProgress' | 'noteCommitted'>;
  readonly network: Network;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Of its disk (disk-space-monitor.ts): it takes no records then. */
  readonly isLowOnSpace: () => boolean;
  /** The log device failed: this copy's process cannot go on. */
  readonly onFatal: (error: unknown) => void;
}

export interface FollowerState {
  /** Name of the active copy's host while connected to it. */
  readonly source: string | null;
  /** The log has been compared and continues; set after the first word on the source's progress. */
  readonly following: boolean;
  readonly progress: SourceProgress | null;
  /** Why this copy cannot follow; it stays until it does. */
  readonly failure: string | null;
  /** Comparing logs, cutting a divergent tail. */
  readonly resynchronizing: boolean;
}

export interface FollowerSeedNeed extends SeedNeed {
  /** Nobody has to decide first whether what this copy has is wanted. */
  readonly isUndisputed: boolean;
}

const IDLE: FollowerState = { source: null, following: false, progress: null, failure: null, resynchronizing: false };

/** Neither the record's doing nor the database's: the process ends, and begins again where the disk lets it. */
const DISK_PROBLEMS = new Set(['DiskFull', 'DiskFailed', 'TooManyFiles']);

/** How often the same failure may repeat before the copy counts as failed (it is still retried). */
const FAILURES_BEFORE_FAILED = 3;
/** What no further attempt mends. */
const PERMANENT_PROBLEMS: ReadonlySet<string> = new Set(['SeedNeeded', 'Diverged', 'UnknownRecordKind']);

const DISK_NEARLY_FULL = 'Cannot follow the active copy: the disk is nearly full. Make room on it.';

export class Follower {
  readonly #options: FollowerOptions;
  #state: FollowerState = IDLE;
  #channel: Channel | undefined;
  /** Of the active copy at the other end of it. */
  #channelEpoch = 0;
  #stopped = false;
  /** The last connection that it followed on ended with a timeout, and not by the peer's close. */
  #isSourceSilent = false;
  #committedLsn = 0;
  #sourceEpoch = 0;
  #failures = 0;
  #applyFailure: string | null = null;
  #seedNeed: FollowerSeedNeed | undefined;
  readonly #applyWanted = new Signal();
  readonly #applyThrottle: Throttle;
  /** Of records that have come since replay last began. */
  #gatheredBytes = 0;
  #applying: Promise<void> | undefined;
  /** The log is being compared, perhaps cut. */
  #beginning: Promise<void> = Promise.resolve();
  readonly receipts = new Receipts((receipt) => {
    if (!this.#state.following || this.#stopped) return;
    this.#channel?.send(encodeTargetFrame({ ...receipt, type: 'archived', epoch: this.#channelEpoch }));
  });

  constructor(options: FollowerOptions) {
    this.#options = options;
    this.#applyThrottle = new Throttle(options.clock, replicationLimits.progressPaceMs, () =>
      this.#applyWanted.raise(),
    );
  }

  get state(): FollowerState {
    return this.#state;
  }

  /** Why this copy does not follow although it could. No failure: with what it has it may lead. */
  get hold(): string | null {
    return this.#options.isLowOnSpace() ? DISK_NEARLY_FULL : null;
  }

  get sourceMayLive(): boolean {
    return this.#state.following || this.#isSourceSilent;
  }

  /** Why the database of this copy takes no further record. */
  get applyFailure(): string | null {
    return this.#applyFailure;
  }

  /** The active copy says that its log does not go on from where this copy stands. */
  get seedNeed(): FollowerSeedNeed | undefined {
    return this.#seedNeed;
  }

  /** The highest LSN that the active copy has said to be committed. */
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

  /** Lets go of the active copy when there is no room for what it sends. */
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
   * The first word on a channel, and no other, says from where the log continues. TLS keeps frames in their order; if
   * ever it did not, records would be appended and acknowledged that a late word on the beginning cuts off again.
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
        if (frame.canCompare) await this.#whileBeginning(this.#examine(host, frame.epoch));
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

  /** Whoever stops this follower waits for the end of it: until then the log may be closed. */
  async #whileBeginning(run: Promise<void>): Promise<void> {
    this.#beginning = run.catch(() => undefined);
    await run;
  }

  async #begin(host: string, { epoch, canCompare, ...end }: Extract<SourceFrame, { type: 'start' }>): Promise<void> {
    const { copy, history } = this.#options;
    await copy.storeEpoch(epoch);
    if (canCompare && (await history.isDoubtful(end))) await this.#examine(host, epoch, end.commonLsn);
    if (this.#stopped) return;
    history.continuing(end.commonLsn, canCompare);
    await copy.continueFrom(end);
  }

  /** Returns if following can go on as the active copy has proposed. */
  async #examine(source: string, epoch: number, proposedLsn?: number): Promise<void> {
    const outcome = await this.#options.history.examine(source, epoch, proposedLsn);
    if (outcome === 'needs-seed') {
      throw this.#needSeed({ source, reason: 'its history has forked from that of this copy', isUndisputed: true });
    }
    if (outcome === 'cut') throw new Problem('LogCut', `Cannot follow ${source} yet: this log had to be cut first.`);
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
    this.#applyThrottle.want();
  }

  /**
   * A copy that lacks records says that it has them all only after it has noted so itself: who is recorded in sync must
   * be able to lead, whatever happens next. Until it knows where the active copy's log ends it says nothing.
   */
  async #mayAcknowledgeIncomplete(lsn: number): Promise<boolean> {
    const { progress } = this.#state;
    if (progress === null) return false;
    if (lsn >= progress.endLsn) await this.#options.copy.markComplete();
    return true;
  }

  /**
   * C2 again, at the last moment: a copy that has promised a higher epoch acknowledges nothing of a lower one. The
   * active copy may be waiting for this very word, with nothing more to send that could be refused; so the channel
   * ends, and the next one says what has become of the promise: it may have been withdrawn meanwhile.
   */
  #acknowledge(channel: Channel, epoch: number, durableLsn: number): void {
    const { copy } = this.#options;
    if (this.#stopped) return;
    if (epoch < copy.epochFloor()) return channel.close('a higher epoch has been promised');
    const { generation } = copy;
    // By what is replayed the source tells how much it may send ahead. What waits for its time is on the disk.
    const appliedLsn = copy.isLate ? durableLsn : copy.appliedLsn;
    channel.send(encodeTargetFrame({ type: 'acknowledge', epoch, durableLsn, appliedLsn, generation }));
  }

  #onCommitted(lsn: number): void {
    this.#options.history.noteCommitted(lsn);
    if (lsn <= this.#committedLsn) return;
    this.#committedLsn = lsn;
    if (this.#gatheredBytes >= replicationLimits.replayAtOnceBytes) this.#applyWanted.raise();
    else this.#applyThrottle.want();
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

  /**
   * Nobody waits for this word: under a promise that may yet be withdrawn it is left unsaid, and the channel goes on.
   */
  #acknowledgeApplied(): void {
    const { copy } = this.#options;
    const channel = this.#channel;
    if (channel === undefined || this.#channelEpoch < copy.epochFloor()) return;
    this.#acknowledge(channel, this.#channelEpoch, copy.appliedLsn);
  }

  /**
   * S23: a record that this database cannot take must not bring the process down again and again. The log goes on, so
   * nothing is less safe; the copy says why it failed, and does not lead.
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
    // A log that has failed stays so, even if what it failed of has a name: only opening it again helps.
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

/** Turns a channel's frames into something to await; its bound is the source's window. */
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

  /** undefined when the channel has closed: what came before and was not taken is dropped, nobody waits for it. */
  async next(): Promise<Buffer | undefined> {
    for (;;) {
      if (this.closeReason !== undefined) return undefined;
      const frame = this.#frames.shift();
      if (frame !== undefined) return frame;
      await this.#arrived.wait();
    }
  }
}
