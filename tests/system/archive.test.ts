/**
 * The archive in a folder, on real processes. One cluster goes through all of it, since each story needs the past that
 * those before it have made: a base, a move, a takeover, deleted mail.
 */

import assert from 'node:assert/strict';
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { keyFileText } from '../../src/replication/archive/archive-key.ts';
import { Demo, otherNode, type Row, STORAGE_GROUP } from '../support/demo.ts';
import type { ImapClient } from '../support/imap-client.ts';
import { appendNumbers, numbersIn, range, signIn } from '../support/numbered-mail.ts';
import { lsnOf } from '../support/position.ts';
import { runHoldfast } from '../support/program.ts';
import { storedEvent } from '../support/stored-event.ts';
import { waitFor } from '../support/wait.ts';

const BODY_BYTES = 20_000;
const LARGE_BYTES = 6_000_000;
/** Keeps a restore point clear of the changes before it. A longer pause does no harm. */
const APART_MS = 1_100;

const folder = mkdtempSync(join(tmpdir(), 'holdfast-archive-'));
const [store, key] = [join(folder, 'share', 'mail'), join(folder, 'archive.key')];
let demo: Demo;
let address: string;

before(async () => {
  demo = await Demo.start({ users: 2 });
  await demo.waitUntilHealthy();
  address = demo.description.users[0]?.address ?? '';
});
after(async () => {
  await demo.stop();
  rmSync(folder, { recursive: true, force: true });
});

async function holdfast(...words: string[]): Promise<{ code: number | null; said: string }> {
  const all = words[0] === 'restore' ? words : [...words, '--data', demo.folder];
  const { code, stdout, stderr } = await runHoldfast(all, { cwd: folder });
  return { code, said: stderr + stdout.toString() };
}

async function mustSay(code: number, pattern: RegExp, ...words: string[]): Promise<string> {
  const ended = await holdfast(...words);
  assert.match(ended.said, pattern);
  assert.equal(ended.code, code, ended.said);
  return ended.said;
}

