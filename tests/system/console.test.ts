/** The console of real hosts: who comes by name gets in, and reads what has happened, while machines die. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { keyFileText } from '../../src/replication/archive/archive-key.ts';
import { Demo, HUB, NODES, STORAGE_GROUP } from '../support/demo.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';

const login = { name: 'anna', password: 'twelve letters' };

let demo: Demo;
before(async () => {
  demo = await Demo.start({ users: 2 });
  await demo.waitUntilHealthy();
});
after(() => demo.stop());

async function ask(path: string, session = '', body?: object): Promise<Response> {
  return await fetch(`http://127.0.0.1:${demo.description.ports.api}${path}`, {
    headers: { accept: 'text/html', 'content-type': 'application/json', authorization: `Bearer ${session}` },
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  });
}

async function logIn(): Promise<string> {
  const answer = await ask('/api/v1/session', '', login);
  assert.equal(answer.status, 200);
  return ((await answer.json()) as { session: string }).session;
}

function token(): string {
  return readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim();
}

test('metrics: of real hosts: promtool finds no fault', { skip: skipWithout(['promtool']) }, async () => {
  const input = await waitFor('the turns of processes are told', async () => {
    const page = await (await ask('/metrics', token())).text();
    return /^holdfast_turn_seconds\{.*quantile="1"/m.test(page) ? page : undefined;
  });
  const { status, stdout, stderr } = spawnSync('promtool', ['check', 'metrics'], { input, encoding: 'utf8' });
  assert.deepEqual([status, stdout + stderr], [0, '']);
});

test('archive: of real hosts: no check fails before it or with it, and base and drill show in the metrics', async () => {
  const checks = async (): Promise<readonly unknown[]> =>
    (await demo.cmdlet('Test-ReplicationHealth'))
      .filter((row) => /^(Archive|Backup)/.test(String(row['Check'])))
      .map((row) => row['Error'] ?? row['Check']);
  const untilMetric = (line: RegExp) =>
    waitFor(line.source, async () => line.test(await (await ask('/metrics', token())).text()) || undefined);
  assert.deepEqual(await checks(), ['Backup']);
  await demo.cmdlet('Enable-Archive', { To: join(demo.folder, 'archive'), KeyFile: keyFileText(Buffer.alloc(32, 1)) });
  assert.deepEqual(await checks(), ['ArchiveLag', 'ArchiveDrill', 'Backup']);
  await untilMetric(/^holdfast_archive_last_base_timestamp_seconds\{/m);
  await demo.cmdlet('Test-Archive');
  await untilMetric(/^holdfast_archive_last_drill_passed\{.*\} 1$/m);
  assert.deepEqual(await checks(), ['ArchiveLag', 'ArchiveDrill', 'Backup']);
  await demo.cmdlet('Disable-Archive');
});

test('lists: cut, over HTTP: the objects as ever, and a warning beside them', async () => {
  const answer = await ask('/api/v1/commands/Get-Mailbox', token(), { ResultSize: 1 });
  const { rows, warnings } = (await answer.json()) as { rows: unknown[]; warnings: string[] };
  assert.equal(rows.length, 1);
  assert.match(warnings.join(), /^Not shown: \d+ of \d+ mailboxes/);
});

interface Story {
  readonly from: string;
  readonly to: string;
  readonly unservedMs: number | null;
}

test('console: of real hosts: a page for browsers, a login by name, and the story of a takeover', async () => {
  assert.match(await (await ask('/')).text(), /^<!doctype html>/);
  await demo.cmdlet('Add-ExchangeAdministrator', {
    Identity: login.name,
    Role: 'ViewOnlyAdmin',
    Password: login.password,
  });
  await waitFor('the hub has heard of her', async () =>
    (await ask('/api/v1/session', '', login)).status === 200 ? true : undefined,
  );
  const session = await logIn();
  const order = await ask('/api/v1/commands/Dismount-Database', session, { Identity: STORAGE_GROUP });
  assert.equal(order.status, 403);

  const [first, second] = NODES;
  await demo.kill(first);
  const story = await waitFor('the takeover is told', async () => {
    const [latest] = (await (await ask('/api/v1/takeovers', session)).json()) as Story[];
    return typeof latest?.unservedMs === 'number' ? latest : undefined;
  });
  assert.deepEqual([story.from, story.to], [first, second]);
  assert.ok((story.unservedMs ?? 0) > 1_000, 'the grace alone is longer');

  // Too few votes are left to read the register.
  await demo.kill(second);
  const [kept] = (await (await ask('/api/v1/takeovers', await logIn())).json()) as Story[];
  assert.deepEqual([kept?.from, kept?.to], [first, second], `${HUB} remembers it`);
});
