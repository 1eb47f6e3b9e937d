import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { request as tlsRequest } from 'node:https';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { identityFolders, readIdentity } from '../../platform/certificates/identity.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import { type ClientPorts, loadConfig } from '../../platform/config/config.ts';
import { formClusterIn } from '../../service/formation/form-cluster.ts';
import { demoSpecification } from '../../tools/demo/specification.ts';
import { apiEndpoints, startAdminApi } from './admin-api.ts';
import { describeCatalog } from './command-catalog.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-admin-api-'));
after(() => rmSync(root, { recursive: true }));

const ports = { smtp: 25, lmtp: 24, submission: 587, imap: 143, imaps: 993, api: 80 };

test('HTTP interface: places: plain beyond loopback only where a configuration turns it on', () => {
  const places = (address: string, more: Partial<ClientPorts>, choice: { allowPlaintextApi?: boolean }) =>
    apiEndpoints({ address, ...ports, ...more }, choice).map(
      ({ address: at, port, isTls }) => `${at}:${port} ${isTls}`,
    );
  const both = { apiTls: 443 };
  assert.deepEqual(places('192.0.2.10', {}, {}), ['127.0.0.1:80 false']);
  assert.deepEqual(places('192.0.2.10', both, { allowPlaintextApi: true }), [
    '192.0.2.10:80 false',
    '192.0.2.10:443 true',
  ]);
  const closed = { allowPlaintextApi: false };
  assert.deepEqual(places('192.0.2.10', both, closed), ['127.0.0.1:80 false', '192.0.2.10:443 true']);
  assert.deepEqual(places('127.0.0.2', both, closed), ['127.0.0.2:80 false', '127.0.0.2:443 true']);
});

test('HTTP interface: as a new cluster has it: plain and by TLS, with the certificate of mail clients and its names', async () => {
  await formClusterIn(root, demoSpecification(3_100, { mode: 'sync' }));
  const folder = clusterFiles.host(root, 'hub1');
  const config = loadConfig(folder);
  const { clients } = config;
  assert.ok(clients?.apiTls !== undefined);
  const taken = createServer();
  await new Promise<void>((done) => taken.listen(clients.api, '127.0.0.1', done));
  const clock = new ManualClock();
  const api = await startAdminApi({
    clock,
    administration: {
      catalog: describeCatalog,
      execute: () => assert.fail(),
      picture: () => assert.fail(),
      live: { latest: () => assert.fail(), rest: () => assert.fail(), noticed: () => undefined },
      history: () => assert.fail(),
      tokenSha256: () => createHash('sha256').update('').digest('hex'),
    },
    config,
    clients,
    certificate: readIdentity(join(folder, identityFolders.clients)),
    logger: silentLogger,
  });
  after(() => api.close());
  const ca = readIdentity(clusterFiles.authority(root)).certificate;
  const statusOf = (ask: typeof request, port: number, name: string): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const options = {
        host: '127.0.0.1',
        port,
        path: '/health',
        ca,
        servername: 'hub1',
        agent: false,
        headers: { host: `${name}:${port}` },
      };
      ask(options, (response) => resolve(response.resume().statusCode))
        .once('error', reject)
        .end();
    });
  assert.equal(await statusOf(tlsRequest, clients.apiTls, 'hub1'), 200, 'while somebody else has the plain port');
  await new Promise((done) => taken.close(done));
  await clock.advance(5_000);
  while ((await statusOf(request, clients.api, 'hub1').catch(() => undefined)) === undefined) await turn();
  for (const [ask, port] of [
    [request, clients.api],
    [tlsRequest, clients.apiTls],
  ] as const) {
    for (const name of ['localhost', '127.0.0.1', 'Hub1', 'mbx01']) assert.equal(await statusOf(ask, port, name), 200);
    assert.equal(await statusOf(ask, port, 'evil.test'), 421);
  }
});
