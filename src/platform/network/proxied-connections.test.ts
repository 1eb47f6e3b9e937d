import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { ProxiedConnections } from './proxied-connections.ts';

const HEADER = 'PROXY TCP4 198.51.100.7 192.0.2.1 4000 25\r\n';

/** It answers with the client's address and all that it has read. tests/peers/internet.test.ts has TLS and HTTP. */
async function behindBalancer(t: TestContext) {
  const [clock, reasons] = [new ManualClock(), [] as string[]];
  const server: Server = createServer({ allowHalfOpen: true }, (socket) => {
    let heard = '';
    socket.on('data', (bytes) => {
      heard += bytes;
    });
    socket.on('end', () => socket.end(`${socket.remoteAddress} ${heard}`));
  });
  const logger = { ...silentLogger, warn: (fields: object) => void reasons.push(Reflect.get(fields, 'reason')) };
  new ProxiedConnections({ proxies: () => ['127.0.0.2'], clock, logger }).before(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const from = (localAddress: string): Socket =>
    connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, localAddress });
  return { clock, reasons, server, from };
}

test('proxied connections: the header of a balancer is believed and removed; that of a stranger is neither', async (t) => {
  const { from } = await behindBalancer(t);
  assert.equal(await text(from('127.0.0.2').end(`${HEADER}hello`)), '198.51.100.7 hello');
  assert.equal(await text(from('127.0.0.3').end(`${HEADER}hello`)), `127.0.0.3 ${HEADER}hello`);
});

test('proxied connections: a balancer that sends no header, or is silent: closed, and told once a minute', async (t) => {
  const { from, clock, reasons, server } = await behindBalancer(t);
  for (const _ of [1, 2]) assert.equal(await text(from('127.0.0.2').end('EHLO a\r\n')), '');
  await clock.advance(60_000);
  const silent = text(from('127.0.0.2'));
  await once(server, 'connection');
  await clock.advance(5_000);
  assert.equal(await silent, '');
  assert.deepEqual(reasons, ['the header is invalid', 'no header arrived in time']);
});
