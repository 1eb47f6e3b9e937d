import assert from 'node:assert/strict';
import { type AddressInfo, createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { Counts } from '../../base/shared/counts.ts';
import { memorySiblings } from '../../base/shared/testing/memory-siblings.ts';
import { listenAt } from '../../base/wire/listen.ts';
import { machineClock } from '../process/machine.ts';
import { CAN_SHARE_PORTS, sharedListen } from './shared-ports.ts';

const address = '127.0.0.1';
const listenShared = sharedListen(new Counts());

function newServer(t: TestContext) {
  const server = createServer();
  t.after(() => void server.close());
  return server;
}

async function heldPlace(t: TestContext, listen = listenShared) {
  const server = newServer(t);
  await listen(server, { address, port: 0 });
  return { server, place: { address, port: (server.address() as AddressInfo).port } };
}

test('shared ports: another program or instance has the port: it is in use until that one leaves', async (t) => {
  for (const listen of [listenAt, listenShared]) {
    const { server, place } = await heldPlace(t, listen);
    await assert.rejects(listenShared(newServer(t), place), { code: 'EADDRINUSE' });
    server.close();
    await listenShared(newServer(t), place);
  }
});

test('shared ports: siblings bind at once, and one again later: none is refused, but another instance is', {
  skip: !CAN_SHARE_PORTS,
}, async (t) => {
  const { server, place } = await heldPlace(t);
  const sibling = memorySiblings(machineClock);
  const listens = [1, 2, 3].map(() => sharedListen(sibling().counts('listeners')));
  const bindAll = () => Promise.allSettled(listens.map((listen) => listen(newServer(t), place)));
  const outcomes = async () => (await bindAll()).map(({ status }) => status);
  assert.deepEqual(await outcomes(), ['rejected', 'rejected', 'rejected']);
  server.close();
  assert.deepEqual(await outcomes(), ['fulfilled', 'fulfilled', 'fulfilled']);
  await sharedListen(sibling().counts('listeners'))(newServer(t), place);
  await assert.rejects(listenShared(newServer(t), place), { code: 'EADDRINUSE' });
});
