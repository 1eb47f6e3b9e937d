/** A host with three access processes acts as one front end. Each test chooses the process of each connection. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, type TestContext, test } from 'node:test';
import { connect } from 'node:tls';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { listenAt } from '../../src/base/wire/listen.ts';
import { CAN_SHARE_PORTS } from '../../src/platform/network/shared-ports.ts';
import type { SiblingPlace } from '../../src/platform/shared/shared-folder.ts';
import { requestKinds } from '../../src/web/server/jmap/limits.ts';
import { softwarePasskey } from '../../src/web/server/self-service/testing/software-passkey.ts';
import { Demo, HUB } from '../support/demo.ts';
import { LineSocket } from '../support/line-socket.ts';
import { processesOf } from '../support/role-processes.ts';
import { portsOfProcess } from '../support/tcp-connections.ts';
import { waitFor, waitForEqual } from '../support/wait.ts';

const onLinux = { skip: !CAN_SHARE_PORTS && 'this system runs one access process' };
const ALL = [0, 1, 2] as const;
const demo = await Demo.start({ users: 6, takeover: 'long', accessProcesses: ALL.length });
after(() => demo.stop());
await demo.waitUntilHealthy();
const { address, ports } = demo.description;
const origin = `https://localhost:${ports.selfService}`;
const userOf = (number: number): string => `user${number}@example.test`;
const basic = (number: number): string => `Basic ${btoa(`${userOf(number)}:demo`)}`;

function placeOf(id: number): SiblingPlace {
  return JSON.parse(/HOLDFAST_SIBLING=([^\0]+)/.exec(readFileSync(`/proc/${id}/environ`, 'utf8'))?.[1] ?? '');
}

function processAt(index: number): number {
  const found = processesOf(demo.processGroup(HUB), 'access').find((id) => placeOf(id).index === index);
  return found ?? assert.fail(`no process ${index}`);
}

async function metric(pattern: string): Promise<number> {
  const authorization = `Bearer ${readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim()}`;
  const lines = await (await fetch(`http://${address}:${ports.api}/metrics`, { headers: { authorization } })).text();
  return Number(new RegExp(`^holdfast_${pattern} (\\d+)$`, 'm').exec(lines)?.[1] ?? assert.fail(lines));
}

const untilHealthy = () =>
  waitForEqual('the host serves', async () => (await fetch(`http://${address}:${ports.api}/health`)).status, 200);

/** The kernel chooses the process, so this connects until it has chosen the wanted one. */
function connectTo<S extends { readonly localPort?: number | undefined; destroy(): void }>(
  index: number,
  open: () => Promise<S>,
): Promise<S> {
  return waitFor(`process ${index} accepts a connection`, async () => {
    const id = processAt(index);
    for (let attempt = 0; attempt < 10; attempt += 1) {
      const socket = await open();
      if (portsOfProcess(id, 'remote').has(socket.localPort ?? 0)) return socket;
      socket.destroy();
    }
    return undefined;
  });
}

async function greeted(t: TestContext, port: number): Promise<LineSocket> {
  const socket = await LineSocket.open(address, port, HANG_LIMIT_MS);
  t.after(() => socket.destroy());
  const greeting = await socket.readLine();
  if (/^(\* |\+)OK/.test(greeting)) return socket;
  socket.destroy();
  throw new Error(greeting);
}

const mailClient = (t: TestContext, index: number, port = ports.imap) => connectTo(index, () => greeted(t, port));

async function imap(socket: LineSocket, command: string): Promise<string> {
  socket.write(`a ${command}\r\n`);
  for (;;) {
    const line = await socket.readLine();
    if (/^(a|\+) /.test(line)) return line;
  }
}

async function idler(t: TestContext, index: number, user: number): Promise<LineSocket> {
  const socket = await mailClient(t, index);
  for (const command of [`LOGIN ${userOf(user)} demo`, 'SELECT INBOX']) assert.match(await imap(socket, command), /OK/);
  await imap(socket, 'IDLE');
  return socket;
}

async function untilClosed(socket: LineSocket): Promise<void> {
  await assert.rejects(async () => {
    for (;;) await socket.readLine();
  }, /closed|ECONNRESET/);
}

