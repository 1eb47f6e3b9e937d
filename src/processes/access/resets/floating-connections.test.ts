/** Access processes on an in-memory network report and reset connections. The sockets and the SYNs are fakes. */
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { silentLogger } from '../../../base/logger.ts';
import { ManualClock } from '../../../base/testing/manual-clock.ts';
import { MemoryNetwork } from '../../../base/testing/memory-network.ts';
import { gateOf } from '../../../base/wire/callers.ts';
import { call } from '../../../base/wire/method.ts';
import { Rpc } from '../../../base/wire/rpc.ts';
import { interceptConnections } from '../../../platform/network/intercept-connections.ts';
import { FloatingConnections } from './floating-connections.ts';
import { resetLimits } from './limits.ts';
import { accessEndpoint, reportConnections } from './report-method.ts';

const [X, Y, V6] = ['192.0.2.20', '192.0.2.21', '2001:db8::20'];
const CLIENT = '198.51.100.7';
const NODES = ['a', 'b', 'c'];
const gate = gateOf(() => [
  ...NODES.map((name) => ({ name, roles: ['mailbox' as const] })),
  { name: 'hub', roles: ['hub', 'access'] },
]);
/** Long enough for a reconnect and for every round. */
const SETTLE_MS = 60_000;

class FakeSocket extends EventEmitter {
  destroyed = false;

  destroy(): void {
    this.destroyed = true;
    this.emit('close');
  }
}

function newCluster() {
  const clock = new ManualClock();
  const network = new MemoryNetwork();
  let runs = 0;
  const start = (host: string, { receives = true } = {}) => {
    const server = createServer();
    const state = { isListening: true, clientsRespond: true, sockets: 0, mostSockets: 0 };
    const syns: { address: string; client: string; clientPort: number; onEnded: (socket?: Socket) => void }[] = [];
    const floating = new FloatingConnections({
      reporter: `run ${runs++}`,
      receivers: () => NODES.filter((node) => node !== host),
      serversAt: () => new Map(state.isListening ? [[993, server]] : []),
      sendSyn: (connection, onEnded) => {
        syns.push({ ...connection, onEnded });
        state.mostSockets = Math.max(state.mostSockets, ++state.sockets);
        if (state.clientsRespond) queueMicrotask(onEnded);
        return () => void state.sockets--;
      },
      network: network.host(host),
      clock,
      logger: silentLogger,
    });
    // As the PROXY protocol does it.
    const hidePeer = (socket: Socket) => Object.assign(socket, { remoteAddress: '203.0.113.1' });
    floating.tracking((each) => interceptConnections(each, hidePeer))(server);
    const stopListening = receives
      ? network.host(host).listen(accessEndpoint(host), (channel) => floating.receiver.accept(channel, gate))
      : undefined;
    return {
      state,
      syns,
      server,
      /** The clients' ports to which SYNs were sent since the last call. */
      reset: () => syns.splice(0).map(({ clientPort }) => clientPort),
      hold: async (...addresses: string[]) => {
        floating.hold(addresses);
        await clock.advance(100);
      },
      accept: (localAddress: string, remotePort: number, remoteAddress = CLIENT) => {
        const socket = Object.assign(new FakeSocket(), { localAddress, localPort: 993, remoteAddress, remotePort });
        server.emit('connection', socket);
        return socket;
      },
      die: () => {
        floating.close();
        stopListening?.();
        network.cut(host);
      },
    };
  };
  return { clock, network, start, a: start('a'), b: start('b'), settle: () => clock.advance(SETTLE_MS) };
}

