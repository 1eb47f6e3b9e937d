/** The keeper behind its requests, on a disk in memory: the order of entries, room, deletion, damage and callers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as b from '../../base/binary.ts';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { MemoryNetwork } from '../../base/testing/memory-network.ts';
import { GIB, KIB, MIB } from '../../base/units.ts';
import { gateOf, type Member } from '../../base/wire/callers.ts';
import { call } from '../../base/wire/method.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { MemoryDisk } from '../../log/testing/memory-disk.ts';
import { Keeper } from './keeper.ts';
import { entryList, entryRequest, keeperEndpoint, keeperMethods } from './keeper-protocol.ts';
import { keeperRoomBytes } from './keeper-room.ts';
import { type KeeperLimits, keeperLimits } from './limits.ts';

const ID = 'a'.repeat(32);
const OTHER_ID = 'b'.repeat(32);
const FILE_BYTES = 16 * KIB;
const MEMBERS: readonly Member[] = [
  { name: 'A', roles: ['mailbox'] },
  { name: 'B', roles: ['mailbox'] },
  { name: 'hub', roles: ['hub', 'access', 'witness'] },
];
const MISSING = { code: 'WitnessLogMissing' };
const CONFLICT = { code: 'WitnessLogConflict' };
const FULL = { code: 'WitnessLogFull' };

async function startKeeper(disk = new MemoryDisk(), limits: Partial<KeeperLimits> = {}) {
  const clock = new ManualClock();
  const space = { freeBytes: 100 * GIB };
  const storage = {
    disk,
    openDevice: () => disk.device(),
    // This disk has no folders of its own, whose removal a sync of the parent could make durable.
    removeFolder: (folder: string) => disk.removeFolder(folder).then(() => disk.syncFolder(folder)),
    freeBytes: async () => space.freeBytes,
  };
  const keeper = new Keeper({
    storage,
    limits: { ...keeperLimits, fileBytes: FILE_BYTES, ...limits },
    gate: gateOf(() => MEMBERS),
    clock,
    random: new SeededRandom(1),
    logger: silentLogger,
  });
  await keeper.open();
  const network = new MemoryNetwork();
  network.host('W').listen(keeperEndpoint('W'), (channel) => keeper.accept(channel));
  const connect = (host: string) => connectTo(network, host, clock);
  return { keeper, disk, clock, space, storage, connect, A: await connect('A') };
}

async function connectTo(network: MemoryNetwork, host: string, clock: ManualClock) {
  const state = { isClosed: false };
  const channel = await network.host(host).connect(keeperEndpoint('W'), 1_000);
  const onClose = (): void => {
    state.isClosed = true;
  };
  const rpc = new Rpc(channel, { clock, onClose });
  const bodyOf = (id: string, number: number, text: string, evenIfFull = false) =>
    b.encode(entryRequest, { id, number, evenIfFull, entry: Buffer.from(text) });
  return {
    state,
    create: (id = ID, text = 'first') => call(rpc, keeperMethods.create, bodyOf(id, 0, text)),
    append: (number: number, text: string, { id = ID, evenIfFull = false } = {}) =>
      call(rpc, keeperMethods.append, bodyOf(id, number, text, evenIfFull)),
    describe: (id = ID) => call(rpc, keeperMethods.describe, id),
    read: async (from = 0, { id = ID, onlyOne = false } = {}) =>
      b.decode(entryList, await call(rpc, keeperMethods.read, { id, from, onlyOne })).map(String),
  };
}

/** A log of several files. */
async function startWithLongLog(limits: Partial<KeeperLimits> = {}) {
  const started = await startKeeper(new MemoryDisk(), limits);
  const texts = ['first', ...Array.from('abcdefgh', (letter) => letter.repeat(FILE_BYTES / 2))];
  await started.A.create();
  for (const [number, text] of texts.entries()) if (number > 0) await started.A.append(number, text);
  return { ...started, texts };
}

function afterPowerLoss(disk: MemoryDisk): MemoryDisk {
  return disk.afterCrashKeeping(() => false);
}

test('keeper: confirmed entries: survive a loss of power, and the log continues after them', async () => {
  const { disk, texts } = await startWithLongLog();
  const { A } = await startKeeper(afterPowerLoss(disk));
  assert.deepEqual(await A.read(), texts);
  await assert.rejects(A.append(texts.length - 1, 'again'), CONFLICT);
  await A.append(texts.length, 'next');
});

