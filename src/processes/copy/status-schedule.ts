/**
 * Decides when a copy checks whether its status has changed. Failover decisions use the view, so it must be fresh. An
 * idle copy's view changes only when something wakes the process, so it is compared at the end of such turns instead of
 * being polled. A busy copy has thousands of turns a second, and polls.
 */
import { onNextTick, PROCESS_TICK_MS } from '../../base/async/ticks.ts';
import type { Cancel, Clock } from '../../base/clock.ts';

const BUSY_INTERVAL_MS = 100;
/** Polling continues this long after the view's last change, while replay and the database commit follow. */
const BUSY_FOR_MS = 1_000;
/** More turns than this between two ticks make a copy busy too, as when clients only read. */
const MAX_IDLE_TURNS = 50;

export interface StatusScheduleOptions {
  readonly clock: Clock;
  /** The urgent part of the status, in a form that can be compared. */
  readonly view: () => string;
  /** Sends the whole status if it has changed. */
  readonly report: () => void;
  readonly isClosed: () => boolean;
}

export class StatusSchedule {
  readonly #options: StatusScheduleOptions;
  #view = '';
  #busyUntilMs = Number.NEGATIVE_INFINITY;
  #isBusy = false;
  #turns = 0;
  #cancel: Cancel = () => undefined;

  constructor(options: StatusScheduleOptions) {
    this.#options = options;
    this.#check();
  }

  /** Call at the end of each event-loop turn. */
  onTurn(): void {
    if (this.#isBusy) return;
    if (++this.#turns > MAX_IDLE_TURNS || this.#options.view() !== this.#view) this.#check();
  }

  #check(): void {
    const { clock, view, report, isClosed } = this.#options;
    this.#cancel();
    if (isClosed()) return;
    const [nowMs, current] = [clock.monotonicMs(), view()];
    if (current !== this.#view || this.#turns > MAX_IDLE_TURNS) this.#busyUntilMs = nowMs + BUSY_FOR_MS;
    this.#view = current;
    this.#turns = 0;
    this.#isBusy = nowMs < this.#busyUntilMs;
    const intervalMs = this.#isBusy ? BUSY_INTERVAL_MS : PROCESS_TICK_MS;
    this.#cancel = onNextTick(clock, { intervalMs }, () => this.#check());
    report();
  }
}