async function http(index: number, line: string, authorization: string, body?: string): Promise<IncomingMessage> {
  const socket = await connectTo(index, async () => {
    const opened = connect({ host: address, port: ports.selfService, rejectUnauthorized: false });
    await once(opened, 'secureConnect');
    return opened;
  });
  const [method, path = ''] = line.split(' ');
  const type = path.startsWith('/my/') ? 'application/json' : 'application/xml';
  const headers = { host: new URL(origin).host, origin, authorization, 'content-type': type };
  const [response] = await once(
    request({ createConnection: () => socket, method, path, headers }).end(body),
    'response',
  );
  return response;
}

async function action(index: number, name: string, input: object, session = '') {
  return JSON.parse(await text(await http(index, `POST /my/${name}`, `Bearer ${session}`, JSON.stringify(input))));
}

const events = (index: number, authorization: string) => http(index, 'GET /jmap/events', authorization);

test('access processes: logins at each: metrics, open sessions and last logins have them all', onLinux, async (t) => {
  await untilHealthy();
  const logins = () => metric(`logins_total{host="${HUB}",role="access",[^}]*"right"}`);
  const before = await logins();
  await Promise.all(ALL.map((index) => idler(t, index, 1)));
  await waitForEqual('all logins are counted', logins, before + 3);
  const rows = await demo.cmdlet('Get-MailboxAccess', { Identity: userOf(1) });
  assert.equal(rows.filter((row) => /3 connections/.test(JSON.stringify(row))).length, 1, JSON.stringify(rows));
  await idler(t, 2, 2);
  const [statistics] = await demo.cmdlet('Get-MailboxStatistics', { Identity: userOf(2) });
  assert.equal(typeof statistics?.['LastLogonTime'], 'string');
});

test('access processes: wrong passwords at each: the delay grows as at one', onLinux, async (t) => {
  for (const index of ALL) assert.match(await imap(await mailClient(t, index), `LOGIN ${userOf(1)} guess`), /^a NO/);
  const logged = async () => {
    const lines = demo
      .hostLog(HUB)
      .split('\n')
      .filter((line) => line.includes('wrong user or password'));
    return lines.map((line) => JSON.parse(line)).map(({ accessProcess, delayMs }) => [accessProcess, delayMs]);
  };
  await waitForEqual('the failures are logged', logged, [
    [1, 100],
    [2, 200],
    [3, 400],
  ]);
});

test(
  'access processes: a new password: sessions and event streams end in each at the next check',
  onLinux,
  async (t) => {
    const { session } = await action(0, 'log-in', { name: userOf(3), password: 'demo' });
    const sockets = await Promise.all(ALL.map((index) => idler(t, index, 3)));
    const streams = await Promise.all(ALL.map((index) => events(index, `Bearer ${session}`)));
    assert.deepEqual(
      streams.map(({ statusCode }) => statusCode),
      [200, 200, 200],
    );
    await demo.cmdlet('Set-Mailbox', { Identity: userOf(3), Password: 'another one' });
    const startMs = performance.now();
    await Promise.all([...sockets.map(untilClosed), ...streams.map((stream) => text(stream))]);
    t.diagnostic(`ended after ${Math.round(performance.now() - startMs)} ms`);
    for (const index of ALL) {
      assert.equal((await events(index, `Bearer ${session}`)).destroy().statusCode, 401);
      assert.match(await imap(await mailClient(t, index), `LOGIN ${userOf(3)} demo`), /^a NO/);
    }
  },
);

test("access processes: a user's event streams: her limit holds for the host", onLinux, async (t) => {
  const streams: IncomingMessage[] = [];
  t.after(() => streams.map((stream) => stream.destroy()));
  while (streams.length < requestKinds.events.perUser) streams.push(await events(streams.length % 3, basic(4)));
  assert.deepEqual(new Set(streams.map(({ statusCode }) => statusCode)), new Set([200]));
  for (const index of ALL) assert.equal((await events(index, basic(4))).destroy().statusCode, 429);
  streams[0]?.destroy();
  await waitForEqual('her place is free', async () => (await events(1, basic(4))).destroy().statusCode, 200);
});

