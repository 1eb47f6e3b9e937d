import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { ClusterWatch } from '../../admin/monitoring/cluster-watch.ts';
import { LiveOverviews } from '../../admin/monitoring/live-overviews.ts';
import { execute, registry } from '../../admin/registry.ts';
import { FakeCluster, IDENTITY } from '../../admin/testing/fake-cluster.ts';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { describeCatalog } from './command-catalog.ts';
import { type AdminApiOptions, createAdminApi } from './http.ts';

const TOKEN = 'a-token';
const good = { host: 'localhost:2080', authorization: `Bearer ${TOKEN}` };

function open(execution?: AdminApiOptions['execute']) {
  const cluster = new FakeCluster();
  const clock = new ManualClock();
  const watch = new ClusterWatch({ context: () => cluster, clock, logger: silentLogger });
  const picture = () => watch.picture();
  const app = createAdminApi({
    catalog: describeCatalog,
    execute: execution ?? ((command, parameters) => execute(cluster, { command, parameters }, 'Server Administrator')),
    picture,
    live: new LiveOverviews({ picture, clock }),
    history: () => assert.fail(),
    tokenSha256: () => createHash('sha256').update(TOKEN).digest('hex'),
    port: 2080,
    isOurs: (name) => ['localhost', '127.0.0.1'].includes(name),
    logger: silentLogger,
  });
  const post = (name: string, payload?: object, headers: Record<string, string> = {}) =>
    app.inject({
      method: 'POST',
      url: `/api/v1/commands/${name}`,
      headers: { ...good, ...headers },
      ...(payload && { payload }),
    });
  const get = (url: string, headers: Record<string, string> = good) => app.inject({ method: 'GET', url, headers });
  return { cluster, app, post, get };
}

test('HTTP: a command: run with its parameters, its objects come back', async () => {
  const { post } = open();
  const response = await post('get-storagegroupcopystatus', { Identity: IDENTITY });
  assert.equal(response.statusCode, 200);
  assert.equal(response.json().rows[0].SummaryCopyStatus, 'Healthy');
  assert.equal((await post('Get-StorageGroup')).json().rows.length, 1);
});

