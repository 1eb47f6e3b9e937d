import assert from 'node:assert/strict';
import { type AddressInfo, createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { listenAt } from '../../base/wire/listen.ts';
import { CAN_SHARE_PORTS, listenShared } from './shared-ports.ts';

const address = '127.0.0.1';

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

test('shared ports: a socket with reusePort: it can bind the same port', { skip: !CAN_SHARE_PORTS }, async (t) => {
  await listenAt(newServer(t), (await heldPlace(t)).place, true);
});
