/**
 * Keeps clients from using up a front end's file descriptors. At the system's limit, Node drops new connections without
 * a word, and the process can neither open a file nor reach a copy, nor serve the console.
 */
import type { Server, Socket } from 'node:net';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { MINUTE_MS } from '../../base/units.ts';
import { interceptConnections } from './intercept-connections.ts';

/** For files, the console, refusals and connections to other servers. At most half of the limit is reserved. */
const RESERVE = 4_096;
/** How long a refusal is reported, and the least time between two log lines. */
const REPORTED_MS = 10 * MINUTE_MS;

export class ClientDescriptors {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #capacity: number;
  #open = 0;
  #refusedMs = Number.NEGATIVE_INFINITY;
  #loggedMs = Number.NEGATIVE_INFINITY;

  /** `limit` is that of the process. */
  constructor(clock: Clock, logger: Logger, limit = Number.POSITIVE_INFINITY) {
    this.#clock = clock;
    this.#logger = logger;
    this.#capacity = limit - Math.min(RESERVE, Math.ceil(limit / 2));
  }

  /** For the health check, after a recent refusal. */
  get faults(): readonly string[] {
    if (this.#clock.monotonicMs() - this.#refusedMs >= REPORTED_MS) return [];
    const state = `clients were refused, because the limit on open files admits only ${this.#capacity} in a process`;
    return [`${state}. Raise it (LimitNOFILE, ulimit -n) and restart the service`];
  }

  /** All guarded servers of the process share the capacity. */
  guard(server: Server, refuse = (socket: Socket): void => void socket.destroy()): void {
    interceptConnections(server, (socket, handOver) => {
      if (this.#open >= this.#capacity) {
        this.#noteRefusal();
        return refuse(socket);
      }
      this.#open += 1;
      socket.once('close', () => {
        this.#open -= 1;
      });
      handOver();
    });
  }

  #noteRefusal(): void {
    this.#refusedMs = this.#clock.monotonicMs();
    if (this.#refusedMs - this.#loggedMs < REPORTED_MS) return;
    this.#loggedMs = this.#refusedMs;
    this.#logger.warn({ connections: this.#open }, 'clients are refused: the limit on open files is too low');
  }
}
