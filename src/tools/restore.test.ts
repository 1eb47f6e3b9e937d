import assert from 'node:assert/strict';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runToEnd } from '../base/async/turns.ts';
import { decodeCheckedJson } from '../base/checked-json.ts';
import { sleep } from '../base/clock.ts';
import { silentLogger } from '../base/logger.ts';
import { formatLsn } from '../base/lsn.ts';
import { isProblem } from '../base/problem.ts';
import { SeededRandom } from '../base/random.ts';
import { cardText } from '../dav/testing/dav-world.ts';
import { openBackupFolder } from '../platform/disk/backup-folder.ts';
import { CopyFolder } from '../platform/disk/copy-folder.ts';
import { machineClock, yieldTurn } from '../platform/process/machine.ts';
import type { BackupFolder } from '../replication/backup/backup-folder.ts';
import type { BackupType } from '../replication/backup/backup-manifest.ts';
import { CopyFiles } from '../replication/copy-files.ts';
import { CopyParts } from '../replication/copy-parts.ts';
import { takeSnapshot } from '../store/snapshot.ts';
import { parseRestorePoint } from '../transfer/restore/restore-point.ts';
import { FILE_BYTES, LoneCopy } from '../transfer/testing/lone-copy.ts';
import { runRestore } from './restore.ts';

test('backup: full and incremental: restored, the digest is that of the copy', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.work(1);
  const said: string[] = [];
  const full = await world.backUp('Full', (line) => said.push(line));
  assert.match(
    said.join('\n'),
    /^taking a snapshot\n0 % of [\d.]+ MiB\n(.*\n)*100 % of .* 0 s left\ncopying the log from .*\n0 % of (.*\n)+100 % of .*$/,
  );
  assert.equal((await world.restore('first')).digest, await world.digestAt(full.endLsn));
  await world.work(2);
  await world.backUp('Incremental');
  await world.startEpoch(3);
  await world.work(3);
  const told: string[] = [];
  const last = await world.backUp('Incremental', (line) => told.push(line));
  assert.match(told.join('\n'), /^copying the log from .*\n0 % of .*\n(\d0 % of .*\n)+100 % of .* 0 s left$/);
  assert.equal(last.endLsn, world.files.endLsn);
  const restored = await world.restore('second');
  assert.deepEqual([restored.lsn, restored.digest], [last.endLsn, await world.digestAt(last.endLsn)]);
});

test('backup: a restored copy: says that it comes from a backup, whatever becomes of it', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.work(1);
  const full = await world.backUp('Full');
  await world.restore('there');
  const note = decodeCheckedJson(readFileSync(join(world.root, 'there', 'damaged.json')));
  assert.deepEqual([note?.['restored'], note?.['lsn']], [true, full.endLsn]);
});

test('backup: the note of a restored copy rots and the scrub has it written again: it still says where it comes from', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.work(1);
  const full = await world.backUp('Full');
  await world.restore('there');
  const root = join(world.root, 'there');
  const { files, parts, close } = await openRestored(root);
  writeFileSync(join(root, 'damaged.json'), 'rot');
  assert.equal(await parts.rewriteNote('damaged.json'), true);
  await close();
  const note = decodeCheckedJson(readFileSync(join(root, 'damaged.json')));
  assert.deepEqual([note?.['restored'], note?.['lsn']], [true, full.endLsn]);
  assert.ok(files.isRestored);
  const again = await openRestored(root);
  assert.ok(again.files.isRestored && again.files.isComplete, 'an administrator may let it lead');
  await again.close();
});

async function openRestored(root: string): Promise<{ files: CopyFiles; parts: CopyParts; close: () => Promise<void> }> {
  const storage = new CopyFolder(root, takeSnapshot);
  const files = new CopyFiles({
    circularLogging: false,
    fileSizeBytes: FILE_BYTES,
    storage,
    clock: machineClock,
    random: new SeededRandom(1),
    logger: silentLogger,
    yieldTurn,
    committedLsn: () => 0,
  });
  await files.open();
  const close = async (): Promise<void> => {
    await files.close();
    await storage.close();
  };
  return { files, parts: new CopyParts(files, storage.disk, (step) => step()), close };
}

test('backup: restored to every record of a history: each is the replay up to it', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  const full = await world.backUp('Full');
  await world.work(1);
  await world.backUp('Incremental');
  await world.startEpoch(2);
  await world.work(2);
  const last = await world.backUp('Incremental');
  const lsns: number[] = [];
  for await (const item of world.files.log.reader.readFile(1)) if (item.type === 'record') lsns.push(item.lsn);
  const wanted = lsns.filter((lsn) => lsn >= full.startLsn && lsn <= last.endLsn);
  assert.ok(wanted.length > 15);
  for (const lsn of wanted) {
    const restored = await world.restore(`at-${lsn}`, formatLsn(lsn));
    assert.deepEqual([restored.lsn, restored.digest], [lsn, await world.digestAt(lsn)]);
  }
  await assert.rejects(world.restore('beyond', formatLsn(last.endLsn + 1)), { code: 'BackupMissing' });
  await assert.rejects(world.restore('before', formatLsn(full.startLsn - 1)), { code: 'BackupMissing' });
});

