/**
 * Holds back responses until their record is committed and the lease is held. The lease is checked last, at the moment
 * of responding (C1). An expired lease may still be renewed in the same epoch, which proves that no other copy served.
 */
import { scaledMs } from '../../base/async/timeout-scale.ts';
import type { Clock } from '../../base/clock.ts';
import { type LeaseHolder, readClock } from '../../cluster/lease.ts';
import { replicationLimits } from '../limits.ts';
import { notActive } from './journal-problems.ts';

interface CommitWaiter {
  readonly lsn: number;
  readonly sinceMs: number;
  readonly done: PromiseWithResolvers<void>;
}

export interface CommitWaitersOptions {
  readonly epoch: number;
  readonly lease: LeaseHolder;
  readonly clock: Clock;
}

export class CommitWaiters {
  readonly #options: CommitWaitersOptions;
  /** In the order of their LSNs. */
  #forCommit: CommitWaiter[] = [];
  #forLease: CommitWaiter[] = [];

  constructor(options: CommitWaitersOptions) {
    this.#options = options;
  }

  get oldest(): { readonly lsn: number; readonly sinceMs: number } | undefined {
    return this.#forCommit[0];
  }

  get count(): number {
    return this.#forCommit.length + this.#forLease.length;
  }

  add(lsn: number, committedLsn: number): Promise<void> {
    const waiter = { lsn, sinceMs: this.#options.clock.monotonicMs(), done: Promise.withResolvers<void>() };
    if (lsn <= committedLsn) this.#resolveIfLeased(waiter);
    else this.#forCommit.push(waiter);
    return waiter.done.promise;
  }

  committedTo(committedLsn: number): void {
    let count = 0;
    for (const waiter of this.#forCommit) {
      if (waiter.lsn > committedLsn) break;
      this.#resolveIfLeased(waiter);
      count += 1;
    }
    if (count > 0) this.#forCommit.splice(0, count);
  }

  leaseRenewed(): void {
    const waiters = this.#forLease;
    this.#forLease = [];
    for (const waiter of waiters) this.#resolveIfLeased(waiter);
  }

  /** Rejects the responses that have waited too long for the lease. */
  giveUpOld(nowMs: number): void {
    const kept: CommitWaiter[] = [];
    for (const waiter of this.#forLease) {
      if (nowMs - waiter.sinceMs < scaledMs(this.#options.clock, replicationLimits.leaseWaitMs)) kept.push(waiter);
      else waiter.done.reject(notActive('the lease is not held'));
    }
    this.#forLease = kept;
  }

  /** Rejects all waiting responses. Their records may or may not survive. */
  end(reason: string): void {
    const waiters = [...this.#forCommit, ...this.#forLease];
    this.#forCommit = [];
    this.#forLease = [];
    for (const waiter of waiters) waiter.done.reject(notActive(reason));
  }

  #resolveIfLeased(waiter: CommitWaiter): void {
    const { lease, clock, epoch } = this.#options;
    if (lease.isHeld(readClock(clock), epoch)) waiter.done.resolve();
    else this.#forLease.push(waiter);
  }
}