test('keeper: a read: starts at the entry, is limited by size, and is empty at the end', async () => {
  const { A, texts } = await startWithLongLog({ readBytes: FILE_BYTES });
  assert.deepEqual(await A.read(3), texts.slice(3, 5));
  assert.deepEqual(await A.read(3, { onlyOne: true }), [texts[3]]);
  assert.deepEqual(await A.read(texts.length), []);
});

test('keeper: an entry that is not the next one: is refused, and changes nothing', async () => {
  const { A } = await startKeeper();
  await A.create();
  await A.append(1, 'second');
  for (const number of [0, 1, 3]) await assert.rejects(A.append(number, 'wrong'), CONFLICT);
  await assert.rejects(A.create(ID, 'wrong'), CONFLICT);
  assert.deepEqual(await A.read(), ['first', 'second']);
});

test('keeper: two copies send the same number at once: only the first is stored', async () => {
  const { A, connect } = await startKeeper();
  const B = await connect('B');
  await A.create();
  await Promise.all([A.append(1, 'from A'), assert.rejects(B.append(1, 'from B'), CONFLICT)]);
  assert.deepEqual(await B.read(1), ['from A']);
});

test('keeper: a request for an unknown log: does not create it', async () => {
  const { A, disk, keeper } = await startKeeper();
  for (const number of [0, 1]) await assert.rejects(A.append(number, 'entry'), MISSING);
  await assert.rejects(A.describe(), MISSING);
  await assert.rejects(A.read(), MISSING);
  assert.deepEqual([await disk.list(''), keeper.report.logs], [[], 0]);
});

test('keeper: an id that is a path: is refused', async () => {
  const { A, disk } = await startKeeper();
  await assert.rejects(A.create(`../${'a'.repeat(29)}`));
  assert.deepEqual(await disk.list(''), []);
});

test("keeper: a claim: closes the previous writer's channel, which a read or a refused entry does not", async () => {
  const { A, connect, clock } = await startKeeper();
  const B = await connect('B');
  await A.create();
  await B.read();
  await assert.rejects(B.append(2, 'claim'), CONFLICT);
  await A.append(1, 'records');
  await B.append(2, 'claim');
  await clock.advance(0);
  assert.deepEqual([A.state.isClosed, B.state.isClosed], [true, false]);
});

test('keeper: a caller without the role mailbox: is refused every request', async () => {
  const { A, connect } = await startKeeper();
  await A.create();
  for (const caller of [await connect('hub'), await connect('stranger')]) {
    const requests = [caller.create(OTHER_ID), caller.append(1, 'entry'), caller.describe(), caller.read()];
    await Promise.all(requests.map((request) => assert.rejects(request, { code: 'NotAllowed' })));
  }
  assert.deepEqual(await A.read(), ['first']);
});

for (const [limit, usedBytes, freeBytes, roomBytes] of [
  ['the total', 4 * GIB, 100 * GIB, 6 * GIB],
  ['half of the space', GIB, 7 * GIB, 3 * GIB],
  ['the margin', 0, 300 * MIB, 44 * MIB],
  ['nothing left', GIB, 100 * MIB, 0],
] as const) {
  test(`keeper: room: ${limit}: is ${roomBytes / MIB} MiB`, () => {
    assert.equal(keeperRoomBytes({ usedBytes, freeBytes }), roomBytes);
  });
}

test("keeper: the logs reach their limit: records and new logs are refused, but not a successor's claim", async () => {
  const totalBytes = 10 * FILE_BYTES;
  const { A, keeper } = await startKeeper(new MemoryDisk(), { totalBytes });
  await A.create();
  let number = 1;
  await assert.rejects(async () => {
    for (; number < 100; number++) await A.append(number, 'x'.repeat(FILE_BYTES / 2));
  }, FULL);
  assert(number > 1 && keeper.report.usedBytes <= totalBytes);
  await assert.rejects(A.create(OTHER_ID), FULL);
  await assert.rejects(A.append(number, 'claim'), FULL);
  await A.append(number, 'claim', { evenIfFull: true });
  assert.deepEqual(await A.describe(), { entries: number + 1, roomBytes: 0 });
});