test('resets: the holder loses power: the next one resets its open connections, even the newest, and no others', async () => {
  const { a, b, clock, settle } = newCluster();
  a.accept(X, 1); // before the process knows of the address
  await a.hold(X, V6);
  a.accept('192.0.2.11', 2);
  const closed = a.accept(X, 3);
  await settle();
  closed.destroy();
  a.accept(V6, 4, '2001:db8::99');
  a.accept(`::ffff:${X}`, 5, `::ffff:${CLIENT}`);
  await clock.advance(0);
  a.die();
  await settle();
  assert.deepEqual(b.reset(), []);
  await b.hold(X, V6);
  const sent = b.syns.map(({ address, client, clientPort }) => `${address} ${client} ${clientPort}`);
  assert.deepEqual(sent.toSorted(), [`${X} ${CLIENT} 1`, `${X} ${CLIENT} 5`, `${V6} 2001:db8::99 4`]);
  await settle();
  assert.equal(b.syns.length, sent.length, 'a confirmed reset is not repeated');
});

test('resets: several processes, and a receiver that starts late or restarts: each possible holder has every list', async () => {
  const { a, b, start, settle } = newCluster();
  const sibling = start('a', { receives: false });
  for (const [index, each] of [a, sibling].entries()) {
    await each.hold(X);
    each.accept(X, index + 1);
  }
  await settle();
  b.die();
  a.accept(X, 3);
  const successors = [start('b'), start('c')];
  await settle();
  for (const each of [a, sibling]) each.die();
  for (const each of successors) {
    await each.hold(X);
    assert.deepEqual(
      each.reset().toSorted((x, y) => x - y),
      [1, 2, 3],
    );
  }
});

test('resets: reports are lost for a while: the list is replaced, and the live connections are left alone', async () => {
  const { a, b, network, start, settle } = newCluster();
  const sibling = start('a', { receives: false });
  for (const each of [a, sibling]) await each.hold(X);
  const first = a.accept(X, 1);
  sibling.accept(X, 2);
  await settle();
  network.silence('b', true);
  first.destroy();
  a.accept(X, 3);
  await settle();
  network.silence('b', false);
  network.cut('b');
  await settle();
  assert.deepEqual([...a.reset(), ...sibling.reset()], []);
  await b.hold(X);
  assert.deepEqual(
    b.reset().toSorted((x, y) => x - y),
    [2, 3],
  );
});

test('resets: one of two addresses moves: the old holder closes its connections, and the other address is untouched', async () => {
  const { a, b, settle } = newCluster();
  await a.hold(X, Y);
  const [moving, staying] = [a.accept(X, 1), a.accept(Y, 2)];
  await settle();
  // It may have lost its link to the clients, who then see no close.
  await a.hold(Y);
  assert.deepEqual([moving.destroyed, staying.destroyed], [true, false]);
  await settle();
  await b.hold(X);
  await settle();
  assert.deepEqual(b.reset(), [1]);
});

test("resets: both hold the address for a moment: only the old holder's clients are reset, also when it moves back", async () => {
  const { a, b, settle } = newCluster();
  for (const [old, next, port] of [[a, b, 10] as const, [b, a, 20] as const]) {
    await old.hold(X);
    old.accept(X, port);
    await settle();
    await next.hold(X);
    const live = next.accept(X, port + 1);
    old.accept(X, port + 2);
    await settle();
    assert.deepEqual([old.reset(), next.reset()], [[], [port]]);
    await old.hold();
    await settle();
    assert.deepEqual([old.reset(), next.reset()], [[], [port + 2]]);
    live.destroy();
  }
});

test('resets: a host takes the address only briefly, and the holder keeps it: a later failover misses no client', async () => {
  const { a, b, settle } = newCluster();
  await a.hold(X);
  a.accept(X, 1);
  await settle();
  await b.hold(X);
  await b.hold();
  await settle();
  b.reset();
  a.die();
  await b.hold(X);
  assert.deepEqual(b.reset(), [1]);
});

test('resets: no other host takes the address: the holder resets its former clients, after an outage or a reboot', async () => {
  const { a, network, start, settle } = newCluster();
  await a.hold(X);
  network.silence('a', true);
  a.accept(X, 1);
  await a.hold();
  await settle();
  await a.hold(X);
  assert.deepEqual(a.reset(), [1]);
  network.silence('a', false);
  a.accept(X, 2);
  await settle();
  a.die();
  await settle();
  const rebooted = start('a');
  await rebooted.hold(X);
  assert.deepEqual(rebooted.reset(), [2]);
});

