import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { formatLsn } from '../../base/lsn.ts';
import { SeededRandom } from '../../base/random.ts';
import { HANG_LIMIT_MS } from '../../base/testing/hang-limit.ts';
import { DAY_MS } from '../../base/units.ts';
import { FLAG_SEEN } from '../../mail/flags.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { putFork } from '../../replication/archive/branches.ts';
import { archiveLimits } from '../../replication/archive/limits.ts';
import { streamOf } from '../../replication/archive/stream.ts';
import { PIECE_SIZES } from '../../store/limits.ts';
import { makeMailbox, newDelivery, newMessage } from '../../store/testing/store-world.ts';
import { CopyWithArchive } from '../testing/copy-with-archive.ts';
import { chooseStream } from './assemble-from-archive.ts';
import { exportMailbox } from './export-mailbox.ts';

const { upkeepMs, turnMs } = archiveLimits;
const noise = (seed: number, bytes: number): string => new SeededRandom(seed).bytes(bytes / 2).toString('hex');
const rounds = async (copy: CopyWithArchive, numbers: readonly number[], afterMs = turnMs): Promise<number[]> => {
  const ends: number[] = [];
  for (const round of numbers) {
    await copy.work(round);
    await copy.archive(afterMs);
    ends.push(copy.files.endLsn);
  }
  return ends;
};

async function assertRestores(
  copy: CopyWithArchive,
  lsn: number,
  order: Parameters<CopyWithArchive['fromArchive']>[0] = {},
) {
  const restored = await copy.fromArchive(order);
  assert.deepEqual([formatLsn(restored.lsn), restored.digest], [formatLsn(lsn), await copy.digestAt(lsn)]);
  return restored;
}

async function messagesOf(copy: CopyWithArchive, folder: string, address: string): Promise<string[]> {
  const maildir = `${folder}.maildir`;
  mkdirSync(maildir);
  await exportMailbox(folder, copy.files.signature, address, maildir);
  return readdirSync(join(maildir, 'cur')).map((name) => readFileSync(join(maildir, 'cur', name), 'latin1'));
}

test('archive: a base, and log through a new epoch and a new process: restores to its end and to any record', async (t) => {
  const copy = await CopyWithArchive.started(t);
  const [, second = 0] = await rounds(copy, [1, 2, 3]);
  await copy.startEpoch(3);
  await copy.restartArchiving();
  await rounds(copy, [4, 5]);
  assert.equal(copy.names('bases').length, 1);
  await assertRestores(copy, copy.files.endLsn);
  await assertRestores(copy, second - 1, { until: { lsn: second - 1 } });
  for (const [name, bytes] of copy.bucket.objects)
    assert.doesNotMatch(`${name} ${Buffer.from(bytes).toString('latin1')}`, /example|Work|SQLite|HFLOG/);
});

test('archive: a change that states no time, a minute after the last mail: is left out before its second, also after an outage', async (t) => {
  const copy = await CopyWithArchive.started(t);
  await rounds(copy, [1]);
  const inbox = copy.store.folderByName(1, 'INBOX')?.id ?? 0;
  const moments: { timeMs: number; lsn: number }[] = [];
  for (const operation of ['add', 'remove', 'add', 'remove'] as const) {
    copy.bucket.away = moments.length > 0;
    copy.pass(60_000);
    moments.push({ timeMs: copy.wallMs - 1_000, lsn: copy.files.endLsn });
    await copy.store.changeFlags(inbox, UidSet.of(copy.store.uids(inbox)), {
      operation,
      flags: FLAG_SEEN,
      keywords: [],
    });
    await (copy.bucket.away ? assert.rejects(copy.archive(), { code: 'archive-unreachable' }) : copy.archive());
  }
  copy.bucket.away = false;
  await copy.archive();
  // As a base does: these batches have no times, and reach further than those that have.
  await copy.work(2);
  await copy.restartArchiving();
  copy.pass(1_000);
  await copy.sender.sendAgain(0, copy.files.endLsn);
  moments.push({ timeMs: copy.wallMs + DAY_MS, lsn: copy.files.endLsn });
  assert.equal(new Set(moments.map(({ lsn }) => lsn)).size, 5);
  for (const { timeMs, lsn } of moments) await assertRestores(copy, lsn, { until: { timeMs } });
  await assert.rejects(copy.fromArchive({ until: { timeMs: 0 } }), /the archive begins at 2026-11-22T12:00:02/);
});

