/**
 * The two ends of half-open.test.ts, without privileges. The server listens on `::`, and resets the connections that it
 * is given. The client keeps its connections silent, and opens each again from the same port when it ends.
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { silentLogger } from '../../src/base/logger.ts';
import { listenAt } from '../../src/base/wire/listen.ts';
import { FurtherListeners } from '../../src/platform/network/extra-listeners.ts';
import { sendSyn } from '../../src/platform/network/floating-addresses/send-syn.ts';
import { machineClock } from '../../src/platform/process/machine.ts';
import { type ConnectionKey, keyOf } from '../../src/processes/access/resets/connection-list.ts';
import { ResetRounds } from '../../src/processes/access/resets/reset-rounds.ts';

const NOBODY = 65_534;
const PORT = 9_993;
const FIRST_CLIENT_PORT = 10_000;

const accepted = new Set<Socket>();
const server = createServer((socket) => {
  accepted.add(socket.on('error', () => socket.destroy()).once('close', () => accepted.delete(socket)));
  socket.pipe(socket);
});
const further = new FurtherListeners({ ports: [{ port: PORT, server: () => server }], logger: silentLogger });
let syns = 0;
const rounds = new ResetRounds({
  serversAt: (address) => further.serversAt(address),
  sendSyn: (connection, onEnded) => {
    syns += 1;
    return sendSyn(connection, onEnded);
  },
  clock: machineClock,
  logger: silentLogger,
});

const opened = new Set<Socket>();
let losses = 0;

function keepOpen(host: string, localPort: number): Socket {
  const socket = connect({ host, port: PORT, localPort }, () => opened.add(socket));
  return socket
    .on('error', () => socket.destroy())
    .once('close', () => {
      if (opened.delete(socket)) losses += 1;
      keepOpen(host, localPort);
    })
    .resume();
}

const methods = {
  listen: () => listenAt(server, { address: '::', port: PORT }, true),
  connections: () => [...accepted].flatMap((socket) => keyOf(socket) ?? []),
  reset: (connections: readonly ConnectionKey[]) => rounds.start(connections),
  syns: () => syns,
  /** One connection to each of the addresses. */
  async connect(addresses: readonly string[]) {
    for (const [index, address] of addresses.entries())
      await once(keepOpen(address, FIRST_CLIENT_PORT + index), 'connect');
  },
  counts: () => ({ open: opened.size, losses }),
  /** Resolves when the server has responded on every connection. */
  async echo() {
    for (const socket of opened) {
      socket.write('?');
      await once(socket, 'data');
    }
  },
};

export type Methods = typeof methods;

process.setuid?.(NOBODY);
process.on('message', ([name, argument]: [keyof Methods, never]) => {
  void Promise.resolve(methods[name](argument)).then((result) => process.send?.([result]));
});
process.once('disconnect', () => process.exit());