test('resets: the new holder loses the address before the clients have responded: its successor goes on', async () => {
  const { a, b, start, settle } = newCluster();
  await a.hold(X);
  a.accept(X, 1);
  await settle();
  a.die();
  const c = start('c');
  b.state.clientsRespond = false;
  await b.hold(X);
  await b.hold();
  await settle();
  assert.deepEqual([b.reset(), b.state.sockets], [[1], 0]);
  await c.hold(X);
  assert.deepEqual(c.reset(), [1]);
});

test('resets: a list is older than any client waits: it is dropped', async () => {
  const { a, b, clock, settle } = newCluster();
  await a.hold(X);
  a.accept(X, 1);
  await settle();
  a.die();
  await clock.advance(resetLimits.keepMs + 1);
  await b.hold(X);
  assert.deepEqual(b.reset(), []);
});

test('resets: 30,000 silent clients: the SYNs wait for the listener, and the sockets, turns and rounds are bounded', async () => {
  const count = 30_000;
  const { a, b, clock, settle } = newCluster();
  await a.hold(X);
  for (let port = 1; port <= count; port++) a.accept(X, port);
  await settle();
  a.die();
  Object.assign(b.state, { isListening: false, clientsRespond: false });
  await b.hold(X);
  await settle();
  assert.equal(b.syns.length, 0);
  b.state.isListening = true;
  let longestTurn = 0;
  let seen = 0;
  const after = clock.after.bind(clock);
  clock.after = (delayMs, fire) =>
    after(delayMs, () => {
      [longestTurn, seen] = [Math.max(longestTurn, b.syns.length - seen), b.syns.length];
      fire();
    });
  await clock.advance(resetLimits.listenPollMs);
  assert.equal(new Set(b.syns.map(({ clientPort }) => clientPort)).size, count);
  await settle();
  assert.equal(b.syns.length, count * resetLimits.roundPausesMs.length);
  assert.deepEqual([longestTurn, b.state.sockets], [resetLimits.synsPerTurn, 0]);
  assert.ok(b.state.mostSockets <= resetLimits.maxSockets + 1);
});

test("resets: the SYN crosses the client's own from the same port: the server gets that connection, and it stays open", async () => {
  const { a, b, settle } = newCluster();
  await a.hold(X);
  a.accept(X, 1);
  await settle();
  b.state.clientsRespond = false;
  await b.hold(X);
  const accepted: unknown[] = [];
  b.server.on('connection', (socket) => accepted.push(socket));
  const crossed = new FakeSocket() as unknown as Socket;
  b.syns[0]?.onEnded(crossed);
  await settle();
  assert.deepEqual([accepted, b.reset(), b.state.sockets], [[crossed], [1], 1]);
});

test('resets: a report from a host that is no node, or of something that is no connection: it is refused', async () => {
  const { b, network, clock, settle } = newCluster();
  await b.hold(X);
  const report = async (host: string, key: string) => {
    const rpc = new Rpc(await network.host(host).connect(accessEndpoint('b'), 1_000), { clock });
    return await call(rpc, reportConnections, { reporter: 'test', held: [], opened: [key], closed: [] });
  };
  await assert.rejects(report('hub', `${X} 993 ${CLIENT} 1`), { code: 'NotAllowed' });
  for (const client of ['example.org 2', `${CLIENT} 65536`, `${CLIENT} 0`, CLIENT, '2001:db8::99 3'])
    await assert.rejects(report('a', `${X} 993 ${client}`), { code: 'Malformed' });
  await report('a', `${X} 22 ${CLIENT} 4`); // not a port for clients
  await report('a', `${X} 993 ${CLIENT} 5`);
  await settle();
  assert.deepEqual(b.reset(), [5]);
});