test('archive: a batch is damaged, and was sent again: a restore to a time before it does not include its mail', async (t) => {
  const copy = await CopyWithArchive.started(t);
  const [, lsn = 0] = await rounds(copy, [1, 2]);
  const [timeMs, before] = [copy.wallMs, copy.names('log')];
  copy.pass(60_000);
  await copy.store.deliver(newDelivery(99, ['jo@example.test'], { acceptedMs: copy.wallMs }));
  await copy.archive();
  copy.bucket.damage(copy.names('log').find((name) => !before.includes(name)) ?? assert.fail());
  await copy.restartArchiving();
  copy.pass(1_000);
  await copy.sender.sendAgain(0, copy.files.endLsn);
  await assertRestores(copy, lsn, { until: { timeMs } });
});

for (const fault of ['damage', 'lose'] as const) {
  test(`archive: a store that does "${fault}" to a batch: the restore says how far it comes, and goes so far if asked`, async (t) => {
    const copy = await CopyWithArchive.started(t);
    const [, second = 0, third = 0] = await rounds(copy, [1, 2, 3, 4]);
    const name = copy.names('log').at(-2) ?? '';
    copy.bucket[fault](name);
    const cause = fault === 'damage' ? `${name} is damaged` : 'was lost';
    const message = new RegExp(`reaches ${formatLsn(second)}, sent at 2026.*${cause}.*give ${formatLsn(second)}`);
    await assert.rejects(copy.fromArchive(), { code: 'ArchiveIncomplete', message });
    await assert.rejects(copy.fromArchive({ until: { timeMs: copy.wallMs - 3_000 } }), { code: 'ArchiveIncomplete' });
    assert.deepEqual(readdirSync(copy.root), ['copy']);
    assert.match((await assertRestores(copy, second, { acceptsLess: true })).shortfall ?? '', new RegExp(cause));
    await copy.sender.sendAgain(second, third);
    assert.equal((await assertRestores(copy, copy.files.endLsn)).shortfall, null);
  });
}

test('archive: the newest base has a damaged chunk: the one before it serves, and the damage is named', async (t) => {
  const copy = await CopyWithArchive.started(t);
  await rounds(copy, [1, 2]);
  const first = copy.names('chunks');
  await rounds(copy, [3], 7 * DAY_MS);
  const damaged = copy.names('chunks').find((name) => !first.includes(name)) ?? '';
  copy.bucket.damage(damaged);
  assert.match((await assertRestores(copy, copy.files.endLsn)).damage.join(), new RegExp(`${damaged} is damaged`));
  for (const name of first) copy.bucket.lose(name);
  await assert.rejects(copy.fromArchive(), { code: 'ArchiveDamaged', message: /no complete base.* is missing/ });
});

test('archive: one mailbox beside a large one: its mail is whole, and little else is fetched', async (t) => {
  const copy = await CopyWithArchive.started(t);
  const { inbox } = await makeMailbox(copy.store, 'large@example.test');
  const own = copy.store.folderByName(1, 'INBOX')?.id ?? 0;
  await copy.store.append(own, [newMessage('first')]);
  for (let seed = 0; seed < 40; seed++)
    await copy.store.append(inbox.id, [newMessage(`long\r\n\r\n${noise(seed, 20_000)}`)]);
  await copy.store.append(own, [newMessage(`long\r\n\r\n${noise(99, 10_000)}`)]);
  await copy.archive();
  await copy.store.append(own, [newMessage('after the base')]);
  await copy.archive();
  const whole = await copy.fromArchive();
  const wholeBytes = copy.bucket.fetchedBytes;
  const part = await copy.fromArchive({ bodies: { ofMailbox: 'jo@example.test' } });
  assert.ok(copy.bucket.fetchedBytes - wholeBytes < wholeBytes / 5);
  const messages = (await messagesOf(copy, part.to, 'jo@example.test')).sort();
  assert.deepEqual([messages.length, messages], [3, (await messagesOf(copy, whole.to, 'jo@example.test')).sort()]);
});