async function asUser<T>(work: (client: ImapClient) => Promise<T>): Promise<T> {
  const client = await signIn(demo);
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

const append = (first: number, last: number) =>
  asUser((client) => appendNumbers(client, range(first, last), BODY_BYTES));

function untilRow(what: string, isSo: (row: Row) => boolean): Promise<Row> {
  return waitFor(what, async () => {
    const [row = {}] = await demo.cmdlet('Get-Archive');
    if (isSo(row)) return row;
    throw new Error(JSON.stringify(row));
  });
}

/** With all that is acknowledged. A status may be a moment old; a backup tells where the log ends now. */
async function untilArchived(): Promise<Row> {
  const [backup] = await demo.cmdlet('Backup-StorageGroup', {
    Identity: STORAGE_GROUP,
    Path: join(folder, 'backup'),
    Source: 'Active',
  });
  const end = lsnOf(backup?.['LastPosition']);
  return await untilRow(
    'all is archived',
    (row) => row['Status'] === 'Healthy' && lsnOf(row['ArchivedPosition']) >= end,
  );
}

function filesIn(root: string): readonly string[] {
  const entries = readdirSync(root, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
}

test('archive: enabled from a shell: the key is made there once, and a base follows', async () => {
  await asUser(async (client) => {
    await appendNumbers(client, [1000], LARGE_BYTES);
    await client.ok('SELECT INBOX');
    await client.ok('UID MOVE 1:* Archive');
  });
  await append(1, 10);
  await mustSay(0, /Status +: Disabled/, 'Get-Archive');
  const enable = ['Enable-Archive', '-To', store, '-KeyFile', 'archive.key'];
  await mustSay(0, /Archive all storage groups/, ...enable, '-WhatIf');
  assert.deepEqual(readdirSync(folder), []);
  await mustSay(0, new RegExp(`A new key is in ${key}. Keep a copy`), ...enable);
  const text = readFileSync(key, 'utf8');
  assert.equal(statSync(key).mode & 0o777, 0o600);
  await mustSay(0, /Passed/, 'Test-Archive');
  const { History: history } = await untilArchived();

  await mustSay(0, /^The archive in .* was enabled already/, ...enable);
  await mustSay(1, /file is deleted.*with another key/s, ...enable.with(-1, 'other.key'));
  assert.deepEqual([readFileSync(key, 'utf8'), existsSync(join(folder, 'other.key'))], [text, false]);
  assert.deepEqual(readdirSync(store).sort(), ['.unfinished', history]);
  const digits = /key-([0-9a-f]{64})/.exec(text)?.[1] ?? '';
  for (const file of filesIn(demo.folder).filter((path) => /\/(log|audit|witness)\/|\.json$/.test(path)))
    assert.ok(!existsSync(file) || !readFileSync(file).includes(digits), file);
});

test('archive: a move, and the death of the active node: it goes on, and a drill passes', async () => {
  const first = await demo.waitUntilHealthy();
  await append(11, 20);
  const move = { Identity: 'mbx01', TargetMachine: otherNode(first), MoveComment: 'for the test' };
  await demo.cmdlet('Move-ClusteredMailboxServer', move);
  await append(21, 30);
  await demo.kill(await demo.waitUntilHealthy());
  await demo.waitForActive();
  await append(31, 40);
  await mustSay(0, /Warning: .* does not answer, so it has not tested/, 'Set-Archive');
  await demo.startHost(otherNode(first));
  await demo.waitUntilHealthy();
  await untilArchived();
  await mustSay(0, /100 % of .*Passed/s, 'Test-Archive');
  await untilRow('the drill is shown', (row) => row['LastDrillResult'] === 'Passed');
});

test('archive: mail is deleted: it comes back as of the second before, large messages of base and log too', async () => {
  const event = storedEvent(demo, 'meeting');
  await event.put();
  const point = await asUser(async (client) => {
    await appendNumbers(client, [1001], LARGE_BYTES);
    await client.ok('SELECT INBOX');
    await client.ok('UID MOVE * Archive');
    const archived = lsnOf((await untilArchived())['ArchivedPosition']);
    const time = new Date().toISOString();
    // A deletion has no timestamp. It is dated by the copies' last poll of the log, so they must poll after `time`.
    await client.ok('STORE 1 +FLAGS.SILENT (\\Answered)');
    await untilRow('a later change is archived', (row) => lsnOf(row['ArchivedPosition']) > archived);
    for (const [name, numbers] of Object.entries({ INBOX: '6:35', Archive: '1:*' })) {
      await client.ok(`SELECT ${name}`);
      await client.ok(`STORE ${numbers} +FLAGS.SILENT (\\Deleted)`);
      await client.ok('EXPUNGE');
    }
    return time;
  });
  await event.remove();
  await untilArchived();
  const [now] = await demo.cmdlet('Restore-Mailbox', { Identity: address });
  assert.deepEqual([now?.['Restored'], now?.['InBackup']], [0, 10]);
  const [earlier] = await demo.cmdlet('Restore-Mailbox', { Identity: address, RestorePoint: point });
  assert.deepEqual([earlier?.['Restored'], earlier?.['AlreadyThere']], [33, 10]);
  assert.equal(await event.get(), event.content);
  await event.remove();
  await asUser(async (client) => {
    assert.deepEqual(await numbersIn(client, 'INBOX', BODY_BYTES), range(1, 40));
    assert.deepEqual(await numbersIn(client, 'Archive', LARGE_BYTES), [1000, 1001]);
  });
  const tooEarly = { Identity: address, RestorePoint: '2020-01-01T00:00:00Z' };
  await assert.rejects(demo.cmdlet('Restore-Mailbox', tooEarly), /the archive begins at/);
});

test('archive: holdfast restore: gives a copy or a Maildir with the key, and nothing without it', async () => {
  await untilArchived();
  const restore = ['restore', '--from', 'share/mail', '--to'];
  writeFileSync(join(folder, 'wrong.key'), keyFileText(Buffer.alloc(32)));
  await mustSay(1, /encrypted archive. Give --key/, ...restore, 'copy');
  await mustSay(1, /there is no such file/, ...restore, 'copy', '--key', 'lost.key');
  await mustSay(1, /written with another key/, ...restore, 'copy', '--key', 'wrong.key');
  await mustSay(1, /no such mailbox/, ...restore, 'copy', '--key', key, '--mailbox', 'nobody@example.test');
  await mustSay(1, /no branch 1 of it. Its newest branch is 0/, ...restore, 'copy', '--key', key, '--branch', '1');
  assert.deepEqual(
    readdirSync(folder).filter((name) => name.includes('copy')),
    [],
  );
  await mustSay(0, /First Storage Group as of/, ...restore, 'copy', '--key', key);
  const checked = await runHoldfast(['eseutil', '/g', join(folder, 'copy')]);
  assert.equal(checked.code, 0, checked.stderr + checked.stdout.toString());
  await mustSay(0, /: 42 messages/, ...restore, 'maildir', '--key', key, '--mailbox', address);
  assert.equal(filesIn(join(folder, 'maildir')).filter((file) => statSync(file).size >= LARGE_BYTES).length, 2);
});

test('archive: the store is away: mail is served, the status says why, and it catches up', async () => {
  renameSync(store, `${store}.away`);
  await append(41, 50);
  const failed = await untilRow('it fails', (row) => row['Status'] === 'Failed' && Number(row['SecondsBehind']) > 0);
  assert.match(String(failed['Failure']), /is missing.*mounted/);
  await mustSay(1, /cannot use it/, 'Set-Archive');
  await demo.cmdlet('Set-Archive', { Keep: '60d' });
  assert.ok(!existsSync(store));
  renameSync(`${store}.away`, store);
  assert.equal((await untilArchived())['Keep'], '60.00:00:00');
  const [row] = await demo.cmdlet('Restore-Mailbox', { Identity: address });
  assert.equal(row?.['InBackup'], 52);
});

test('archive: a chunk is damaged: the drill fails and names it, and the next base heals it', async () => {
  const { LastBase: base } = await untilArchived();
  const chunks = filesIn(store).filter((file) => file.includes('/chunks/'));
  const [chunk = ''] = chunks.toSorted((one, other) => statSync(other).size - statSync(one).size);
  const bytes = readFileSync(chunk);
  writeFileSync(chunk, bytes.with(-20, (bytes.at(-20) ?? 0) ^ 1));
  assert.ok((await mustSay(1, /Failed/, 'Test-Archive', '-Format', 'List')).includes(chunk));
  await untilRow('there is a new base', (row) => row['LastBase'] !== base && row['Work'] === null);
  await mustSay(0, /Passed/, 'Test-Archive');
});

test('archive: a copy is seeded from it: that copy serves all the mail', async () => {
  const active = await demo.waitUntilHealthy();
  await demo.cmdlet('Suspend-StorageGroupCopy', { Identity: STORAGE_GROUP });
  // Once this is acknowledged, the register no longer has the copy in sync.
  await append(51, 55);
  const update = ['Update-StorageGroupCopy', STORAGE_GROUP, '-DeleteExistingFiles', '-FromArchive'];
  await mustSay(0, /fetching the base of .* from the archive.*\n\d\.\d MiB came over the network/s, ...update);
  await demo.waitUntilHealthy();
  await demo.cmdlet('Move-ClusteredMailboxServer', {
    Identity: 'mbx01',
    TargetMachine: otherNode(active),
    MoveComment: 'for the test',
  });
  assert.deepEqual(await asUser((client) => numbersIn(client, 'INBOX', BODY_BYTES)), range(1, 55));
});

test('archive: whoever has the store: sees no address, subject or name of a storage group', async () => {
  await untilArchived();
  const files = filesIn(store).filter((file) => !file.includes('.unfinished'));
  assert.ok(files.length > 10);
  for (const file of files) {
    const text = `${file.slice(store.length)} ${readFileSync(file, 'latin1')}`;
    assert.doesNotMatch(text, /example\.test|Subject|number 1|Storage.Group|mbx01|x{20}/i, file);
  }
});

test('archive: disabled, and enabled again: what was there stays, and times before can be restored', async () => {
  const { History: first } = await untilArchived();
  await pause(APART_MS);
  const point = new Date().toISOString();
  await mustSay(0, /stays there/, 'Disable-Archive');
  await mustSay(1, /no archive is enabled/, 'Test-Archive');
  await append(56, 60);
  await mustSay(0, /Warning: .* has an earlier archive of this cluster/, 'Enable-Archive', store, key);
  assert.notEqual((await untilArchived())['History'], first);
  const counts = async (until: object) =>
    (await demo.cmdlet('Restore-Mailbox', { Identity: address, ...until }))[0]?.['InBackup'];
  assert.deepEqual([await counts({}), await counts({ RestorePoint: point })], [62, 57]);
});

test('archive: a mailbox has moved to a new storage group: that is archived too, and its past is in the old one', async () => {
  await pause(APART_MS);
  const point = new Date().toISOString();
  await demo.cmdlet('New-StorageGroup', { Identity: 'Second', Server: 'mbx01' });
  await demo.cmdlet('Move-Mailbox', { Identity: [address], TargetDatabase: 'Second' });
  await mustSay(0, /Second +Passed/, 'Test-Archive');
  for (const source of [{ SourceStorageGroup: STORAGE_GROUP }, {}]) {
    const [row] = await demo.cmdlet('Restore-Mailbox', { Identity: address, RestorePoint: point, ...source });
    assert.deepEqual([row?.['InBackup'], row?.['AlreadyThere']], [62, 62]);
  }
});