test('HTTP: a command that takes long: tells how far it is, then its answer or its refusal', async () => {
  const { post } = open(async (command, _parameters, _caller, onProgress) => {
    registry.find(command);
    onProgress?.('1 of 2 messages');
    if (command === 'Get-Mailbox') throw new Problem('MailboxNotFound', 'Cannot find it');
    return { rows: [{ Name: 'x' }] };
  });
  const accept = 'text/event-stream';
  const done = await post('Import-Mailbox', {}, { accept });
  assert.match(String(done.headers['content-type']), /event-stream/);
  assert.equal(
    done.body,
    'event: progress\ndata: {"line":"1 of 2 messages"}\n\nevent: answer\ndata: {"rows":[{"Name":"x"}]}\n\n',
  );
  const refused = await post('Get-Mailbox', {}, { accept });
  assert.match(refused.body, /event: refusal\ndata: \{"status":404,"error":\{"code":"MailboxNotFound"/);
  assert.equal((await post('Get-Nothing', {}, { accept })).statusCode, 404);
  assert.equal((await post('Import-Mailbox', {}, { accept, authorization: 'Bearer wrong' })).statusCode, 401);
});

test('HTTP: what is here: the list of commands, OpenAPI, a welcome, health', async () => {
  const { get } = open();
  assert.ok((await get('/api/v1/commands')).json().some((command: { name: string }) => command.name === 'New-Mailbox'));
  assert.equal((await get('/openapi.json')).json().openapi, '3.1.0');
  const welcome = await get('/', { host: 'localhost:2080' });
  assert.match(welcome.body, /POST \/api\/v1\/commands/);
  assert.deepEqual((await get('/health', { host: '127.0.0.1:2080' })).json(), { status: 'ok' });
});

test('HTTP: metrics: with the token, as text for Prometheus', async () => {
  const { get } = open();
  const { headers, body } = await get('/metrics');
  assert.match(String(headers['content-type']), /^text\/plain; version=0\.0\.4/);
  assert.match(body, /^holdfast_storage_group_served\{storage_group="First Storage Group"\} 1$/m);
  assert.equal((await get('/metrics', { host: 'localhost:2080' })).statusCode, 401);
});

test('HTTP: no token, a wrong one, another scheme: 401, nothing runs', async () => {
  const { post, cluster } = open();
  for (const authorization of ['', 'Bearer wrong', `Basic ${TOKEN}`, `Bearer ${TOKEN} `.repeat(200)]) {
    const response = await post('New-Mailbox', { Identity: 'a@example.test' }, { authorization });
    assert.equal(response.statusCode, 401, authorization.slice(0, 20));
    assert.equal(response.headers['www-authenticate'], 'Bearer');
  }
  assert.equal(cluster.asked.length, 0);
});

test('HTTP: a foreign Host or Origin: refused, with the token as well', async () => {
  const { post, get, app } = open();
  assert.equal((await post('Get-Mailbox', {}, { host: 'evil.test' })).statusCode, 421);
  assert.equal((await get('/health', { host: 'evil.test:2080' })).statusCode, 421);
  for (const origin of ['http://evil.test', 'null', 'http://localhost:9999']) {
    assert.equal((await post('Get-Mailbox', {}, { origin })).statusCode, 403, origin);
  }
  assert.equal((await post('Get-Mailbox', {}, { origin: 'http://localhost:2080' })).statusCode, 200);
  const preflight = await app.inject({ method: 'OPTIONS', url: '/api/v1/commands/Get-Mailbox', headers: good });
  assert.equal(preflight.headers['access-control-allow-origin'], undefined);
});

test('HTTP: a list of two thousand people: taken', async () => {
  const { cluster, post } = open();
  const people = Array.from({ length: 2_000 }, (_, index) => `person${index}@example.test,"O'Neil, ${index}",secret1`);
  const FromCsv = ['EmailAddress,DisplayName,Password', ...people].join('\r\n');
  assert.equal((await post('New-Mailbox', { FromCsv })).statusCode, 200);
  assert.equal(cluster.mailboxes.length, people.length);
});

test('HTTP: bodies that are not JSON objects: refused', async () => {
  const { app, post } = open();
  const raw = (payload: string, type: string) =>
    app.inject({
      method: 'POST',
      url: '/api/v1/commands/Get-Mailbox',
      headers: { ...good, 'content-type': type },
      payload,
    });
  assert.equal((await raw('Identity=a', 'application/x-www-form-urlencoded')).statusCode, 415);
  assert.equal((await raw('{}', 'text/plain')).statusCode, 415);
  assert.equal((await raw('{', 'application/json')).statusCode, 400);
  assert.equal((await raw('[1]', 'application/json')).statusCode, 400);
  assert.equal((await raw('{"__proto__": {}}', 'application/json')).statusCode, 400);
  assert.equal((await post('Get-Mailbox', { Nonsense: 1 })).statusCode, 400);
  assert.equal(({} as { x?: unknown }).x, undefined);
});

test('HTTP: what does not exist, and what is refused: its status, its code, one sentence', async () => {
  const { post, get } = open();
  const unknown = await post('Get-Mailbx', {});
  assert.deepEqual([unknown.statusCode, unknown.json().error.code], [404, 'CommandUnknown']);
  assert.equal((await get('/nothing')).statusCode, 404);
  assert.equal((await get('/nothing', { host: 'localhost:2080' })).statusCode, 401);
  const refused = await post('Move-ClusteredMailboxServer', {
    Identity: 'mbx01',
    TargetMachine: 'hub1',
    MoveComment: '',
  });
  assert.equal(refused.statusCode, 409);
});

test('HTTP: the cluster is away, or we are wrong: 503 and 500, details stay in the log', async () => {
  const away = open(() => Promise.reject(new Problem('NoQuorum', 'Cannot read the register', { temporary: true })));
  assert.equal((await away.post('Get-Mailbox')).statusCode, 503);
  const wrong = open(() => Promise.reject(new TypeError('secret detail')));
  const response = await wrong.post('Get-Mailbox');
  assert.equal(response.statusCode, 500);
  assert.doesNotMatch(response.body, /secret/);
});
