/**
 * The active copy's side of replication: the journal that the mounted storage group writes to, and the feed that the
 * other copies follow. A change may be acknowledged to a client only when it is committed (commit-point.ts) and the
 * lease is held at that moment (commit-waiters.ts). in-sync-membership.ts decides which copies a commit waits for,
 * and witness-membership.ts whether it waits for a keeper.
 *
 *   append -> log queue -> disk here ──┐
 *          └> subscriptions -> disks ──┴> commit point -> lease check -> answer
 *             of the other copies
 */

import { isProblem, messageOf } from '../../base/problem.ts';
import type { Channel } from '../../base/wire/network.ts';
import { type LeaseHolder, readClock } from '../../cluster/lease.ts';
import { reads } from '../../cluster/register/format-level.ts';
import type { TransactionLog } from '../../log/transaction-log.ts';
import type { Journal } from '../../store/database/journal.ts';
import type { RecordFormats } from '../../store/record-formats.ts';
import { type Receipt, Receipts } from '../archive/receipts.ts';
import type { CopyOptions } from '../copy-options.ts';
import { checkMayWrite } from '../format-gate.ts';
import { replicationLimits } from '../limits.ts';
import { AdaptivePoller } from '../maintenance/adaptive-poller.ts';
import type { Shortage } from '../maintenance/disk-space-monitor.ts';
import { LogHolds } from '../maintenance/log-holds.ts';
import { type ReplicationHello, type SourceProgress, speakerOf } from '../protocol.ts';
import { CommitPoint, type ReplicationMode } from './commit-point.ts';
import { type CommitTimeFacts, CommitTimes } from './commit-times.ts';
import { CommitWaiters } from './commit-waiters.ts';
import { DatabaseGate } from './database-gate.ts';
import { drain } from './drain.ts';
import { InSyncMembership } from './in-sync-membership.ts';
import { diskNearlyFull, notActive, notRedundant } from './journal-problems.ts';
import { type LogMarks, RecentItems } from './recent-items.ts';
import { type LossyEpoch, Subscription } from './subscription.ts';
import { WitnessMembership, type WitnessMembershipOptions } from './witness-membership.ts';

export interface ActiveCopyOptions
  extends Pick<CopyOptions, 'host' | 'storageGroup' | 'copies' | 'requests' | 'clock' | 'logger'>,
    Pick<CopyOptions, 'network' | 'random' | 'secretsKeys' | 'onFatal'>,
    Pick<WitnessMembershipOptions, 'hintLsn' | 'witness' | 'witnessWriter'> {
  readonly epoch: number;
  readonly mode: ReplicationMode;
  /** The cluster's level at the start of this epoch. */
  readonly formatLevel: number;
  readonly formats: RecordFormats;
  readonly inSync: readonly string[];
  readonly lossy: LossyEpoch | null;
  readonly log: TransactionLog;
  readonly lease: LeaseHolder;
  /** True during a planned move, when no further change is accepted. */
  readonly isDraining: () => boolean;
  readonly shortage: () => Shortage;
  /** Called once when this copy must stop serving, for example because its log failed or another copy is ahead. */
  readonly onLost: (reason: string) => void;
}

/** The LSNs from which other copies need the log; 0 if unknown. */
export interface OthersNeeds {
  readonly copies: readonly { readonly host: string; readonly durableLsn: number; readonly isAbsent: boolean }[];
  /** One for each seed in progress. */
  readonly heldLsns: readonly number[];
  /** Where a new witness log would start. */
  readonly baseLsn?: number | undefined;
}

