/**
 * Limits the connections to each server, and keeps them open for a moment for the next message. A connection occupies
 * a slot from before it is opened until it is closed, also while it is idle, because the server counts it that long.
 * Callers get slots in the order of their arrival.
 */
import type { Cancel, Clock } from '../../base/clock.ts';
import { smtpSenderLimits } from '../limits.ts';

export interface PooledConnection {
  /** Ends the session politely. Resolves when the connection is closed, and never rejects. */
  quit(): Promise<void>;
  close(): void;
}

export interface SlotRequest {
  readonly server: string;
  /** Only requests with the same key share a connection: it stands for the address, the login and TLS. */
  readonly key: string;
  readonly limit: number;
}

export interface Slot<C> {
  /** An open connection from an earlier request with the same key. */
  readonly idle: C | undefined;
  /** Called once, with the connection if it can be used again. Any other must be closed by then. */
  release(reusable: C | undefined): void;
}

interface Idle<C> {
  readonly key: string;
  readonly connection: C;
  readonly cancel: Cancel;
}

interface Waiter<C> extends SlotRequest {
  readonly settle: (slot: Slot<C> | undefined) => void;
}

interface Server<C> {
  readonly name: string;
  readonly idle: Idle<C>[];
  readonly waiters: Set<Waiter<C>>;
  /** Occupied slots, and those of them whose connection is being closed. */
  slots: number;
  closing: number;
}

export class ConnectionPool<C extends PooledConnection> {
  readonly #clock: Clock;
  readonly #servers = new Map<string, Server<C>>();
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Undefined: no slot became free in time, or the pool is closed. */
  acquire(request: SlotRequest): Promise<Slot<C> | undefined> {
    const { promise, resolve } = Promise.withResolvers<Slot<C> | undefined>();
    if (this.#isClosed) return Promise.resolve(undefined);
    const name = request.server;
    const server = this.#servers.get(name) ?? { name, idle: [], waiters: new Set(), slots: 0, closing: 0 };
    this.#servers.set(name, server);
    const settle = (slot: Slot<C> | undefined): void => {
      cancel();
      server.waiters.delete(waiter);
      resolve(slot);
    };
    const waiter = { ...request, settle };
    const cancel = this.#clock.after(smtpSenderLimits.slotWaitMs, () => settle(undefined));
    server.waiters.add(waiter);
    this.#serve(server);
    return promise;
  }

  close(): void {
    this.#isClosed = true;
    for (const { idle, waiters } of this.#servers.values()) {
      for (const waiter of waiters) waiter.settle(undefined);
      for (const { connection, cancel } of idle.splice(0)) {
        cancel();
        connection.close();
      }
    }
    this.#servers.clear();
  }

  #serve(server: Server<C>): void {
    for (const { key, limit, settle } of server.waiters) {
      // After the limit was lowered, there are too many connections to use any of them again.
      const index = server.slots > limit ? -1 : server.idle.findLastIndex((each) => each.key === key);
      if (index === -1 && server.slots >= limit) {
        if (server.closing === 0) this.#retire(server, server.idle[0]);
        return;
      }
      const [idle] = index === -1 ? [] : server.idle.splice(index, 1);
      if (idle === undefined) server.slots += 1;
      idle?.cancel();
      settle({ idle: idle?.connection, release: (reusable) => this.#release(server, key, reusable) });
    }
    if (server.slots === 0) this.#servers.delete(server.name);
  }

  #release(server: Server<C>, key: string, connection: C | undefined): void {
    if (this.#isClosed) return connection?.close();
    if (connection === undefined) server.slots -= 1;
    else {
      const cancel = this.#clock.after(smtpSenderLimits.idleMs, () => this.#retire(server, idle));
      const idle: Idle<C> = { key, connection, cancel };
      server.idle.push(idle);
    }
    this.#serve(server);
  }

  #retire(server: Server<C>, idle: Idle<C> | undefined): void {
    if (idle === undefined) return;
    idle.cancel();
    server.idle.splice(server.idle.indexOf(idle), 1);
    server.closing += 1;
    void idle.connection.quit().then(() => {
      server.closing -= 1;
      this.#release(server, idle.key, undefined);
    });
  }
}