test('backup: restored to a time: a clock was weeks ahead for a while before: nothing behind that is missing', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.backUp('Full');
  world.wallMs += 1_296_000_000;
  await world.startEpoch(2);
  await world.work(1);
  world.wallMs -= 1_296_000_000;
  await world.startEpoch(3);
  await world.work(2);
  const before = world.files.endLsn;
  const time = new Date(world.wallMs).toISOString();
  world.wallMs += 60_000;
  await world.startEpoch(4);
  await world.work(3);
  await world.backUp('Incremental');
  assert.equal((await world.restore('then', time)).lsn, before);
});

test('backup: restored to a time: ends before the first record that is known to be later', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.backUp('Full');
  await world.work(1);
  const before = world.files.endLsn;
  const time = new Date(world.wallMs).toISOString();
  world.wallMs += 60_000;
  await world.startEpoch(2);
  await world.work(2);
  await world.backUp('Incremental');
  assert.equal((await world.restore('then', time)).lsn, before);
  await assert.rejects(world.restore('ago', '2026-11-22T11:00:00Z'), { code: 'BackupMissing' });
});

test('backup: one flipped byte in any file: found before anything is restored', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.work(1);
  await world.backUp('Full');
  await world.work(2);
  await world.backUp('Incremental');
  const random = new SeededRandom(7);
  const names = readdirSync(world.backups, { recursive: true, encoding: 'utf8' }).map((name) =>
    join(world.backups, name),
  );
  const paths = names.filter((path) => statSync(path).isFile());
  assert.ok(paths.length >= 6);
  for (const path of paths) {
    const good = readFileSync(path);
    const bad = Buffer.from(good);
    const at = random.below(bad.length);
    bad[at] = (bad[at] ?? 0) ^ (1 << random.below(8));
    writeFileSync(path, bad);
    await assert.rejects(world.restore('damaged'), (error) => isProblem(error, 'BackupDamaged'), path);
    assert.ok(!existsSync(join(world.root, 'damaged')));
    writeFileSync(path, good);
  }
  rmSync(paths.find((path) => path.endsWith('.pack')) ?? '');
  await assert.rejects(world.restore('missing'), { code: 'BackupDamaged' });
});

test('backup: killed at any moment: an unfinished backup counts for nothing and harms none', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.work(1);
  const full = await world.backUp('Full');
  await world.work(2);
  // What a kill leaves: some of the files, no manifest.
  cpSync(join(world.backups, full.id), join(world.backups, '20261122T130000Z-incremental'), { recursive: true });
  rmSync(join(world.backups, '20261122T130000Z-incremental', 'manifest.json'));
  assert.equal((await world.restore('same')).lsn, full.endLsn);
  const next = await world.backUp('Incremental');
  assert.equal(next.baseId, full.id);
  assert.equal((await world.restore('more')).lsn, next.endLsn);
});

test('backup: a disk that fails in the middle: no backup, nothing left behind', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.work(1);
  await world.files.commitMounted(world.store);
  const folder = openBackupFolder(world.backups, world.clock);
  let written = 0;
  const failing: BackupFolder = Object.create(folder, {
    write: {
      value: (...args: Parameters<BackupFolder['write']>) => {
        written += 1;
        return written === 2 ? Promise.reject(new Error('no space')) : folder.write(...args);
      },
    },
    manifests: { value: () => folder.manifests() },
    begin: { value: (type: BackupType) => folder.begin(type) },
    abandon: { value: (id: string) => folder.abandon(id) },
  });
  await assert.rejects(
    world.upkeep.backUp(failing, 'Full', () => undefined),
    /no space/,
  );
  assert.deepEqual(readdirSync(world.backups), []);
  await world.upkeep.backUp(folder, 'Full', () => undefined);
});

test('backup: a damaged message in a pack: the backup says so instead of keeping it', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.work(1);
  await world.files.commitMounted(world.store);
  const pack = join(world.root, 'copy', 'packs', '00000001.pack');
  const bytes = readFileSync(pack);
  bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
  writeFileSync(pack, bytes);
  await assert.rejects(world.backUp('Full'), { code: 'BackupSourceDamaged' });
});

test('backup: incremental without a base, or with circular logging: refused with the reason', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await assert.rejects(world.backUp('Incremental'), { code: 'BackupNotPossible' });
  const circular = new LoneCopy(context, true);
  await circular.start();
  await circular.backUp('Full');
  await assert.rejects(circular.backUp('Incremental'), { code: 'BackupNotPossible' });
});

