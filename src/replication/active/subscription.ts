/**
 * The active copy's end of a replication channel, for one follower. It responds to the hello with the last common point
 * and streams the log from there: from the files while the follower is behind, and from memory once it has caught up.
 * It never sends more than one window ahead of what the follower has applied.
 */

import { Signal } from '../../base/async/signal.ts';
import { Throttle } from '../../base/async/throttle.ts';
import { epochOf } from '../../base/lsn.ts';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import { type Channel, frameLength } from '../../base/wire/network.ts';
import type { LogItem, TransactionLog } from '../../log/transaction-log.ts';
import type { Receipt } from '../archive/receipts.ts';
import { lastCommonLsn } from '../common-point.ts';
import type { CopyOptions } from '../copy-options.ts';
import { replicationLimits } from '../limits.ts';
import {
  decodeTargetFrame,
  encodeRecordsHead,
  encodeSourceFrame,
  type ReplicationHello,
  type SourceProgress,
} from '../protocol.ts';
import type { RecentItems } from './recent-items.ts';

export interface LossyEpoch {
  readonly epoch: number;
  /** An administrator went back to an earlier point, so mail in later records must not be returned automatically. */
  readonly isSetBack?: boolean;
}

export interface SubscriptionOptions extends Pick<CopyOptions, 'clock' | 'logger'> {
  readonly channel: Channel;
  /** The name of the follower. */
  readonly copy: string;
  readonly hello: ReplicationHello;
  readonly epoch: number;
  readonly log: TransactionLog;
  readonly recent: RecentItems;
  readonly progress: (host: string) => SourceProgress;
  /** The last failover that may have lost records. */
  readonly lossy: LossyEpoch | null;
  readonly onAcknowledged: (subscription: Subscription) => void;
  readonly onReceipt?: (receipt: Receipt) => void;
  readonly onHigherEpoch: (epoch: number) => void;
  readonly onClosed: (subscription: Subscription, reason: string) => void;
}

/** While the active copy cannot read its own log files, only a seed can bring the follower up to date. */
const LOG_UNREADABLE = new Set(['LogDamaged', 'DiskFailed', 'FileMissing']);

export class Subscription {
  readonly host: string;
  readonly #options: SubscriptionOptions;
  readonly #more = new Signal();
  #sentLsn = 0;
  #sentGeneration = 0;
  #sentBytes = 0;
  /** For each unapplied batch: its last LSN, and the total bytes sent up to its end. */
  readonly #inFlight: { lsn: number; position: number }[] = [];
  #appliedPosition = 0;
  #sentProgress: SourceProgress | undefined;
  readonly #progressThrottle: Throttle;
  #closed = false;
  /** True while the follower is fed from memory, and so lacks only the newest records. */
  caughtUp = false;
  durableLsn = 0;
  appliedLsn = 0;
  generation = 0;