test('archive: a base taken while a large message comes: the message is whole in every kind of restore', async (t) => {
  const copy = await CopyWithArchive.started(t);
  const message = newMessage(noise(1, 8 * PIECE_SIZES.pieceBytes + PIECE_SIZES.wholeBytes));
  const held = Promise.withResolvers<void>();
  const durable = copy.files.log.durable.bind(copy.files.log);
  const waiting = Promise.withResolvers<void>();
  t.mock.method(
    copy.files.log,
    'durable',
    async (lsn: number) => {
      waiting.resolve();
      await held.promise;
      return durable(lsn);
    },
    { times: 1 },
  );
  const appended = copy.store.append(copy.store.folderByName(1, 'INBOX')?.id ?? 0, [message]);
  await waiting.promise;
  await copy.archive();
  const { comingEnd, longEnd } = copy.files.openStore.database.tally;
  assert.ok(comingEnd > longEnd && copy.names('bases').length === 1);
  held.resolve();
  await appended;
  await copy.archive();
  for (const bodies of ['all', { ofMailbox: 'jo@example.test' }] as const) {
    const [restored = ''] = await messagesOf(copy, (await copy.fromArchive({ bodies })).to, 'jo@example.test');
    assert.ok(restored.replaceAll('\r', '') === message.bytes.toString('latin1').replaceAll('\r', ''));
  }
  assert.equal((await copy.keeper.drillNow(() => undefined)).failure, null);
});

test('archive: weeks go by: a base sends only what is new, what has expired goes, and the retention restores', async (t) => {
  const copy = await CopyWithArchive.started(t);
  await copy.store.append(copy.store.folderByName(1, 'INBOX')?.id ?? 0, [
    newMessage(`long\r\n\r\n${noise(1, 400_000)}`),
  ]);
  await rounds(copy, [0]);
  const [firstChunks, firstLog] = [copy.names('chunks'), copy.names('log')];
  const weeks: { timeMs: number; lsn: number }[] = [];
  for (let week = 1; week <= 4; week++) {
    const puts = copy.bucket.puts;
    await rounds(copy, [week], 7 * DAY_MS);
    assert.ok(copy.bucket.puts - puts < firstChunks.length / 3);
    await copy.archive(upkeepMs);
    weeks.push({ timeMs: copy.wallMs - 1_000, lsn: copy.files.endLsn });
  }
  assert.equal(copy.names('bases').length, 3);
  assert.ok(firstChunks.some((name) => !copy.bucket.objects.has(name)));
  assert.ok(firstLog.every((name) => !copy.bucket.objects.has(name)));
  for (const { timeMs, lsn } of weeks.slice(1)) await assertRestores(copy, lsn, { until: { timeMs } });
  await assert.rejects(copy.fromArchive({ until: { timeMs: weeks[0]?.timeMs ?? 0 } }), { code: 'RestorePointPassed' });
});

test('archive: the active copy has lost its lease: it removes nothing, since a successor may need it for a base', async (t) => {
  const copy = await CopyWithArchive.started(t);
  for (const week of [0, 1, 2, 3, 4]) await rounds(copy, [week], 7 * DAY_MS);
  const before = [...copy.bucket.objects.keys()];
  copy.mayBeReplaced = true;
  await assert.rejects(copy.archive(upkeepMs), { code: 'NotActive' });
  assert.ok(before.every((name) => copy.bucket.objects.has(name)));
  copy.mayBeReplaced = false;
  await copy.archive(upkeepMs);
  assert.ok(before.some((name) => !copy.bucket.objects.has(name)));
});

test('archive: the drill: comes by itself, names damage that appears later, and the next base mends it', async (t) => {
  const copy = await CopyWithArchive.started(t);
  await rounds(copy, [1, 2]);
  assert.equal(copy.keeper.facts.drill, null);
  await copy.archive(upkeepMs);
  assert.partialDeepStrictEqual(copy.keeper.facts.drill, { lsn: copy.files.endLsn, failure: null });
  const passedMs = copy.wallMs;
  await copy.archive(6 * DAY_MS);
  await copy.archive(DAY_MS);
  assert.partialDeepStrictEqual(copy.keeper.facts.drill, { atMs: passedMs });
  for (const name of copy.names('chunks')) copy.bucket.damage(name);
  await copy.archive(upkeepMs);
  assert.partialDeepStrictEqual(copy.keeper.facts.drill, { lsn: 0 });
  await copy.restartArchiving();
  await copy.archive();
  assert.match(JSON.stringify(copy.keeper.facts.drill), /chunks\/\w+\/\w+ is damaged/);
  assert.equal((await copy.keeper.drillNow(() => undefined)).failure, null);
  assert.ok(!readdirSync(join(copy.root, 'copy')).some((name) => name.startsWith('drill')));
});

