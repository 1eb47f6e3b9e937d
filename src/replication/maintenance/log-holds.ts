/**
 * Places behind which the log must stay for a while: seeds that are under way begin there. When one is through, its
 * copy puts the files in place, opens them and connects; until it follows, or for a bounded time, the log stays as
 * well. Without that it would find the beginning of its log gone, and need the next seed.
 */
import type { Clock } from '../../base/clock.ts';
import { replicationLimits } from '../limits.ts';

interface Hold {
  readonly host: string;
  readonly lsn: number;
  /** The seed is through; undefined while it is under way. */
  endedMs?: number;
}

export class LogHolds {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #held: Hold[] = [];

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  get lsns(): readonly number[] {
    const sinceMs = this.#clock.monotonicMs() - replicationLimits.seedReturnMs;
    this.#held = this.#held.filter(({ endedMs }) => endedMs === undefined || endedMs > sinceMs);
    return this.#held.map(({ lsn }) => lsn);
  }

  /** For the copy on `host`. Returns what to call when its seed has ended, however it did. */
  add(host: string, lsn: number): () => void {
    // Of the seeds that have ended the latest counts: a copy has one database.
    this.following(host);
    const hold: Hold = { host, lsn };
    this.#held.push(hold);
    return () => {
      hold.endedMs ??= this.#clock.monotonicMs();
    };
  }

  /** The copy goes on from there: what it needs from now on it says itself. */
  following(host: string): void {
    this.#held = this.#held.filter((hold) => hold.host !== host || hold.endedMs === undefined);
  }
}
