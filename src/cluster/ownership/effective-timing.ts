/**
 * The times that this host goes by, as parts of one ClusterTiming that is read whenever it is needed. What is in use is
 * never a longer lease nor a shorter grace than the register has of this host (takeover-times.ts): what is safe at once
 * is done before it is said, the rest after. A change whose outcome is not known is obeyed as if it had happened, until
 * the register answers again. The register's timeouts grow with the grace.
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { member, type RegisterDocument } from '../register/register-document.ts';
import { obeyedBy, obeyTimes, reachableTimes } from '../register/takeover-times.ts';
import { type ClusterTiming, MAX_GRACE_MS, type TakeoverTimes, timeoutScale } from '../timing.ts';
import { documentOf, type NodeSession } from './node-session.ts';

export interface EffectiveTimingOptions {
  readonly host: string;
  readonly session: Pick<NodeSession, 'change' | 'isCurrentIn'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** As long as nobody has changed anything. */
  readonly timing: ClusterTiming;
}

export class EffectiveTiming {
  readonly timing: ClusterTiming;
  readonly #options: EffectiveTimingOptions;
  /** As the register certainly had it. */
  #recorded: TakeoverTimes;
  /** What this host has tried to say. */
  #attempted: TakeoverTimes | undefined;
  /** How far it may go, as it has seen since `#aimedMs`. */
  #aim: TakeoverTimes | undefined;
  #aimedMs = 0;
  #isBusy = false;
  /** The factor of the timeouts until the register has answered once. */
  #guessedScale: number | undefined = 1;

  constructor(options: EffectiveTimingOptions) {
    this.#options = options;
    this.#recorded = options.timing;
    const inUse = (): TakeoverTimes => this.#inUse();
    const scaled = (ms: number): number => Math.round(ms * this.#scale);
    this.timing = {
      ...options.timing,
      get leaseMs() {
        return inUse().leaseMs;
      },
      get graceMs() {
        return inUse().graceMs;
      },
      get registerTimeoutMs() {
        return scaled(options.timing.registerTimeoutMs);
      },
      get peekTimeoutMs() {
        return scaled(options.timing.peekTimeoutMs);
      },
      get ownerPatienceMs() {
        return Math.max(options.timing.ownerPatienceMs, 2 * inUse().graceMs);
      },
    };
  }

  get #scale(): number {
    return this.#guessedScale ?? timeoutScale(this.#inUse().graceMs, this.#options.timing.graceMs);
  }

  /** A starting host doubles its timeouts: the votes may be too slow for it to even read the takeover time. */
  joinTimedOut(): void {
    if (this.#guessedScale !== undefined)
      this.#guessedScale = Math.min(2 * this.#guessedScale, timeoutScale(MAX_GRACE_MS));
  }

  #inUse(): TakeoverTimes {
    return [this.#attempted, this.#aim].reduce<TakeoverTimes>((one, other) => safest(one, other), this.#recorded);
  }

  /** `document` is certainly the register's. */
  chosen(document: RegisterDocument): void {
    this.#guessedScale = undefined;
    const node = member(document.nodes, this.#options.host);
    const isUsual = document.takeoverMs === undefined && node?.times === undefined;
    this.#recorded = isUsual ? this.#options.timing : obeyedBy(node);
  }

  /** What a peek shows: what is safe to follow is followed, the rest is asked of the register. */
  onPeek(document: RegisterDocument, nowMs: number): void {
    const aim = reachableTimes(document);
    if (aim?.leaseMs !== this.#aim?.leaseMs) this.#aimedMs = nowMs;
    this.#aim = aim;
    if (this.#isBusy || (this.#attempted === undefined && this.#next(document) === undefined)) return;
    this.#isBusy = true;
    this.#record()
      .catch((error: unknown) => this.#options.logger.error({ error: messageOf(error) }, 'takeover time not changed'))
      .finally(() => {
        this.#isBusy = false;
      });
  }

  async #record(): Promise<void> {
    const { session, host, logger } = this.#options;
    const outcome = await session.change((document) => {
      const next = session.isCurrentIn(document) ? this.#next(document) : undefined;
      if (next === undefined) return undefined;
      this.#attempted = safest(next, this.#attempted);
      return obeyTimes(document, host, next);
    });
    if (documentOf(outcome) === undefined) return;
    this.#attempted = undefined;
    if (outcome.kind === 'changed') logger.info({ ...this.#recorded }, 'the takeover time changes');
  }

  /** Undefined: there is nothing new to say. */
  #next(document: RegisterDocument): TakeoverTimes | undefined {
    const reachable = reachableTimes(document);
    const before = obeyedBy(member(document.nodes, this.#options.host));
    if (reachable === undefined) return undefined;
    const { graceMs } = reachable;
    const leaseMs = this.#isOver(before, reachable.leaseMs) ? reachable.leaseMs : before.leaseMs;
    return leaseMs === before.leaseMs && graceMs === before.graceMs ? undefined : { leaseMs, graceMs };
  }

  /** Whether every lease of this host that was longer than `leaseMs` has ended. */
  #isOver(before: TakeoverTimes, leaseMs: number): boolean {
    if (leaseMs >= before.leaseMs) return true;
    const isShort = this.#aim !== undefined && this.#aim.leaseMs <= leaseMs;
    return isShort && this.#options.clock.monotonicMs() - this.#aimedMs >= before.leaseMs;
  }
}

/** What is right whichever of the two is in the register. */
function safest(one: TakeoverTimes, other: TakeoverTimes | undefined): TakeoverTimes {
  if (other === undefined) return one;
  return { leaseMs: Math.min(one.leaseMs, other.leaseMs), graceMs: Math.max(one.graceMs, other.graceMs) };
}