  constructor(options: SubscriptionOptions) {
    this.#options = options;
    this.host = options.copy;
    this.#progressThrottle = new Throttle(options.clock, replicationLimits.progressIntervalMs, () =>
      this.#sendProgress(),
    );
    options.channel.onFrame((frame) => this.#onFrame(frame));
    options.channel.onClose((reason) => this.#onClose(reason));
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** Wakes the send loop after new records, a new commit point or a change of the in-sync set. */
  poke(): void {
    this.#more.raise();
  }

  /** Dropped until the copy follows: the channel's first frame must be `start`. */
  sendReceipt(receipt: Receipt): void {
    const { channel, epoch } = this.#options;
    if (this.#closed || this.#sentProgress === undefined) return;
    channel.send(encodeSourceFrame({ ...receipt, type: 'archived', epoch }));
  }

  close(reason: string): void {
    this.#options.channel.close(reason);
    this.#onClose(reason);
  }

  /** Runs until the channel closes; never rejects. */
  async run(): Promise<void> {
    try {
      if (!(await this.#start())) return;
      while (!this.#closed) {
        await this.#step();
      }
    } catch (error) {
      const fields = { peer: this.host, reason: messageOf(error) };
      if (isProblem(error)) this.#options.logger.warn(fields, 'replication to a copy stopped');
      else this.#options.logger.error(fields, 'replication to a copy failed');
      const isUnreadable =
        isProblem(error) && LOG_UNREADABLE.has(error.code) && this.#options.log.failure === undefined;
      if (isUnreadable) this.#sendSeedNeeded('a log file that it needs cannot be read on the active copy');
      this.close(messageOf(error));
    }
  }

  async #start(): Promise<boolean> {
    const { hello, log, epoch, channel, lossy } = this.#options;
    const isFresh = hello.ends.length === 0;
    const common = isFresh ? hello.seededLsn : lastCommonLsn(log.epochEnds, hello.ends);
    // The follower's disk may have been faster than ours. Its records exist here, but are not durable yet.
    if (common > log.durableLsn && common <= log.endLsn) await log.durable(common);
    const place = common === 0 ? undefined : await log.reader.find(common);
    const reason = this.#whyNotFromLog(common, place !== undefined);
    if (reason !== undefined) {
      this.#sendSeedNeeded(reason);
      return false;
    }
    this.#sentLsn = common;
    this.#sentGeneration = place?.generation ?? log.firstGeneration;
    const isSetBack = lossy?.isSetBack === true && epochOf(common) < lossy.epoch;
    const end = { commonLsn: common, chain: place?.chain ?? 0, isSetBack };
    channel.send(encodeSourceFrame({ type: 'start', epoch, ...end, canCompare: true }));
    if (isFresh) await this.#sendFirstFile();
    return true;
  }

  #sendSeedNeeded(reason: string): void {
    const { channel, epoch } = this.#options;
    const isUndisputed = this.#isUndisputed();
    channel.send(encodeSourceFrame({ type: 'seed-needed', epoch, reason, isUndisputed, canCompare: true }));
  }

  /**
   * Whether the follower may be reseeded automatically: it is empty, or has followed this history since the last lossy
   * failover. An older copy may hold records that are missing here, so an administrator must decide.
   */
  #isUndisputed(): boolean {
    const { hello, log, lossy } = this.#options;
    const lastLsn = Math.max(hello.seededLsn, ...hello.ends.map((end) => end.lastLsn));
    if (lastLsn === 0) return true;
    return hello.logSignature === log.signature?.toString('hex') && epochOf(lastLsn) >= (lossy?.epoch ?? 0);
  }

  /** A copy without a log starts with a whole file, so that its files are byte for byte those of the active copy. */
  async #sendFirstFile(): Promise<void> {
    const items: LogItem[] = [];
    for await (const item of this.#options.log.reader.readFile(this.#sentGeneration)) {
      if (item.type === 'file' && item.generation > this.#sentGeneration) break;
      items.push(item);
    }
    if (!this.#closed) this.#send(items);
  }

  #whyNotFromLog(common: number, isHere: boolean): string | undefined {
    const { hello, log } = this.#options;
    const signature = log.signature?.toString('hex') ?? '';
    if (hello.logSignature !== '' && hello.logSignature !== signature) {
      return 'its log and that of the active copy belong to different log streams';
    }
    if (hello.ends.length > 0 && common === 0) return 'its log has no epoch in common with the active copy';
    if (common === 0 ? log.firstReadableLsn > 0 : !isHere) {
      return 'the active copy no longer has the log files that follow its own';
    }
    return undefined;
  }

  async #step(): Promise<void> {
    const { channel } = this.#options;
    if (this.#freeWindowBytes() <= 0) {
      // The follower applies only what it knows to be committed. Without this report, both sides would wait for ever.
      this.#sendProgress();
      return this.#more.wait();
    }
    if (channel.unsentBytes > replicationLimits.windowBytes) await channel.drained();
    const room = Math.min(replicationLimits.fileBatchBytes, this.#freeWindowBytes());
    const items = this.#options.recent.following(this.#sentLsn, this.#sentGeneration, room);
    if (items !== undefined) {
      this.caughtUp = true;
      this.#send(items);
      this.#sendProgressSoon();
      if (items.length === 0) await this.#more.wait();
      return;
    }
    this.caughtUp = false;
    await this.#sendFromFiles(room);
  }

  async #sendFromFiles(room: number): Promise<void> {
    const { log } = this.#options;
    const items: LogItem[] = [];
    let bytes = 0;
    for await (const item of log.reader.readFrom(this.#sentLsn, this.#sentGeneration)) {
      items.push(item);
      bytes += item.type === 'file' ? item.header.length : item.frame.length;
      if (bytes >= room || this.#closed) break;
    }
    if (this.#closed) return;
    this.#send(items);
    this.#sendProgress();
    if (items.length === 0) await this.#more.wait();
  }

  /** Sends consecutive records as one frame, and each file header as a frame of its own. */
  #send(items: readonly LogItem[]): void {
    let frames: Buffer[] = [];
    const flush = (): void => {
      if (frames.length > 0) this.#sendRecords(frames);
      frames = [];
    };
    for (const item of items) {
      if (item.type === 'record') {
        frames.push(item.frame);
        this.#sentLsn = item.lsn;
        continue;
      }
      flush();
      this.#sentGeneration = item.generation;
      this.#options.channel.send(encodeSourceFrame({ type: 'file', epoch: this.#options.epoch, header: item.header }));
    }
    flush();
  }

  #sendRecords(frames: readonly Buffer[]): void {
    const { channel, epoch } = this.#options;
    const committedLsn = this.#options.progress(this.host).committedLsn;
    this.#sentBytes += frameLength(frames);
    this.#inFlight.push({ lsn: this.#sentLsn, position: this.#sentBytes });
    channel.send([encodeRecordsHead({ epoch, committedLsn }), ...frames]);
  }

  /** A change of in-sync membership is sent at once. Other progress is throttled. */
  #sendProgressSoon(): void {
    const progress = this.#options.progress(this.host);
    if (progress.inSync !== this.#sentProgress?.inSync) this.#sendProgress();
    else if (!isSameProgress(progress, this.#sentProgress)) this.#progressThrottle.trigger();
  }

  #sendProgress(): void {
    const { channel, epoch } = this.#options;
    const progress = this.#options.progress(this.host);
    if (this.#closed || isSameProgress(progress, this.#sentProgress)) return;
    this.#sentProgress = progress;
    channel.send(encodeSourceFrame({ type: 'progress', epoch, progress }));
  }

  #freeWindowBytes(): number {
    return replicationLimits.windowBytes - (this.#sentBytes - this.#appliedPosition);
  }

  #onFrame(bytes: Buffer): void {
    if (this.#closed) return;
    try {
      const frame = decodeTargetFrame(bytes);
      if (frame.type === 'refuse') return this.#options.onHigherEpoch(frame.epoch);
      if (frame.epoch !== this.#options.epoch) return;
      if (frame.type === 'archived') return this.#options.onReceipt?.(frame);
      this.#acknowledge(frame.durableLsn, frame.appliedLsn, frame.generation);
    } catch (error) {
      this.close(messageOf(error));
    }
  }

  #acknowledge(durableLsn: number, appliedLsn: number, generation: number): void {
    if (durableLsn > this.#sentLsn || appliedLsn > this.#sentLsn) {
      throw new Problem('Malformed', 'Cannot accept an acknowledgement: it is for records that were not sent');
    }
    this.durableLsn = Math.max(this.durableLsn, durableLsn);
    this.appliedLsn = Math.max(this.appliedLsn, appliedLsn);
    this.generation = generation;
    for (
      let batch = this.#inFlight[0];
      batch !== undefined && batch.lsn <= this.appliedLsn;
      batch = this.#inFlight[0]
    ) {
      this.#appliedPosition = batch.position;
      this.#inFlight.shift();
    }
    this.#options.onAcknowledged(this);
    this.#more.raise();
  }

  #onClose(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#progressThrottle.stop();
    this.#more.raise();
    this.#options.onClosed(this, reason);
  }
}

function isSameProgress(one: SourceProgress, other: SourceProgress | undefined): boolean {
  return (Object.keys(one) as (keyof SourceProgress)[]).every((name) => one[name] === other?.[name]);
}