test(
  "access processes: a passkey's challenge: another process accepts the response, and only once",
  onLinux,
  async () => {
    const passkey = softwarePasskey(origin, 'localhost');
    const { session } = await action(0, 'log-in', { name: userOf(5), password: 'demo' });
    const offer = await action(1, 'offer-passkey', { password: 'demo' }, session);
    const key = { ticket: offer.ticket, response: passkey.make(offer.options), name: 'phone' };
    assert.deepEqual(await action(2, 'add-passkey', key, session), {});
    const { ticket, options } = await action(0, 'ask-passkey', {});
    const answer = { ticket, response: passkey.sign(options) };
    const responses = await Promise.all(ALL.slice(1).map((index) => action(index, 'answer-passkey', answer)));
    assert.equal(responses.filter((response) => response.session).length, 1, JSON.stringify(responses));
    assert.match(JSON.stringify(await action(0, 'answer-passkey', answer)), /challenge has expired/);
  },
);

test("access processes: the address list's sync token: another process reports only the changes", onLinux, async () => {
  const sync = async (index: number, token: string) => {
    const parts = `<sync-token>${token}</sync-token><sync-level>1</sync-level><prop><getetag/></prop>`;
    const line = `REPORT /dav/addressbooks/${userOf(1)}/directory/`;
    const response = await http(index, line, basic(1), `<sync-collection xmlns="DAV:">${parts}</sync-collection>`);
    const body = await text(response);
    assert.equal(response.statusCode, 207, body);
    return { cards: body.match(/\.vcf</g)?.length, token: /sync-token>([^<]+)</.exec(body)?.[1] ?? '' };
  };
  const first = await sync(0, '');
  assert.equal(first.cards, 6);
  await demo.cmdlet('New-Mailbox', { Identity: 'new@example.test', Password: 'secret1' });
  for (const index of [1, 2, 0]) assert.equal((await sync(index, first.token)).cards, 1);
});

test(
  'access processes: one is killed, one hangs: the others go on, and its connections no longer count',
  onLinux,
  async (t) => {
    await demo.cmdlet('Set-PopSettings', { MaxConnections: 3 });
    t.after(() => demo.cmdlet('Set-PopSettings', { MaxConnections: 1_000 }));
    const isFull = async () => {
      for (let attempt = 0; attempt < 20; attempt += 1) await assert.rejects(greeted(t, ports.pop3), /Too many/);
    };
    const bystander = await idler(t, 2, 6);
    const logins = () => metric(`logins_total{host="${HUB}",role="access",[^}]*"right"}`);
    const before = await logins();
    const clients = [];
    for (const index of ALL) clients.push(await mailClient(t, index, ports.pop3));
    for (const [index, signal] of [
      [0, 'SIGKILL'],
      [1, 'SIGSTOP'],
    ] as const) {
      await isFull();
      process.kill(processAt(index), signal);
      await untilClosed(clients[index] ?? assert.fail());
      await mailClient(t, index, ports.pop3);
    }
    await isFull();
    await untilHealthy();
    assert.ok((await logins()) >= before, 'the counters do not fall');
    bystander.write('DONE\r\n');
    assert.match(await imap(bystander, 'NOOP'), /^a OK/);
    assert.doesNotMatch(demo.hostLog(HUB), /cannot listen|cannot share/);
  },
);

test(
  'access processes: another instance has a port that is switched on: it is reported, and then taken over',
  onLinux,
  async (t) => {
    await demo.cmdlet('Set-PopSettings', { Enabled: false });
    const other = createServer((socket) => socket.end('other\r\n'));
    t.after(() => other.close());
    await listenAt(other, { address, port: ports.pop3 }, true);
    await demo.cmdlet('Set-PopSettings', { Enabled: true });
    const faults = async () =>
      JSON.stringify(await demo.cmdlet('Test-ReplicationHealth')).match(/has the port/g)?.length;
    await waitForEqual('the port is reported once', faults, 1);
    for (let attempt = 0; attempt < 20; attempt += 1) await assert.rejects(greeted(t, ports.pop3), /other/);
    other.close();
    for (const index of ALL) await mailClient(t, index, ports.pop3);
  },
);

test(
  'access processes: their shared folder is deleted: they get a new one, which is removed with the host',
  onLinux,
  async (t) => {
    const folder = (): string => placeOf(processAt(1)).folder;
    const deleted = folder();
    rmSync(deleted, { recursive: true });
    process.kill(processAt(2), 'SIGKILL');
    const replacement = await waitFor('a new folder', async () => (folder() === deleted ? undefined : folder()));
    for (const index of ALL) await idler(t, index, 6);
    await demo.stopHost(HUB);
    assert.equal(existsSync(replacement), false);
  },
);