test('keeper: something else fills the disk: entries are refused until there is space again', async () => {
  const { A, space, clock } = await startKeeper();
  await A.create();
  space.freeBytes = keeperLimits.marginBytes;
  await clock.advance(keeperLimits.freeSpaceAgeMs);
  await assert.rejects(A.append(1, 'second'), FULL);
  space.freeBytes = GIB;
  await clock.advance(keeperLimits.freeSpaceAgeMs);
  await A.append(1, 'second');
});

test('keeper: sweep: deletes a log only when it was neither named nor used for a minute', async () => {
  const { A, keeper, clock, disk } = await startKeeper();
  await A.create();
  await A.create(OTHER_ID);
  const sweepAfter = async (delayMs: number, named: readonly string[]): Promise<readonly string[]> => {
    await clock.advance(delayMs);
    await keeper.sweep(named);
    return (await disk.list('')).toSorted();
  };
  const { unnamedMs } = keeperLimits;
  assert.deepEqual(await sweepAfter(unnamedMs - 1, [ID]), [ID, OTHER_ID]);
  await A.describe(OTHER_ID);
  assert.deepEqual(await sweepAfter(unnamedMs - 1, []), [ID, OTHER_ID]);
  assert.deepEqual(await sweepAfter(1, [ID]), [ID]);
  await assert.rejects(A.append(1, 'entry', { id: OTHER_ID }), MISSING);
  assert.deepEqual(await sweepAfter(unnamedMs, []), []);
  assert.deepEqual(keeper.report, { logs: 0, usedBytes: 0 });
});

test('keeper: sweep: with a long takeover time, a new log outlasts a slow change of the register', async () => {
  const { A, keeper, clock } = await startKeeper();
  Object.assign(clock, { timeoutScale: () => 30 });
  await A.create();
  for (const logs of [1, 0]) {
    await clock.advance(3 * keeperLimits.unnamedMs);
    await keeper.sweep([]);
    assert.equal(keeper.report.logs, logs);
  }
});

test('keeper: a deletion fails: the next sweep finishes it', async () => {
  const { A, keeper, clock, disk, storage } = await startKeeper();
  await A.create();
  await clock.advance(keeperLimits.unnamedMs);
  const { removeFolder } = storage;
  storage.removeFolder = () => Promise.reject(new Problem('DiskFailed', 'Cannot remove the folder'));
  await keeper.sweep([]);
  assert.equal(keeper.report.logs, 1);
  storage.removeFolder = removeFolder;
  await keeper.sweep([]);
  assert.deepEqual(await disk.list(''), []);
});

test('keeper: power is lost at any step of a deletion: the log is whole or gone, never shorter', async () => {
  const { disk: whole, texts } = await startWithLongLog();
  const outcomes = new Set<string>();
  for (let step = 1, isDone = false; !isDone; step++) {
    const { keeper, clock, disk } = await startKeeper(afterPowerLoss(whole));
    await clock.advance(keeperLimits.unnamedMs);
    disk.stopBefore(disk.steps + step);
    isDone = await Promise.race([keeper.sweep([]).then(() => true), disk.stopped.then(() => false)]);
    const random = new SeededRandom(step);
    for (const keep of ['all', 'none', 'some'] as const) {
      const { A } = await startKeeper(disk.afterCrash(random, keep));
      const found = await A.read().catch((error: Problem) => error.code);
      assert.deepEqual(found, typeof found === 'string' ? MISSING.code : texts, `step ${step}, ${keep}`);
      outcomes.add(typeof found);
    }
  }
  assert.equal(outcomes.size, 2, 'both outcomes occur');
});

test('keeper: a damaged entry: makes that log unusable, also for appends, and spares the others', async () => {
  const { A: before, disk, texts } = await startWithLongLog();
  await before.create(OTHER_ID);
  const files = disk.files();
  const marker = 'a'.repeat(1_000);
  const file = [...files.values()].find((bytes) => bytes.includes(marker));
  assert(file !== undefined);
  file.write('?', file.indexOf(marker));
  const { A } = await startKeeper(new MemoryDisk(files));
  await assert.rejects(A.read(), { code: 'WitnessLogDamaged' });
  await assert.rejects(A.append(texts.length, 'next'), { code: 'WitnessLogDamaged' });
  assert.deepEqual(await A.read(0, { id: OTHER_ID }), ['first']);
});
