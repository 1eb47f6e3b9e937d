import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { runOnFastPath } from './fast-path-client.ts';
import { FastPathListener, type FastPathListenerOptions } from './fast-path-listener.ts';
import { fastPathSocket } from './fast-path-protocol.ts';
import { runShell } from './shell.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-nearby-'));
after(() => rmSync(root, { recursive: true }));

const TOKEN = 'the token';
const BUILD = 'this build';
const HOST = clusterFiles.host(root, 'hub1');
const ROW = { Name: 'Second \u202eGroup', Server: 'mbx01', Replicated: 'NonShared', Mode: 'sync', ActiveCopy: 'a' };

mkdirSync(HOST);
mkdirSync(clusterFiles.administrator(root));
writeFileSync(clusterFiles.token(root), `${TOKEN}\n`);
writeFileSync(clusterFiles.marker(root), JSON.stringify({ hosts: ['gone', 'hub1'] }));

type Command = FastPathListenerOptions['command'];

const answering =
  (response: object): Command =>
  async () =>
    Buffer.from(JSON.stringify(response));

async function openFrontEnd(context: TestContext, command: Command, build = BUILD): Promise<void> {
  const path = hostFiles.commands(HOST);
  const tokenSha256 = () => createHash('sha256').update(TOKEN).digest('hex');
  const listener = new FastPathListener({ path, build, tokenSha256, command, logger: silentLogger });
  listener.start();
  context.after(() => listener.stop());
  while (!existsSync(path)) await new Promise(setImmediate);
}

async function ask(words: string[], { isAtTerminal = false } = {}) {
  const output = { out: '', error: '' };
  const streams = { out: (text: string) => (output.out += text), error: (text: string) => (output.error += text) };
  const code = await runOnFastPath([...words, '--data', root], streams, { build: BUILD, isAtTerminal });
  return { code, ...output };
}

test('command nearby: a table, a list, JSON: as the shell prints them', async (context) => {
  const requests: unknown[] = [];
  await openFrontEnd(context, async (body, reportProgress) => {
    requests.push(JSON.parse(body.toString('utf8')));
    reportProgress('half of it');
    return Buffer.from(JSON.stringify({ rows: [ROW] }));
  });
  const table = await ask(['get-storagegroup', 'mbx01\\Second', 'Group']);
  assert.deepEqual(requests, [{ command: 'Get-StorageGroup', parameters: { Identity: 'mbx01\\Second Group' } }]);
  assert.match(table.out, /^Name +Server .*\n-+ .*\nSecond \\u\{202e\}Group +mbx01 /);
  assert.deepEqual([table.code, table.error], [0, 'half of it\n']);
  assert.match((await ask(['Get-StorageGroup', '-Format', 'List'])).out, /\nName +: Second/);
  assert.equal(JSON.parse((await ask(['Get-StorageGroup', '--format=json'])).out)[0].Name, ROW.Name);
});

test('command nearby: a warning, what would be done, a refusal, a failed check: words and exit code', async (context) => {
  const path = hostFiles.commands(HOST);
  await openFrontEnd(context, answering({ rows: [], whatIf: 'Change it' }));
  const whatIf = await ask(['Set-StorageGroup', 'mbx01\\x', '-CircularLoggingEnabled:', '-WhatIf']);
  assert.deepEqual([whatIf.code, whatIf.out], [0, 'What if: Change it.\n']);
  assert.match(whatIf.error, /^Warning: -CircularLoggingEnabled: has no value/);
  const unknown = await ask(['Get-Nonsense']);
  assert.equal(unknown.code, 1);
  assert.match(unknown.error, /^Cannot run "Get-Nonsense": there is no such command\..*\n$/);
  assert.ok(existsSync(path));
});

test('command nearby: the host refuses, or a check fails: exit code 1', async (context) => {
  await openFrontEnd(context, async (body) => {
    if (body.includes('Test-')) return Buffer.from(JSON.stringify({ rows: [{ Server: 'a' }] }));
    throw new Problem('NotFound', 'Cannot find it: there is\nnone.');
  });
  assert.deepEqual(await ask(['Get-Mailbox']), { code: 1, out: '', error: 'Cannot find it: there is\\u{a}none.\n' });
  assert.equal((await ask(['Test-ReplicationHealth'])).code, 0);
  const quiet = await ask(['Test-ReplicationHealth', '-Quiet']);
  assert.deepEqual([quiet.code, quiet.out], [1, '']);
  assert.match(quiet.error, /^Server +Check.*\n.*\na/);
});

test('command nearby: -Quiet and all is well: not a word, also as JSON', async (context) => {
  await openFrontEnd(context, answering({ rows: [] }));
  assert.deepEqual(await ask(['Test-ReplicationHealth', '-Quiet', '-Format', 'Json']), { code: 0, out: '', error: '' });
});

test('command nearby: help: the same text as without a host', async (context) => {
  await openFrontEnd(context, answering({}));
  for (const words of [
    ['Get-Help', 'New-Mailbox'],
    ['New-Mailbox', '-?'],
    ['Get-Command', '*Mailbox'],
  ]) {
    let text = '';
    const secrets = () => assert.fail('no password is asked for');
    await runShell(words, { out: (part) => (text += part), error: assert.fail, ask: undefined, secrets });
    assert.equal((await ask(words)).out, text);
  }
});

test('command nearby: it wants a person, a file or a password, or somebody else is meant: nothing is done', async (context) => {
  await openFrontEnd(context, () => assert.fail('nothing is done'));
  const move = ['Move-ClusteredMailboxServer', 'mbx01', '-TargetMachine', 'b', '-MoveComment', 'x'];
  assert.equal((await ask(move, { isAtTerminal: true })).code, undefined);
  assert.equal((await ask([...move, '-Confirm'])).code, undefined);
  assert.equal((await ask(['New-Mailbox', 'a@b.test', '-Password'])).code, undefined);
  assert.equal((await ask(['New-Mailbox', '-FromCsv', 'people.csv'])).code, undefined);
  writeFileSync(clusterFiles.token(root), 'another');
  context.after(() => writeFileSync(clusterFiles.token(root), TOKEN));
  assert.equal((await ask(['Get-Mailbox'])).code, undefined);
});

test('command nearby: a service of another build, a dead one, none: nothing is done', async (context) => {
  assert.equal((await ask(['Get-Mailbox'])).code, undefined);
  writeFileSync(hostFiles.commands(HOST), '');
  assert.equal((await ask(['Get-Mailbox'])).code, undefined);
  await openFrontEnd(context, () => assert.fail('nothing is done'), 'another build');
  assert.equal((await ask(['Get-Mailbox'])).code, undefined);
});

test('command nearby: a folder so deep that the system would cut the path of a socket off: there is none', () => {
  assert.equal(fastPathSocket('/data/hub1'), '/data/hub1/commands.socket');
  assert.equal(fastPathSocket(`/data/${'ü'.repeat(45)}`), undefined);
});

test('command nearby: the host dies in the middle: nobody knows how it ended', async (context) => {
  const server = createServer((socket) => {
    socket.write(`${JSON.stringify({ build: BUILD })}\n`);
    socket.once('data', () =>
      socket.end(`${JSON.stringify({ type: 'begins', command: 'Set-Mailbox', withinMs: 9_000 })}\n`),
    );
  });
  await new Promise<void>((done) => server.listen(hostFiles.commands(HOST), done));
  context.after(() => server.close());
  await assert.rejects(ask(['set-mailbox', 'a@b.test']), { code: 'OutcomeUnknown', message: /how Set-Mailbox ended/ });
});
