/** A minimal server for real clients: it connects greeting, login and session over a real socket. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { silentLogger } from '../../../base/logger.ts';
import { Account } from '../../../mailbox/account/account.ts';
import { accountLimits } from '../../../mailbox/account/limits.ts';
import { SessionScheduler } from '../../../mailbox/account/session-scheduler.ts';
import type { GreetingEffect } from '../../front/protocol.ts';
import { ImapGreeting } from '../imap-greeting.ts';
import { ImapSession } from '../session.ts';
import { type ImapWorld, newConnectionId } from './imap-world.ts';

class Connection {
  readonly #socket: Socket;
  readonly #world: ImapWorld;
  readonly #greeting = new ImapGreeting({ secure: false, startTls: false, allowPlaintext: true });
  #session: ImapSession | undefined;

  constructor(socket: Socket, world: ImapWorld) {
    this.#socket = socket;
    this.#world = world;
    socket.on('data', (bytes: Buffer) => void this.#onData(bytes));
    socket.on('close', () => this.#session?.disconnected());
    socket.on('error', () => socket.destroy());
  }

  greet(): void {
    this.#carryOut(this.#greeting.greet());
  }

  async #onData(bytes: Buffer): Promise<void> {
    if (this.#session === undefined) {
      this.#carryOut(this.#greeting.feed(bytes));
      return;
    }
    this.#socket.pause();
    await this.#session.feed(bytes);
    this.#socket.resume();
  }

  #carryOut(effects: readonly GreetingEffect[]): void {
    for (const effect of effects) {
      if (effect.type === 'send') this.#socket.write(effect.bytes);
      else if (effect.type === 'close') this.#socket.end();
      else if (effect.type === 'authenticate' && effect.password === 'secret') this.#join();
      else if (effect.type === 'authenticate') this.#carryOut(this.#greeting.refused('wrong'));
    }
  }

  #join(): void {
    const { tag, rest } = this.#greeting.handOver();
    const turns = new SessionScheduler({
      clock: this.#world.clock,
      sliceMs: accountLimits.sliceMs,
      yieldTurn: nextTurn,
    });
    const session = new ImapSession({
      ...this.#world,
      account: new Account({ ...this.#world, turns }),
      logger: silentLogger,
      send: async (parts) => {
        if (!this.#socket.write(Buffer.concat(parts)))
          await Promise.race([once(this.#socket, 'drain'), once(this.#socket, 'close')]);
      },
      close: () => this.#socket.end(),
      onRest: () => undefined,
      connectionId: newConnectionId(),
    });
    this.#session = session;
    void session.start(tag);
    void session.feed(rest);
  }
}

/** The password is `secret`. Returns the port. The server and its connections close when the test ends. */
export async function listen(context: TestContext, world: ImapWorld): Promise<number> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    new Connection(socket, world).greet();
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const address = server.address();
  assert.ok(typeof address === 'object' && address !== null);
  return address.port;
}