export class ActiveCopy implements Journal {
  readonly epoch: number;
  readonly #options: ActiveCopyOptions;
  readonly #log: TransactionLog;
  /** The last of the records that the activation has written (epoch-start.ts). */
  readonly #activatedLsn: number;
  readonly #commit: CommitPoint;
  readonly #commitTimes: CommitTimes;
  readonly #recent: RecentItems;
  readonly #subscriptions = new Map<string, Subscription>();
  readonly receipts = new Receipts((receipt) => this.#relay(receipt));
  readonly #waiters: CommitWaiters;
  readonly #membership: InSyncMembership;
  readonly witness: WitnessMembership;
  readonly #holds: LogHolds;
  readonly #databaseGate: DatabaseGate;
  #trackingDurability = false;
  #ended: string | undefined;
  readonly #stopListening: () => void;
  readonly #poller: AdaptivePoller;

  constructor(options: ActiveCopyOptions) {
    this.#options = options;
    this.epoch = options.epoch;
    this.#log = options.log;
    this.#activatedLsn = options.log.endLsn;
    this.#holds = new LogHolds(options.clock);
    // If this copy is alone in the set, all that it and the keeper have is committed. Other copies must confirm it.
    const keptLsn = options.witnessWriter?.end.lastLsn ?? Number.POSITIVE_INFINITY;
    const startLsn = options.inSync.length === 1 ? Math.min(this.#log.durableLsn, keptLsn) : 0;
    this.#commit = new CommitPoint({ ...options, startLsn });
    this.#commitTimes = new CommitTimes(options.clock);
    this.#recent = new RecentItems({
      limitBytes: replicationLimits.recentBytes,
      uncommittedBytes: replicationLimits.windowBytes,
      endLsn: this.#log.endLsn,
    });
    this.#databaseGate = new DatabaseGate({
      ...options,
      commit: this.#commit,
      isConnected: (host) => this.#subscriptions.has(host),
      generation: () => this.#log.generation,
      ended: () => this.#ended,
    });
    this.#waiters = new CommitWaiters(options);
    this.#poller = new AdaptivePoller({ ...options, isIdle: () => this.#isIdle, look: () => this.#watch() });
    this.witness = new WitnessMembership({
      ...options,
      commit: this.#commit,
      recent: (lsn, generation, limitBytes) => this.#recent.following(lsn, generation, limitBytes),
      hasPartner: () => options.copies.elsewhere.some((copy) => this.#commit.isInSync(copy) && this.#isCaughtUp(copy)),
      onCommitted: () => this.#onCommitted(),
      onChanged: () => this.#poller.soon(),
    });
    // The epoch's first records are already durable. Without traffic, nothing else would report that.
    this.#commit.localDurable(this.#log.durableLsn);
    this.#membership = new InSyncMembership({
      ...options,
      witness: this.witness,
      commit: this.#commit,
      subscriptions: this.#subscriptions,
      endLsn: () => this.#log.endLsn,
      hasEnded: () => this.hasEnded,
      onCommitted: () => this.#onCommitted(),
      onDecided: () => this.#pokeAll(),
      onLost: (reason) => this.lose(reason),
    });
    this.copiesChanged();
    this.#stopListening = this.#log.onAppended((item) => {
      this.#recent.push(item, this.#marks);
      if (item.type === 'record') this.#commitTimes.appended(item.lsn);
      this.#trackDurability();
      this.#pokeAll();
      this.witness.poke();
    });
    this.#poller.start();
  }

  get committedLsn(): number {
    return this.#commit.committed;
  }

  get inSync(): readonly string[] {
    return this.#commit.inSync;
  }

  /**
   * The number of committed records of this epoch that no other machine has confirmed, and that the loss of this one
   * would lose. Null if no other machine has a copy. The records of the activation are no changes and do not count.
   */
  get exposedChanges(): number | null {
    const { elsewhere } = this.#options.copies;
    if (elsewhere.length === 0) return null;
    const heldLsns = [this.#commit.countedKeeperLsn, ...elsewhere.map((copy) => this.#commit.durableAt(copy))];
    const held = Math.max(this.#activatedLsn, ...heldLsns);
    return Math.max(0, this.#commit.committed - held);
  }

  get commitTimes(): CommitTimeFacts {
    return this.#commitTimes.facts;
  }

  /** The archive needs these facts to distinguish a fork from a recorded loss and from a successor's records. */
  get standing(): { lossEpoch: number | undefined; confirmedMs: number | undefined; mayBeReplaced: boolean } {
    const { lossy, lease, epoch } = this.#options;
    const confirmedMs = lease.epoch === epoch ? lease.sentMs : undefined;
    return { lossEpoch: lossy?.epoch, confirmedMs, mayBeReplaced: !this.#holdsLease };
  }

  get #holdsLease(): boolean {
    return this.#options.lease.isHeld(readClock(this.#options.clock), this.epoch);
  }

  get hasEnded(): boolean {
    return this.#ended !== undefined;
  }

  caughtUpCopies(): readonly string[] {
    return [...this.#subscriptions.values()].filter((subscription) => subscription.caughtUp).map(({ host }) => host);
  }

  logNeeds(): OthersNeeds {
    const { others } = this.#options.copies;
    return {
      copies: others.map((host) => ({
        host,
        durableLsn: this.#commit.durableAt(host),
        isAbsent: !this.#subscriptions.has(host),
      })),
      heldLsns: this.#holds.lsns,
      baseLsn: this.witness.neededLsn,
    };
  }

  /** Keeps the log from `lsn` on while the copy on `host` is seeded. Call the result when the seed has ended. */
  holdLog(host: string, lsn: number): () => void {
    return this.#holds.add(host, lsn);
  }

  /** Notifies the other copies that they may delete their oldest log files too. */
  logTruncated(): void {
    this.#pokeAll();
  }

  // ── the journal ──────────────────────────────────────────────────────────────────────────────────────────────────

  get formatLevel(): number {
    return this.#options.formatLevel;
  }

  admit(payloadBytes: number, kinds: readonly number[]): void {
    if (this.#ended !== undefined) throw notActive(this.#ended);
    if (this.#options.isDraining()) throw notActive('it is being moved to another host');
    checkMayWrite(kinds, this.#options.formats, this.#options.formatLevel);
    this.#admitToLog(payloadBytes);
    this.#requireSecondPlace();
  }

  admitRepeat(): void {
    this.#requireSecondPlace();
  }

  #requireSecondPlace(): void {
    if (this.#options.mode !== 'sync-strict') return;
    const { seconds } = this.#options.copies;
    const hasSecondPlace =
      seconds.length === 0 || this.witness.mayConfirm || seconds.some((copy) => this.#isCaughtUp(copy));
    if (!hasSecondPlace) throw notRedundant(seconds);
  }

  #isCaughtUp(copy: string): boolean {
    return this.#subscriptions.get(copy)?.caughtUp === true;
  }

  /** A nearly full disk is no reason to refuse mail as long as a copy with free space can take over. */
  #admitToLog(payloadBytes: number): void {
    const shortage = this.#options.shortage();
    if (shortage !== 'none' && !this.#hasSuccessor) throw diskNearlyFull();
    if (shortage === 'lasting') this.#handOver('the disk is nearly full');
    if (this.#ended !== undefined) throw notActive(this.#ended);
    try {
      this.#log.admit(payloadBytes);
    } catch (error) {
      if (isProblem(error, 'DiskFull')) this.#handOver('the disk is full');
      throw error;
    }
  }

  /** A connected copy has free space, because a follower disconnects when it runs low. */
  get #hasSuccessor(): boolean {
    return [...this.#subscriptions.keys()].some((copy) => this.#isSuccessor(copy));
  }

  #isSuccessor(copy: string): boolean {
    return this.#commit.isInSync(copy) && this.#options.copies.mayInherit(copy);
  }

  #handOver(why: string): void {
    const successor = this.caughtUpCopies().find((copy) => this.#isSuccessor(copy));
    if (successor !== undefined) this.lose(`${why}; ${successor} has everything`);
  }

  nextLsn(): number {
    return this.#log.endLsn + 1;
  }

  append(kind: number, payload: Uint8Array): number {
    if (this.#ended !== undefined) throw notActive(this.#ended);
    return this.#log.append(kind, payload).lsn;
  }

  committed(lsn: number): Promise<void> {
    if (this.#ended !== undefined) return Promise.reject(notActive(this.#ended));
    const response = this.#waiters.add(lsn, this.#commit.committed);
    this.#poller.soon();
    return response;
  }

  mayEnterDatabase(lsn: number): Promise<boolean> {
    return this.#databaseGate.mayPass(lsn);
  }

  leaseRenewed(): void {
    this.#waiters.leaseRenewed();
    if (this.#ended === undefined && this.#holdsLease && this.#commit.resume()) this.#onCommitted();
  }

  #trackDurability(): void {
    if (this.#trackingDurability || this.#ended !== undefined) return;
    this.#trackingDurability = true;
    this.#log.durable(this.#log.endLsn).then(
      () => {
        this.#trackingDurability = false;
        if (this.#ended !== undefined) return;
        if (this.#commit.localDurable(this.#log.durableLsn)) this.#onCommitted();
        if (this.#log.endLsn > this.#log.durableLsn) this.#trackDurability();
      },
      (error: unknown) => this.lose(`the log failed: ${messageOf(error)}`),
    );
  }

  get #marks(): LogMarks {
    return { durableLsn: this.#log.durableLsn, committedLsn: this.#commit.committed };
  }

  #onCommitted(): void {
    this.#recent.trim(this.#marks);
    this.#commitTimes.committedTo(this.#commit.committed);
    this.#waiters.committedTo(this.#commit.committed);
    this.#pokeAll();
  }

  // ── the other copies ─────────────────────────────────────────────────────────────────────────────────────────────

  /** Takes over a channel whose hello has been read. */
  subscribe(channel: Channel, hello: ReplicationHello): void {
    const copy = speakerOf(channel.remoteHost, hello);
    if (this.#ended !== undefined || !this.#options.copies.all.includes(copy)) {
      return channel.close('this copy is not active, or the caller is an unknown copy');
    }
    const { formatLevel, logger } = this.#options;
    if (!reads(hello.formats, formatLevel)) {
      if (!this.#membership.hasSeen(copy))
        logger.error({ peer: copy, formatLevel }, 'a copy does not support the format level: update its host');
      this.#membership.noteSeen(copy);
      return channel.close(`the passive copy's version does not read format level ${formatLevel}`);
    }
    if (hello.epoch > this.epoch) {
      channel.close('caller has seen a higher epoch');
      return this.lose(`${copy} has seen epoch ${hello.epoch}`);
    }
    if (hello.ends.some(({ epoch, lastLsn }) => epoch === this.epoch && lastLsn > this.#log.endLsn)) {
      channel.close('this copy lacks records of its own epoch');
      return this.lose(`it was rolled back: ${copy} has records of its epoch that it lacks`);
    }
    this.#subscriptions.get(copy)?.close('the copy connected again');
    // The caller may have taken over, and then lost its epoch with its disk. Only the register can rule that out (C10).
    if (this.#commit.required().includes(copy) && !this.#holdsLease) this.#commit.suspend();
    const subscription = new Subscription({
      channel,
      copy,
      hello,
      epoch: this.epoch,
      log: this.#log,
      recent: this.#recent,
      progress: (host) => this.#progressFor(host),
      lossy: this.#options.lossy,
      onAcknowledged: (follower) => this.#onAcknowledged(follower),
      onReceipt: (receipt) => {
        this.receipts.add(receipt);
        this.#relay(receipt, copy);
      },
      onHigherEpoch: (epoch) => this.lose(`${copy} has seen epoch ${epoch}`),
      onClosed: (follower, reason) => this.#onSubscriptionClosed(follower, reason),
      clock: this.#options.clock,
      logger,
    });
    this.#subscriptions.set(copy, subscription);
    this.#membership.connected(copy, hello);
    this.#poller.soon();
    void subscription.run();
  }

  #relay(receipt: Receipt, from?: string): void {
    for (const [copy, subscription] of this.#subscriptions) if (copy !== from) subscription.sendReceipt(receipt);
  }

  #progressFor(host: string): SourceProgress {
    return {
      committedLsn: this.#commit.committed,
      endLsn: this.#log.endLsn,
      generation: this.#log.generation,
      firstGeneration: this.#log.firstGeneration,
      inSync: this.#commit.isInSync(host),
    };
  }

  #onAcknowledged(subscription: Subscription): void {
    if (this.#ended !== undefined) return;
    this.#holds.following(subscription.host);
    if (this.#commit.remoteDurable(subscription.host, subscription.durableLsn)) this.#onCommitted();
    this.#membership.considerJoining(subscription);
  }

  /** Applies the set that the register holds, which another host may have changed. */
  inSyncChanged(inSync: readonly string[]): void {
    if (this.#ended !== undefined) return;
    this.#membership.recorded(inSync);
  }

  /** A removed copy stays required for commits until the register has dropped it from the in-sync set. */
  copiesChanged(): void {
    const { copies } = this.#options;
    this.#membership.copiesChanged();
    for (const subscription of this.#subscriptions.values()) {
      if (!copies.all.includes(subscription.host)) subscription.close('the copy was removed');
    }
    if (this.#commit.reconsider()) this.#onCommitted();
  }

  #onSubscriptionClosed(subscription: Subscription, reason: string): void {
    const { host } = subscription;
    if (this.#subscriptions.get(host) !== subscription) return;
    this.#subscriptions.delete(host);
    // That copy may be taking over, so check the lease with the register at once.
    if (this.#ended === undefined) this.#options.lease.doubt(this.#options.clock.monotonicMs());
    if (this.#ended === undefined) this.#options.requests.nudge();
    this.#options.logger.warn({ peer: host, reason }, 'a copy is no longer connected');
    this.#membership.disconnected(host);
    this.#poller.soon();
  }

  // ── what is held back ────────────────────────────────────────────────────────────────────────────────────────────

  /** No client waits for a commit or the lease, and no copy or witness log is about to join or leave. */
  get #isIdle(): boolean {
    return this.#waiters.count === 0 && this.#membership.isIdle && this.witness.isIdle;
  }

  #watch(): void {
    const now = this.#options.clock.monotonicMs();
    for (const subscription of this.#subscriptions.values()) this.#membership.considerJoining(subscription);
    this.#waiters.giveUpOld(now);
    this.#membership.considerLeaving(this.#waiters.oldest, now);
    this.witness.consider(this.#waiters.oldest, now);
  }

  /** Resolves true when the whole log is durable on `host`, and false if that copy fails or `timeoutMs` passes. */
  drainedTo(host: string, timeoutMs: number): Promise<boolean> {
    return drain(this.#options.clock, timeoutMs, () => {
      if (this.#ended !== undefined) return undefined;
      const { endLsn } = this.#log;
      // The move publishes the log's end as the hint, so every other possible successor must be able to reach it too.
      const others = this.#commit.required().filter((copy) => copy !== host);
      const keptLsn = this.witness.isRequired ? this.#commit.keeperLsn : endLsn;
      const durableLsn = Math.min(this.#log.durableLsn, keptLsn, ...others.map((copy) => this.#commit.durableAt(copy)));
      // On shared storage the next host reads what this one wrote.
      const targetLsn = host === this.#options.host ? durableLsn : this.#subscriptions.get(host)?.durableLsn;
      return { endLsn, durableLsn, targetLsn, wasConnected: this.#membership.hasSeen(host) };
    });
  }

  #pokeAll(): void {
    for (const subscription of this.#subscriptions.values()) subscription.poke();
  }

  /** Stops serving after a failure that only a new activation can resolve. */
  lose(reason: string): void {
    if (this.#ended !== undefined) return;
    this.end(reason);
    this.#options.onLost(reason);
  }

  /** Stops acknowledging. Waiting commits are rejected, although their records may still survive. */
  end(reason: string): void {
    if (this.#ended !== undefined) return;
    this.#ended = reason;
    this.#stopListening();
    this.#poller.stop();
    this.witness.end();
    for (const subscription of this.#subscriptions.values())
      subscription.close(`this copy is no longer active: ${reason}`);
    this.#waiters.end(reason);
  }
}
