/**
 * The two sides of the lease. Neither reads a clock: the caller passes the readings in.
 *
 *   holder   sends a renewal at t, gets it confirmed, may act until t + lease
 *   watcher  sees a change at s >= t, may move at s + grace if nothing changed since
 *
 * The monotonic clock of a frozen machine does not show the pause, but its wall clock jumps when it is corrected. So
 * the holder compares how far both have advanced since the renewal was sent. If they disagree, it treats the lease as
 * expired until the next renewal (C7).
 *
 * When a whole virtual machine is paused, both clocks stop and nothing inside can notice. But a successor first
 * disconnects from the holder, which sees that soon after it resumes. So once a possible successor disconnects, only a
 * renewal sent after that counts. (Consulting another host before every response would close the last gap, but would
 * make reads depend on a second machine.)
 */
import { assert } from '../base/assert.ts';
import type { Clock } from '../base/clock.ts';
import { hostOf } from './copy-name.ts';
import { member, type RegisterDocument } from './register/register-document.ts';

/** Both clocks of one machine at one moment. */
export interface ClockReading {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export function readClock(clock: Pick<Clock, 'monotonicMs' | 'wallMs'>): ClockReading {
  return { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() };
}

export function wallOffsetMs(reading: ClockReading): number {
  return reading.wallMs - reading.monotonicMs;
}

/** By either clock: on a machine that was frozen or reverted only the wall clock jumps. */
export function elapsedMs(from: ClockReading, to: ClockReading): number {
  return Math.max(to.monotonicMs - from.monotonicMs, Math.abs(to.wallMs - from.wallMs));
}

export class LeaseHolder {
  readonly #clockJumpMs: number;
  readonly #leaseMs: number;
  #epoch = 0;
  #untilMs = Number.NEGATIVE_INFINITY;
  #wallOffsetMs = 0;
  #sentMs = Number.NEGATIVE_INFINITY;
  /** Renewals sent before this time do not count: a possible successor disconnected then. */
  #leastSentMs = Number.NEGATIVE_INFINITY;

  constructor(options: { clockJumpMs: number; leaseMs: number }) {
    this.#clockJumpMs = options.clockJumpMs;
    this.#leaseMs = options.leaseMs;
  }

  get epoch(): number {
    return this.#epoch;
  }

  /** The last confirmed end, on the monotonic clock. */
  get untilMs(): number {
    return this.#untilMs;
  }

  /** When the last confirmed renewal was sent, on the monotonic clock. */
  get sentMs(): number {
    return this.#sentMs;
  }

  /** Takes the arguments of CopyControl.leaseHeldUntil. A renewal that arrives after a newer one is ignored. */
  heldUntil(untilMs: number, epoch: number, offsetMs: number, sentMs = untilMs - this.#leaseMs): void {
    assert(Number.isFinite(untilMs), 'A lease ends at some time');
    if (epoch < this.#epoch || (epoch === this.#epoch && sentMs <= this.#sentMs)) return;
    this.#epoch = epoch;
    this.#sentMs = sentMs;
    this.#untilMs = untilMs;
    this.#wallOffsetMs = offsetMs;
  }

  /** Whether the holder may act under `epoch` now. Check after every wait, right before sending any bytes. */
  isHeld(now: ClockReading, epoch: number = this.#epoch): boolean {
    if (epoch !== this.#epoch || now.monotonicMs >= this.#untilMs || this.#sentMs < this.#leastSentMs) return false;
    return Math.abs(wallOffsetMs(now) - this.#wallOffsetMs) <= this.#clockJumpMs;
  }

  /** A possible successor has disconnected, perhaps to take over. */
  doubt(nowMs: number): void {
    this.#leastSentMs = nowMs;
  }

  drop(): void {
    this.#untilMs = Number.NEGATIVE_INFINITY;
    this.#sentMs = Number.NEGATIVE_INFINITY;
  }
}

/**
 * What a watcher compares: the owner and its latest renewal. The in-sync set is included because only a live owner
 * changes it, and an owner that was stopped for longer than the grace may do so before it renews its lease.
 */
export interface LeaseMark {
  readonly active: string | null;
  readonly epoch: number;
  readonly incarnation: number;
  readonly lease: number;
  readonly inSync: string;
}

export function leaseMarkOf(document: RegisterDocument, storageGroup: string): LeaseMark | undefined {
  const group = member(document.storageGroups, storageGroup);
  if (group === undefined) return undefined;
  const node = group.active === null ? undefined : member(document.nodes, hostOf(group.active));
  return {
    active: group.active,
    epoch: group.epoch,
    incarnation: node?.incarnation ?? 0,
    lease: node?.lease ?? 0,
    inSync: group.inSync.join('\n'),
  };
}

export function isSameMark(left: LeaseMark | undefined, right: LeaseMark | undefined): boolean {
  if (left === undefined || right === undefined) return left === right;
  return (
    left.active === right.active &&
    left.epoch === right.epoch &&
    left.incarnation === right.incarnation &&
    left.lease === right.lease &&
    left.inSync === right.inSync
  );
}

/** Watches one storage group's lease. Any change of the mark, forward or back, restarts the count. */
export class LeaseWatcher {
  #mark: LeaseMark | undefined;
  #sinceMs = 0;

  get mark(): LeaseMark | undefined {
    return this.#mark;
  }

  /** `nowMs` is monotonic, and read after the response arrived. */
  observe(mark: LeaseMark, nowMs: number): void {
    if (isSameMark(mark, this.#mark)) return;
    this.#mark = mark;
    this.#sinceMs = nowMs;
  }

  /** How long the last mark has been the same. 0 before anything was seen. */
  stoodStillForMs(nowMs: number): number {
    return this.#mark === undefined ? 0 : Math.max(0, nowMs - this.#sinceMs);
  }
}
