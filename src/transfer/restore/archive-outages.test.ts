/**
 * An outage of the archive's store loses no finished work, and a sender that rarely lists it still sees a fork in time.
 */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { temporaryProblem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import { readFrame } from '../../log/record.ts';
import { quarantineAbandoned } from '../../replication/archive/abandoned-log.ts';
import { listForks } from '../../replication/archive/branches.ts';
import { archiveLimits } from '../../replication/archive/limits.ts';
import { listBatches, newBatch, streamOf } from '../../replication/archive/stream.ts';
import { listTails, readTail } from '../../replication/divergent-tails.ts';
import { factIfKnown } from '../../store/facts.ts';
import { CopyWithArchive } from '../testing/copy-with-archive.ts';

const { turnMs, upkeepMs, outageRetryMs, unnoticedRevertMs, listIntervalMs } = archiveLimits;

/** Writes to `folder` fail while `fails` says so. Returns the names of those that were stored. */
function failWrites(t: TestContext, copy: CopyWithArchive, folder: string, fails: (stored: number) => boolean) {
  const stored: string[] = [];
  const put = copy.bucket.put.bind(copy.bucket);
  t.mock.method(copy.bucket, 'put', (name: string, bytes: Uint8Array) => {
    if (!name.includes(`/${folder}/`)) return put(name, bytes);
    if (fails(stored.length)) return Promise.reject(temporaryProblem('archive-unreachable', '503 SlowDown'));
    stored.push(name);
    return put(name, bytes);
  });
  return stored;
}

async function withMail(t: TestContext): Promise<CopyWithArchive> {
  const copy = await CopyWithArchive.started(t);
  copy.skipsPauses = true;
  await copy.work(1);
  return copy;
}

test('archive: the store fails for minutes during a base: it waits, says why, and finishes with the same snapshot', async (t) => {
  const copy = await withMail(t);
  const snapshots = t.mock.method(copy.files, 'takeSnapshot');
  const progress: string[] = [];
  const stored = failWrites(t, copy, 'chunks', (count) => {
    progress.push(copy.keeper.facts.work?.progress ?? '');
    return count === 3 && copy.monotonicMs < 5 * 60_000;
  });
  await copy.archive();
  assert.deepEqual([snapshots.mock.callCount(), stored.length], [1, copy.names('chunks').length]);
  assert.ok(progress.includes('waiting for the store. 503 SlowDown'));
  assert.equal((await copy.fromArchive()).lsn, copy.files.endLsn);
});

test('archive: a base waits for the store, and its copy loses the lease: it stops', async (t) => {
  const copy = await withMail(t);
  failWrites(t, copy, 'bases', () => {
    const isFirst = !copy.mayBeReplaced;
    copy.mayBeReplaced = true;
    return isFirst;
  });
  await assert.rejects(copy.archive(), { code: 'NotActive' });
  assert.deepEqual(copy.names('bases'), []);
});

test('archive: a long outage during the full base after a failed drill: it resumes within a minute, and repeats no chunk', async (t) => {
  const copy = await withMail(t);
  await copy.archive();
  for (const name of copy.names('chunks')) copy.bucket.damage(name);
  assert.notEqual((await copy.keeper.drillNow(() => undefined)).failure, null);
  let isAway = true;
  const stored = failWrites(t, copy, 'chunks', (count) => isAway && count >= 3);
  for (let attempt = 0; attempt < 7; attempt++) await assert.rejects(copy.archive(upkeepMs), /503 SlowDown/);
  isAway = false;
  await copy.archive(outageRetryMs);
  assert.deepEqual([copy.names('bases').length, stored.length], [2, new Set(stored).size]);
  assert.equal((await copy.keeper.drillNow(() => undefined)).failure, null);
});

test('archive: the result of a drill cannot be stored: it counts, is stored later, and the drill is not repeated', async (t) => {
  const copy = await withMail(t);
  await copy.archive();
  let isAway = true;
  const stored = failWrites(t, copy, 'drills', () => isAway);
  const result = await copy.keeper.drillNow(() => undefined);
  isAway = false;
  await copy.archive(DAY_MS);
  assert.deepEqual([result.failure, copy.keeper.facts.drill, stored.length], [null, result, 1]);
});

test('archive: responses are cut short without an error: the objects are read again, and are no damage', async (t) => {
  const copy = await withMail(t);
  await copy.archive();
  const [get, seen] = [copy.bucket.get.bind(copy.bucket), new Set<string>()];
  t.mock.method(copy.bucket, 'get', async (name: string) => {
    const isFirst = seen.size < seen.add(name).size;
    return (await get(name))?.subarray(0, isFirst ? -9 : undefined);
  });
  assert.deepEqual((await copy.fromArchive()).damage, []);
});

async function sendRound(copy: CopyWithArchive, round: number): Promise<void> {
  await copy.work(round);
  await copy.archive(turnMs);
}

test('archive: a running machine is reverted with its memory: it lists before its next batch, and sends none', async (t) => {
  const copy = await CopyWithArchive.started(t);
  for (const round of [1, 2, 3]) await sendRound(copy, round);
  const { lists } = copy.bucket;
  await sendRound(copy, 4);
  assert.equal(copy.bucket.lists, lists, 'in steady operation it does not list');
  // What the machine sent between the snapshot and the revert.
  const stream = await streamOf(copy.history, copy.files.signature);
  const [last] = await Array.fromAsync(listBatches(stream, copy.files.endLsn));
  assert.ok(last !== undefined);
  const abandoned = newBatch(stream, { ...last, afterLsn: last.lastLsn, lastLsn: last.lastLsn + 1 });
  await stream.put(abandoned.name, Buffer.alloc(1));
  copy.bucket.aheadMs = unnoticedRevertMs;
  const before = copy.names('log');
  await sendRound(copy, 5);
  assert.deepEqual(copy.names('log'), before);
});

/** Two copies with the same log in steady operation, each with a store of its own. */
async function twins(t: TestContext): Promise<[CopyWithArchive, CopyWithArchive]> {
  const [copy, twin] = [await CopyWithArchive.started(t), await CopyWithArchive.started(t)];
  for (const each of [copy, twin]) for (const round of [1, 2, 3]) await sendRound(each, round);
  assert.equal(copy.files.log.chain, twin.files.log.chain);
  return [copy, twin];
}

/** Puts the batches that `from` has after `lsn` into the store of `to`. */
async function shareBatches(from: CopyWithArchive, to: CopyWithArchive, lsn: number): Promise<void> {
  for await (const { name } of listBatches(from.sending.stream, lsn + 1))
    await to.sending.stream.put(name, await from.sending.stream.get(name));
}

test('archive: a receipt counts only if this copy finds the batch in the store', async (t) => {
  for (const isStored of [true, false]) {
    const [copy, peer] = await twins(t);
    const { endLsn } = copy.files;
    await sendRound(peer, 4);
    if (isStored) await shareBatches(peer, copy, endLsn);
    for await (const { name, sizeBytes } of listBatches(peer.sending.stream, endLsn + 1))
      copy.receipts.add({ place: peer.sending.stream.placeOf(name), sizeBytes });
    const { puts } = copy.bucket;
    await sendRound(copy, 4);
    assert.equal(copy.bucket.puts === puts, isStored);
    await sendRound(copy, 5);
    assert.equal((await copy.fromArchive()).lsn, copy.files.endLsn);
  }
});

test('archive: a revert that no clock shows: the next list finds the fork, and the abandoned records are fetched', async (t) => {
  for (const abandonedRounds of [[10], [10, 11], [10, 11, 12, 13, 14]]) {
    const [copy, abandoned] = await twins(t);
    const { endLsn } = copy.files;
    for (const round of abandonedRounds) await sendRound(abandoned, round);
    await shareBatches(abandoned, copy, endLsn);
    for (const round of [4, 5, 6]) await sendRound(copy, round);
    await copy.work(7);
    for (const ms of [listIntervalMs, turnMs]) {
      copy.pass(ms);
      await copy.sender.step();
    }
    const { root, storage } = copy.sending;
    const forks = await listForks(root);
    assert.deepEqual(
      forks.map(({ behindLsn }) => behindLsn),
      [endLsn],
    );
    await quarantineAbandoned(copy.sending, copy.files.log.epoch);
    const [tail] = await listTails(storage.disk);
    assert.ok(tail !== undefined);
    const fetched = await Array.fromAsync(readTail(storage.disk, tail));
    const lost = await Array.fromAsync(abandoned.files.log.reader.readFrom(endLsn));
    assert.deepEqual(
      fetched.map(({ fact }) => fact),
      lost.flatMap((item) => (item.type === 'record' ? [factIfKnown(readFrame(item.frame))] : [])),
    );
  }
});
