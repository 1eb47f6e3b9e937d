/**
 * Serves a crowd of clients in the order of their arrival. After a failover, thousands resume or log in at once. If all
 * advanced in step, the first would be served only with the last, and one turn of the copy would outlast its lease.
 *
 * So a front end opens a limited number of sessions at a time at each copy. A place is free again when the copy has
 * responded. That never depends on the client, so slow clients hold up nobody. While sessions wait for a place, new
 * connections wait too, before their TLS handshake: the clients that are further along get the processors first.
 */
import { KeyedSemaphore } from '../async/keyed-semaphore.ts';
import { Signal } from '../async/signal.ts';
import { withTimeout } from '../async/timeout.ts';
import { type Clock, sleep } from '../clock.ts';

export const admissionLimits = {
  /** The sessions that one front end opens at a time at one copy: about 30 ms of the copy's work. */
  sessionsAtOnce: 32,
  /** The places that one mailbox may take. A team that shares an account opens many sessions at once. */
  sessionsAMailbox: 16,
  /** A session that takes longer to open gives up its place. */
  openingMs: 1_000,
  /** The waiting connections that begin in one event-loop turn. */
  connectionsATurn: 16,
  /** The longest pause between those turns, so that a copy that hangs does not shut out the users of others. */
  connectionPauseMs: 250,
  /** Beyond this number the oldest connection begins at once, and meets the limits of its protocol. */
  waitingConnections: 50_000,
};

/** One for each process. */
export class Admission {
  readonly #clock: Clock;
  /** By storage group. Each mailbox has `sessionsAMailbox` keys, and each key takes at most one place. */
  readonly #copies = new Map<string, KeyedSemaphore<string>>();
  readonly #connections: (() => void)[] = [];
  readonly #placeFreed = new Signal();
  #sessions = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves when a session may be opened. Call the result when the copy has responded, or the attempt has failed. */
  session(storageGroup: string, mailbox: number | string): Promise<() => void> {
    const places = this.#copies.get(storageGroup) ?? new KeyedSemaphore(admissionLimits.sessionsAtOnce);
    this.#copies.set(storageGroup, places);
    const key = `${mailbox} ${this.#sessions++ % admissionLimits.sessionsAMailbox}`;
    return new Promise((admit) => {
      const hold = () => withTimeout(this.#clock, admissionLimits.openingMs, new Promise<void>((free) => admit(free)));
      void places.run(key, hold).then(() => this.#isCrowded() || this.#placeFreed.raise());
    });
  }

  /** Calls `begin` when it is the connection's turn, which is at once unless others wait. */
  connection(begin: () => void): void {
    if (this.#connections.length === 0 && !this.#isCrowded()) return begin();
    const waiting = this.#connections.push(begin);
    if (waiting === 1) void this.#admitConnections();
    else if (waiting > admissionLimits.waitingConnections) this.#connections.shift()?.();
  }

  #isCrowded(): boolean {
    return this.#copies.values().some((places) => places.hasWaiting);
  }

  async #admitConnections(): Promise<void> {
    const { connectionsATurn, connectionPauseMs } = admissionLimits;
    while (this.#connections.length > 0) {
      await sleep(this.#clock, 0);
      await withTimeout(this.#clock, connectionPauseMs, this.#crowdHasPassed());
      for (const begin of this.#connections.splice(0, connectionsATurn)) begin();
    }
  }

  async #crowdHasPassed(): Promise<void> {
    while (this.#isCrowded()) await this.#placeFreed.wait();
  }
}
