/**
 * Grows and shrinks the in-sync set on the active copy (C3). It tracks the other copies, lets grow.ts and shrink.ts
 * decide, and sends one change at a time to the register. While the outcome of a change is unknown, commits keep
 * waiting for the copy concerned, and the request is repeated.
 */

import { messageOf } from '../../base/problem.ts';
import type { RequestResult } from '../../cluster/copy-control.ts';
import { decideGrow, type GrowStep } from '../../cluster/decisions/grow.ts';
import { type CopyDelay, decideShrink } from '../../cluster/decisions/shrink.ts';
import { isOnOneMachine } from '../../cluster/register/failover/witness-log.ts';
import type { CopyOptions } from '../copy-options.ts';
import { replicationLimits, shrinkPolicy } from '../limits.ts';
import type { ReplicationHello } from '../protocol.ts';
import type { CommitPoint, ReplicationMode } from './commit-point.ts';
import type { Subscription } from './subscription.ts';
import type { WitnessMembership } from './witness-membership.ts';

export interface InSyncMembershipOptions
  extends Pick<CopyOptions, 'host' | 'storageGroup' | 'copies' | 'requests' | 'clock' | 'logger'> {
  readonly epoch: number;
  readonly mode: ReplicationMode;
  readonly commit: CommitPoint;
  readonly subscriptions: ReadonlyMap<string, Subscription>;
  readonly witness: Pick<WitnessMembership, 'withLog' | 'counts' | 'mayStart' | 'neededLsn'>;
  readonly endLsn: () => number;
  readonly hasEnded: () => boolean;
  readonly onCommitted: () => void;
  /** The register has decided on a change, so the followers need a progress report. */
  readonly onDecided: () => void;
  readonly onLost: (reason: string) => void;
}

const NOT_IN_SYNC = 'the register no longer names this copy as in sync';

export class InSyncMembership {
  readonly #options: InSyncMembershipOptions;
  readonly #commit: CommitPoint;
  /** When each disconnected copy went away. For a copy that never connected, the time counts from the activation. */
  readonly #absentSinceMs = new Map<string, number>();
  /** Copies that have connected since this one became active. */
  readonly #seen = new Set<string>();
  #change: Promise<void> | undefined;
  #retryAtMs = 0;
  /** When to retry each copy that the register refused to add. Every request costs each vote two syncs. */
  readonly #refusedUntilMs = new Map<string, number>();
  /** Copies that the register lists as in sync although they have lost records. They must be removed. */
  readonly #outdated = new Set<string>();
  /** A set that the service reported during our pending change. It takes precedence over that change's result. */
  #reportedMeanwhile: readonly string[] | undefined;

  constructor(options: InSyncMembershipOptions) {
    this.#options = options;
    this.#commit = options.commit;
  }

