import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, type TestContext, test } from 'node:test';
import { present } from '../../base/assert.ts';
import { sha256 } from '../../base/checksum.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { identityFolders, readIdentity } from '../../platform/certificates/identity.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import { loadConfig } from '../../platform/config/config.ts';
import { formClusterIn } from '../../service/formation/form-cluster.ts';
import { withOpenPorts } from '../../settings/switched-protocols.ts';
import { demoSpecification } from '../../tools/demo/specification.ts';
import { startAdminApi } from './admin-api.ts';
import { describeCatalog } from './command-catalog.ts';
import { pageWorld } from './self-service/testing/page-world.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-web-ports-'));
after(() => rmSync(root, { recursive: true }));
await formClusterIn(root, demoSpecification(2_000, { mode: 'sync' }));
const folder = clusterFiles.host(root, 'hub1');
const config = loadConfig(folder);
const unused = Array.from({ length: 4 }, () => createServer().listen(0, '127.0.0.1'));
await Promise.all(unused.map((server) => once(server, 'listening')));
const [PLAIN = 0, HTTPS = 0, USERS = 0, CONSOLE = 0] = unused.map((server) => (server.address() as AddressInfo).port);
for (const server of unused) server.close();
const webPorts = { api: PLAIN, apiTls: HTTPS, selfService: USERS, console: CONSOLE };
const clients = { ...present(config.clients, 'A hub serves clients'), address: '127.0.0.1', ...webPorts };

async function start(t: TestContext) {
  const { options, pageSettings, site: fixed } = await pageWorld();
  const site = {
    ...fixed,
    get ports() {
      return withOpenPorts(clients, { selfService: pageSettings });
    },
  };
  const clock = new ManualClock();
  const errors: string[] = [];
  const api = await startAdminApi({
    administration: {
      catalog: describeCatalog,
      execute: () => assert.fail(),
      picture: () => assert.fail(),
      live: { latest: () => assert.fail(), rest: () => assert.fail(), noticed: () => undefined },
      history: () => assert.fail(),
      console: { script: '', style: '' },
      tokenSha256: () => sha256(Buffer.from('token')).toString('hex'),
    },
    selfService: { ...options, site },
    site,
    config,
    clients,
    certificate: readIdentity(join(folder, identityFolders.clients)),
    clock,
    logger: { ...silentLogger, error: (_fields, message) => void errors.push(message) },
  });
  t.after(() => api.close());
  const set = (settings: Partial<typeof pageSettings>): Promise<void> => {
    Object.assign(pageSettings, settings);
    return api.followSettings();
  };
  return { api, set, errors };
}

function get(port: number, path = '/'): Promise<{ status?: number | undefined; body: string }> {
  const headers = { host: `localhost:${port}`, accept: 'text/html', authorization: 'Bearer token' };
  return new Promise((resolve) => {
    request({ host: clients.address, port, path, headers, rejectUnauthorized: false, agent: false }, (response) =>
      resolve(text(response).then((body) => ({ status: response.statusCode, body }))),
    )
      .once('error', () => resolve({ body: '' }))
      .end();
  });
}

/** What ports 443, 444 and 8443 serve. */
async function served(): Promise<string[]> {
  const kindAt = async (port: number): Promise<string> => {
    const { status, body } = await get(port);
    if (status === undefined) return 'closed';
    assert.equal((await get(port, '/health/serving')).status, 200);
    const kind = status !== 200 ? 'public' : body.includes('id="console"') ? 'console' : 'users';
    assert.equal((await get(port, '/api/v1/commands')).status, kind === 'console' ? 200 : 404);
    return kind;
  };
  return await Promise.all([HTTPS, USERS, CONSOLE].map(kindAt));
}

test('web ports: every change between the settings: each port serves the right pages at once', async (t) => {
  const { set, errors } = await start(t);
  const states = [
    [{ isEnabled: true, usesPort443: false }, ['console', 'users', 'closed'], HTTPS, USERS],
    [{ isEnabled: true, usesPort443: true }, ['users', 'users', 'console'], CONSOLE, HTTPS],
    [{ isEnabled: false, usesPort443: true }, ['public', 'closed', 'console'], CONSOLE, undefined],
    [{ isEnabled: false, usesPort443: false }, ['console', 'closed', 'closed'], HTTPS, undefined],
  ] as const;
  for (const [settings, expected, consolePort, linked] of states.flatMap((from) =>
    states.flatMap((to) => [from, to]),
  )) {
    await set(settings);
    assert.deepEqual(await served(), expected, JSON.stringify(settings));
    const [, link] = /data-users-url="(.*?)"/.exec((await get(consolePort)).body) ?? [];
    assert.equal(link, linked && `https://localhost:${linked}`);
  }
  assert.deepEqual(errors, []);
});

test('web ports: another program has 444 and 8443: both are reported, and users still have 443', async (t) => {
  for (const port of [USERS, CONSOLE]) {
    const other = createServer((socket) => socket.destroy());
    await new Promise<void>((done) => other.listen(port, clients.address, done));
    t.after(() => other.close());
  }
  const { api, set } = await start(t);
  await set({ usesPort443: true });
  assert.deepEqual(await served(), ['users', 'closed', 'closed']);
  assert.match(
    api.faults().join('\n'),
    new RegExp(`:${USERS}: another program.*\n.*console at .*:${CONSOLE}: another`),
  );
});