test('backup: the log: stays until a backup holds it, then goes; the next increment still fits', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  for (let round = 1; round <= 75; round++) await world.work(round);
  const cut = async (): Promise<number> => {
    // The tenth commit is the one with a checkpoint.
    for (let commit = 0; commit < 10; commit++) await world.files.commitMounted(world.store);
    await world.files.truncateLog([]);
    return world.files.log.firstGeneration;
  };
  assert.ok(world.files.generation > 70, `only ${world.files.generation} files`);
  assert.equal(await cut(), 1);
  const full = await world.backUp('Full');
  await world.upkeep.noteBackup(full);
  assert.ok((await cut()) > 1);
  assert.equal(world.upkeep.facts().backups.latestFullMs, full.takenMs);
  await world.work(76);
  const next = await world.backUp('Incremental');
  assert.equal((await world.restore('all')).lsn, next.endLsn);
});

test('restore: one mailbox: a Maildir with its folders, flags, keywords and bytes', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.work(1);
  await world.backUp('Full');
  const to = join(world.root, 'maildir');
  const lines: string[] = [];
  const words = ['--from', world.backups, '--to', to, '--mailbox', 'JO@example.test'];
  await runRestore(words, (line) => lines.push(line));
  const inbox = readdirSync(join(to, 'cur')).sort();
  assert.equal(inbox.length, 3);
  assert.match(inbox[0] ?? '', /:2,Fa$/);
  assert.equal(readFileSync(join(to, 'dovecot-keywords'), 'utf8'), '0 $Work\n');
  assert.match(readFileSync(join(to, 'cur', inbox[0] ?? ''), 'latin1'), /^From: a@example.test\r\nSubject: long 1/);
  assert.ok(existsSync(join(to, '.Work 1.2026&AC4-1', 'cur')));
  assert.match(readFileSync(join(to, 'subscriptions'), 'utf8'), /^INBOX$/m);
  assert.match(lines.at(-1) ?? '', /4 messages/);
  assert.deepEqual(readdirSync(world.root).sort(), ['backups', 'copy', 'maildir']);
  await assert.rejects(
    runRestore(words, () => undefined),
    { code: 'FolderNotEmpty' },
  );
  const other = ['--from', world.backups, '--to', `${to}2`, '--mailbox', 'nobody@example.test'];
  await assert.rejects(
    runRestore(other, () => undefined),
    { code: 'MailboxNotFound' },
  );
});

test('restore: a mailbox with contacts: their current versions are in a .vcf file, and in no mail folder', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  const { collections } = world.store;
  const { folder } = await collections.create(1, { kind: 'addressBook', name: 'a1' }, { displayName: 'Club' });
  const index = runToEnd(collections.index(folder));
  for (const text of [cardText('c', 'Old'), cardText('c', 'Zoë')])
    await collections.change(index, {
      writes: [{ name: 'c', previous: index.get('c'), next: { uid: 'c', subject: '', text } }],
    });
  await world.store.settled();
  await world.backUp('Full');
  const to = join(world.root, 'maildir');
  await runRestore(['--from', world.backups, '--to', to, '--mailbox', 'jo@example.test'], () => undefined);
  assert.equal(readFileSync(join(to, 'Club.addressbook.vcf'), 'utf8'), cardText('c', 'Zoë'));
  assert.deepEqual(
    readdirSync(to).filter((name) => name.includes('Contacts')),
    [],
  );
});

test('restore: the folder that the backup command was given: leads to the backups in it', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.backUp('Full');
  const above = world.root;
  await runRestore(['--from', above, '--to', join(world.root, 'restored')], () => undefined);
  cpSync(world.backups, join(above, 'another'), { recursive: true });
  const again = runRestore(['--from', above, '--to', join(world.root, 'again')], () => undefined);
  await assert.rejects(again, { code: 'BackupAmbiguous' });
});

test('restore: the command line: wrong words are refused', async () => {
  await assert.rejects(
    runRestore([], () => undefined),
    { code: 'ArgumentInvalid' },
  );
  await assert.rejects(
    runRestore(['--from', 'x', '--to', 'y', '--wat'], () => undefined),
    { code: 'ArgumentInvalid' },
  );
  for (const text of ['yesterday', '2026-11-22', '0', '9999999:1', '-1', '1:']) {
    assert.throws(() => parseRestorePoint(text), { code: 'ArgumentInvalid' }, text);
  }
});

test('backup: of a passive copy that has not replayed the last mail yet: it waits for that, and has it', async (context) => {
  const world = new LoneCopy(context);
  await world.start();
  await world.work(1);
  await world.store.commitDatabase();
  await world.work(2);
  await world.store.settled();
  await world.files.returnToCommitted();
  world.isPassive = true;
  const { endLsn } = world.files;
  assert.ok(world.files.appliedLsn < endLsn);
  const replay = sleep(world.clock, 500).then(() => world.files.applyUpTo(endLsn));
  const taken = await world.upkeep.backUp(openBackupFolder(world.backups, world.clock), 'Full', () => undefined);
  await replay;
  assert.equal(taken.endLsn, endLsn);
});