  /** No copy is about to join or leave the set. */
  get isIdle(): boolean {
    if (this.#outdated.size > 0) return false;
    const { mode, subscriptions } = this.#options;
    if (mode === 'async') return true;
    const isLeaving = (host: string): boolean => !subscriptions.has(host) && this.#isReplaceable(host);
    if (mode === 'sync-strict' && this.#commit.required().some(isLeaving)) return false;
    const isSettled = (host: string): boolean => this.#commit.isInSync(host) && !this.#commit.isUndecided(host);
    const isDone = (host: string): boolean =>
      isSettled(host) || this.#isRefused(host) || this.#options.copies.isStandby(host);
    return [...subscriptions.keys()].every(isDone);
  }

  hasSeen(host: string): boolean {
    return this.#seen.has(host);
  }

  noteSeen(host: string): void {
    this.#seen.add(host);
  }

  connected(host: string, hello: ReplicationHello): void {
    this.#absentSinceMs.delete(host);
    this.#seen.add(host);
    this.#checkForLostRecords(hello, host);
  }

  disconnected(host: string): void {
    this.#absentSinceMs.set(host, this.#options.clock.monotonicMs());
    if (!this.#options.hasEnded() && this.#commit.stopJoining(host)) this.#options.onCommitted();
  }

  copiesChanged(): void {
    const { copies, clock, subscriptions } = this.#options;
    const unknown = copies.others.filter((host) => !this.#absentSinceMs.has(host) && !subscriptions.has(host));
    for (const host of unknown) this.#absentSinceMs.set(host, clock.monotonicMs());
  }

  /** A copy joins in two steps: commits start to wait for it, and once it has every record, the register adds it. */
  considerJoining(subscription: Subscription): void {
    const { host } = subscription;
    const { mode, requests, storageGroup, epoch } = this.#options;
    if (mode === 'async' || this.#isRefused(host) || this.#options.copies.isStandby(host)) return;
    if (this.#growStep(subscription) === 'require') this.#commit.startJoining(host);
    if (this.#growStep(subscription) !== 'record' || !this.#mayChange) return;
    this.#begin(host, [...new Set([...this.#commit.inSync, host])], () =>
      requests.requestGrow(storageGroup, epoch, host),
    );
  }

  /** `oldest` is the commit that has waited longest. */
  considerLeaving(oldest: { readonly lsn: number; readonly sinceMs: number } | undefined, nowMs: number): void {
    for (const host of this.#outdated) if (!this.#commit.isInSync(host)) this.#outdated.delete(host);
    if (!this.#mayChange) return;
    const { mode, copies, subscriptions } = this.#options;
    const awaited = oldest === undefined ? [] : this.#commit.missing(oldest.lsn);
    const hosts = new Set([...copies.others, ...this.#commit.required()]);
    const delays = [...hosts].map((host) => this.#delayOf(host, awaited));
    const facts = { mode, nowMs, waitingSinceMs: oldest?.sinceMs, copies: delays };
    const decision = decideShrink(facts, shrinkPolicy(this.#options.clock));
    if (decision === undefined) return;
    const { kind, host, why } = decision;
    if (kind === 'shrink') this.#shrinkWithout(host, why);
    // Left connected, the copy would start joining at once and delay commits again. Reconnecting needs a working disk.
    if (!this.#outdated.has(host)) subscriptions.get(host)?.close(why);
  }

  /** Applies the set that the register holds, which another host may have changed. */
  recorded(inSync: readonly string[]): void {
    this.#reportedMeanwhile = inSync;
    if (this.#change !== undefined) return;
    if (!inSync.includes(this.#options.host)) return this.#options.onLost(NOT_IN_SYNC);
    const evicted = this.#evictedPartner(inSync);
    if (evicted !== undefined) {
      this.#shrinkWithout(evicted, 'it was evicted', inSync);
      this.#reportedMeanwhile = inSync;
    } else if (this.#commit.inSyncRecorded(inSync)) this.#options.onCommitted();
  }

  /**
   * J3: an eviction has left all in-sync copies on one machine, and wants a witness log. Commits keep waiting for the
   * evicted copy until that log counts, as in a shrink that this copy has asked for.
   */
  #evictedPartner(inSync: readonly string[]): string | undefined {
    if (this.#options.witness.neededLsn === undefined || !isOnOneMachine(inSync)) return undefined;
    return this.#commit.inSync.find((copy) => !isOnOneMachine([copy, ...inSync]) && !this.#commit.isUndecided(copy));
  }

  /**
   * An in-sync copy that no longer has what it acknowledged (its disk was replaced or reverted) must not be activated
   * (C10). It leaves the set at once, without waiting for a commit to miss it, and rejoins when it has caught up.
   */
  #checkForLostRecords(hello: ReplicationHello, host: string): void {
    const endLsn = Math.max(hello.seededLsn, ...hello.ends.map(({ lastLsn }) => lastLsn));
    if (endLsn >= this.#commit.durableAt(host)) return;
    this.#commit.forget(host);
    if (this.#commit.isInSync(host)) this.#outdated.add(host);
  }

  #growStep({ host, caughtUp, durableLsn }: Subscription): GrowStep {
    return decideGrow({
      // After a shrink with an unknown outcome, the register may or may not list the copy. A grow request settles that.
      isInSync: this.#commit.isInSync(host) && !this.#commit.isUndecided(host),
      isCaughtUp: caughtUp,
      isJoining: this.#commit.isJoining(host),
      durableLsn,
      endLsn: this.#options.endLsn(),
    });
  }

  #isRefused(host: string): boolean {
    return this.#options.clock.monotonicMs() < (this.#refusedUntilMs.get(host) ?? 0);
  }

  get #mayChange(): boolean {
    return this.#change === undefined && this.#options.clock.monotonicMs() >= this.#retryAtMs;
  }

  /** Commits proceed without the copy only after the register has durably recorded the smaller set. */
  #shrinkWithout(host: string, why: string, inSync = this.#commit.inSync): void {
    const { requests, storageGroup, epoch, logger, witness } = this.#options;
    const smaller = inSync.filter((copy) => copy !== host);
    // Without a majority the request is repeated several times a second, and stays undecided.
    if (!this.#commit.isUndecided(host))
      logger.warn({ peer: host, why }, 'asking the register to take a copy out of the in-sync set');
    const losesMachine = isOnOneMachine(smaller) && !isOnOneMachine([...smaller, host]);
    this.#begin(host, smaller, () =>
      losesMachine
        ? witness.withLog((log) => requests.requestShrink(storageGroup, epoch, smaller, log))
        : requests.requestShrink(storageGroup, epoch, smaller),
    );
  }

  /** Whether sync-strict can commit without this required copy. An unknown outcome must be settled in any case. */
  #isReplaceable(host: string): boolean {
    const { copies, witness } = this.#options;
    const commit = this.#commit;
    if (!commit.required().includes(host)) return false;
    if (witness.counts || copies.seconds.some((other) => other !== host && commit.isInSync(other))) return true;
    return commit.isUndecided(host) || (commit.isInSync(host) && witness.mayStart && copies.elsewhere.includes(host));
  }

  #begin(host: string, inSync: readonly string[], request: () => Promise<RequestResult>): void {
    this.#commit.setUndecided(host);
    this.#reportedMeanwhile = undefined;
    this.#change = this.#decide(host, inSync, request).finally(() => {
      this.#change = undefined;
    });
  }

  async #decide(host: string, inSync: readonly string[], request: () => Promise<RequestResult>): Promise<void> {
    const { clock, logger, hasEnded, onLost, onCommitted, onDecided } = this.#options;
    let response: RequestResult = 'unknown';
    try {
      response = await request();
    } catch (error) {
      logger.warn({ peer: host, reason: messageOf(error) }, 'the in-sync set could not be changed');
    }
    const nowMs = clock.monotonicMs();
    this.#retryAtMs = nowMs + replicationLimits.membershipRetryMs;
    if (response === 'refused') this.#refusedUntilMs.set(host, nowMs + replicationLimits.refusedJoinMs);
    if (hasEnded() || response === 'unknown') return;
    const now = this.#reportedMeanwhile ?? (response === 'changed' ? inSync : this.#commit.inSync);
    if (!now.includes(this.#options.host)) return onLost(NOT_IN_SYNC);
    if (response === 'changed') logger.info({ inSync }, 'the in-sync set has changed');
    if (this.#commit.inSyncRecorded(now)) onCommitted();
    onDecided();
  }

  #delayOf(host: string, awaited: readonly string[]): CopyDelay {
    return {
      host,
      isInSync: this.#commit.isInSync(host),
      isUndecided: this.#commit.isUndecided(host),
      isOutdated: this.#outdated.has(host),
      isAwaited: awaited.includes(host),
      absentSinceMs: this.#absentSinceMs.get(host),
      wasConnected: this.#seen.has(host),
      isReplaceable: this.#options.mode === 'sync-strict' && this.#isReplaceable(host),
    };
  }
}
