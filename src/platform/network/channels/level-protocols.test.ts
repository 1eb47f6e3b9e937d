import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { connect, createServer } from 'node:tls';
import { HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../../../base/format-levels.ts';
import { silentLogger } from '../../../base/logger.ts';
import { HANG_LIMIT_MS } from '../../../base/testing/hang-limit.ts';
import type { Channel } from '../../../base/wire/network.ts';
import { createAuthority, issueCertificate } from '../../certificates/certificates.ts';
import { TlsNetwork } from './tls-network.ts';

const COPY = 'far/copy/First';
const authority = await createAuthority('test', '0'.repeat(32), Date.now());
const identity = await issueCertificate(authority, { name: 'far', role: 'host', alternativeNames: [] }, Date.now());
/** The last release is plain TLS without ALPN. */
const released = { cert: identity.certificate, key: identity.key, ca: identity.ca };

/** Listens like the last release. The port is free again once it is closed. */
async function releasedServer(t: TestContext) {
  const server = createServer(released, (socket) => socket.on('error', () => undefined).resume()).listen(
    0,
    '127.0.0.1',
  );
  t.after(() => server.close());
  await once(server, 'listening');
  return { server, port: (server.address() as AddressInfo).port };
}

function networkAt(port: number, cluster: { level: number }): TlsNetwork {
  const locate = () => [{ address: '127.0.0.1', port, network: '' }];
  const formatLevel = () => cluster.level;
  return new TlsNetwork({ identity, locate, formatLevel, logger: silentLogger, onListenError: assert.fail });
}

const closeOf = (channel: Channel) => new Promise<string>((resolve) => channel.onClose(resolve));

test('level protocols: a server of the last release: is left when the level rises, except for its service', async (t) => {
  const cluster = { level: PREVIOUS_LEVEL };
  const network = networkAt((await releasedServer(t)).port, cluster);
  const closed = closeOf(await network.connect(COPY, HANG_LIMIT_MS));
  cluster.level = HIGHEST_LEVEL;
  assert.match(await closed, /^far runs a version that does not read format level/);
  await assert.rejects(network.connect(COPY, HANG_LIMIT_MS), { code: 'Unreachable', message: /does not read format/ });
  (await network.connect('far/cluster', HANG_LIMIT_MS)).close('done');
});

test('level protocols: callers after the level has risen: one of the last release is refused, one of this is served', async (t) => {
  const { server, port } = await releasedServer(t);
  await once(server.close(), 'close');
  const network = networkAt(port, { level: HIGHEST_LEVEL });
  const first = Promise.withResolvers<Channel>();
  t.after(network.listen(COPY, first.resolve));
  const old = connect({ ...released, host: '127.0.0.1', port, checkServerIdentity: () => undefined });
  await new Promise((resolve) =>
    old
      .on('error', () => undefined)
      .on('close', resolve)
      .resume(),
  );
  const channel = await network.connect(COPY, HANG_LIMIT_MS);
  const accepted = await first.promise;
  const frame = new Promise<Buffer>((resolve) => accepted.onFrame(resolve));
  channel.send(Buffer.from('hello'));
  assert.equal(String(await frame), 'hello');
  channel.close('done');
});