test('archive: the active database differs from its log: the drill fails', async (t) => {
  const copy = await CopyWithArchive.started(t);
  await rounds(copy, [1]);
  copy.files.openStore.database.connection.exec("UPDATE folder SET uid_next = uid_next + 1 WHERE name = 'INBOX'");
  assert.match((await copy.keeper.drillNow(() => undefined)).failure ?? '', /differs from the active one/);
});

test('archive: the bucket is emptied, or the log was cut during an outage: a new base is taken', async (t) => {
  const copy = await CopyWithArchive.started(t);
  await rounds(copy, [1, 2]);
  copy.bucket.objects.clear();
  await copy.archive(upkeepMs);
  await assertRestores(copy, copy.files.endLsn);
  for (const round of [3, 4, 5, 6, 7]) await copy.work(round);
  await copy.files.commitMounted(copy.store);
  const digest = await copy.digestAt(copy.files.endLsn);
  // A file can go only when the next one has its name, which it gets beside the writing.
  const { log } = copy.files;
  for (const deadlineMs = Date.now() + HANG_LIMIT_MS; log.firstReadableLsn <= (copy.sender.archivedLsn ?? 0);) {
    assert.ok(Date.now() < deadlineMs, 'the log is cut behind what is archived');
    await pause(10);
    await log.removeBelow(log.endLsn - 1);
  }
  await copy.archive();
  assert.deepEqual([copy.names('bases').length, (await copy.fromArchive()).digest], [2, digest]);
});

test('archive: a store that lists late, loses answers and is full for a while: gets everything, and one base', async (t) => {
  const copy = await CopyWithArchive.started(t);
  copy.bucket.listsLateMs = 60_000;
  await rounds(copy, [1, 2]);
  for (const fault of [{ putAnswersToLose: 1 }, { full: true }]) {
    Object.assign(copy.bucket, fault);
    await copy.work(3 + copy.bucket.puts);
    await assert.rejects(copy.archive(), { temporary: true });
  }
  assert.equal(copy.sender.behindMs, 2 * turnMs);
  copy.bucket.full = false;
  copy.keeper.hurry();
  await copy.archive();
  copy.pass(60_000);
  assert.deepEqual([copy.sender.behindMs, copy.names('bases').length], [0, 1]);
  await assertRestores(copy, copy.files.endLsn);
});

test('archive: which storage group: the only one, the named one, and of two logs that of the time', () => {
  const [old, other, renewed] = ['a', 'b', 'a'].map((storageGroup, index) => ({
    storageGroup,
    signature: `${index}`,
    startedMs: index * 10,
  }));
  assert.ok(old && other && renewed);
  assert.equal(chooseStream([old, renewed], undefined), renewed);
  assert.equal(chooseStream([old, other, renewed], 'a', { timeMs: 15 }), old);
  assert.throws(() => chooseStream([old, other], undefined), /it has a, b. Name one with --storage-group/);
  assert.throws(() => chooseStream([old, other], 'c'), /Cannot restore c from this archive: it has a, b/);
});

test('archive: restore: a new branch has no base yet: it fails, unless less is accepted or the old branch is named', async (t) => {
  const copy = await CopyWithArchive.started(t);
  await copy.work(2);
  await copy.archive();
  const { lsn, digest } = await copy.fromArchive();
  const fork = { number: 1, behindLsn: lsn, logFromLsn: 0, endMs: copy.wallMs, foundMs: copy.wallMs };
  await putFork(await streamOf(copy.history, copy.files.signature), fork);
  await assert.rejects(copy.fromArchive(), /has no base of it.*--branch 0/);
  const [partial, named] = [await copy.fromArchive({ acceptsLess: true }), await copy.fromArchive({ branch: 0 })];
  assert.match(partial.shortfall ?? '', /The abandoned branch is restored/);
  for (const each of [partial, named]) assert.deepEqual([each.digest, each.branch, each.liveBranch], [digest, 0, 1]);
});
