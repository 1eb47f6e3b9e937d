import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from '../../base/checksum.ts';
import { unpaced } from '../../base/testing/run-job.ts';
import { SAMPLE_STEP } from '../../base/testing/sample.ts';
import { MIB } from '../../base/units.ts';
import { FLAG_DELETED } from '../../mail/flags.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { Packs } from '../bodies/packs.ts';
import { Database } from '../database/database.ts';
import { digestApplied, digestOf } from '../digest.ts';
import { Replayer } from '../replay.ts';
import { takeImage } from '../snapshot.ts';
import type { MemoryPacks } from '../testing/memory-packs.ts';
import { UNCOMPRESSED } from '../testing/mount-store.ts';
import {
  assertBodiesReadable,
  makeMailbox,
  makeWorld,
  newMessage,
  SIGNATURE,
  type World,
} from '../testing/store-world.ts';
import { defragmentOnline, type OnlineCopy, type OnlineStore } from './defragment-online.ts';
import { bodiesOfPack } from './describe-copy.ts';
import { SPACE_CHECK_MS } from './limits.ts';
import { PackWipe } from './wipe-packs.ts';

const PACK_BYTES = 400_000;
const MESSAGES_LEFT = 6;

/** Four packs. Of every four messages one is left; one of those is longer than what moves in one piece. */
async function fragmented(): Promise<World & { readonly inboxId: number }> {
  const world = makeWorld({ packBytes: PACK_BYTES, pieceSizes: UNCOMPRESSED });
  const { store } = world;
  const { mailbox, inbox } = await makeMailbox(store, 'ada@example.test');
  await store.settings.setLimits(mailbox.id, { retentionMs: 0 });
  for (let index = 0; index < 24; index++) {
    const text = index === 20 || index === 21 ? 'long '.repeat(30_000) : `message ${index} `.repeat(1_800);
    await store.append(inbox.id, [newMessage(text)]);
  }
  const gone = UidSet.of(store.uids(inbox.id).filter((uid) => uid % 4 !== 1));
  await store.changeFlags(inbox.id, gone, { operation: 'add', flags: FLAG_DELETED, keywords: [] });
  await store.expunge(inbox.id);
  await store.commitDatabase(async () => true);
  await store.commitDatabase();
  return { ...world, inboxId: inbox.id };
}

function copyOf(
  world: World,
  inTurn: OnlineCopy['inTurn'] = (step) => world.store.runExclusive(() => step(world)),
): OnlineCopy & { readonly said: string[] } {
  const { database, device } = world;
  const said: string[] = [];
  let looks = 0;
  return {
    said,
    fills: async () =>
      device.list().map(({ pack, length }) => {
        const row = database.connection
          .prepare('SELECT coalesce(sum(size_bytes + 20), 0) AS live FROM body WHERE pack = ?')
          .get(pack);
        return { pack, sizeBytes: length, liveBytes: Number(row?.['live']), unframedBodies: 0 };
      }),
    bodiesOf: async (pack) => bodiesOfPack(database.connection, pack),
    warm: async () => undefined,
    inTurn,
    freeBytes: async () => Number.POSITIVE_INFINITY,
    reserveBytes: 0,
    // A step moves two bodies.
    pacer: { ...unpaced, isOver: () => ++looks % 2 === 0 },
    monotonicMs: everyLookTakes(2),
    rest: async () => undefined,
    onProgress: (line) => said.push(line),
  };
}

function everyLookTakes(ms: number): () => number {
  let nowMs = 0;
  return () => {
    nowMs += ms;
    return nowMs;
  };
}

const sizeOf = (device: MemoryPacks): number => device.list().reduce((sum, { length }) => sum + length, 0);

test('online defragmentation: packs with little in them: are emptied and go; what the copy holds stays the same', async () => {
  const world = await fragmented();
  const { database, device, store } = world;
  const before = digestApplied(database).sha256;
  const sizeBefore = sizeOf(device);
  const copy = copyOf(world);
  // A reader of everything remembers where it lies.
  const readAll = (): readonly string[] => {
    const rows = store.messages(world.inboxId, 1, 1_000, 1_000);
    return [1, 2].flatMap(() => rows.map(({ bodyId }) => crc32(store.body(bodyId)).toString(16)));
  };
  const checksums = readAll();
  const result = await defragmentOnline(copy);
  assert.ok(result.emptiedPacks === 2 && result.movedBodies === MESSAGES_LEFT, JSON.stringify(result));
  assert.equal(digestApplied(database).sha256, before);
  assert.ok(sizeOf(device) > sizeBefore, 'nothing goes before the new places are safe');
  await store.commitDatabase(async () => false);
  assert.ok(sizeOf(device) > sizeBefore);
  await store.commitDatabase(async () => true);
  assert.ok(sizeOf(device) < sizeBefore * 0.75, `${sizeOf(device)} of ${sizeBefore}`);
  assert.equal(assertBodiesReadable(world), MESSAGES_LEFT);
  assert.deepEqual(readAll(), checksums);
  assert.equal(digestApplied(database).sha256, before);
  assert.match(
    copy.said.join('\n'),
    /^2 packs are to be emptied; .*\n0 % of [\d.]+ MiB\n10 % of .*, [1-9]\d* s left\n(.*\n)*100 % of .*, 0 s left$/m,
  );
  assert.equal((await defragmentOnline(copyOf(world))).movedBodies, 0, 'a second run finds nothing to do');
});

test('online defragmentation: mail that comes and goes meanwhile: goes where it always went', async () => {
  const world = await fragmented();
  const { store, inboxId } = world;
  let steps = 0;
  await defragmentOnline(
    copyOf(world, async (step) => {
      const done = await store.runExclusive(() => step(world));
      steps += 1;
      await store.append(inboxId, [newMessage(`meanwhile ${steps}`)]);
      if (steps % 3 === 0) {
        const [uid = 0] = store.uids(inboxId);
        await store.changeFlags(inboxId, UidSet.of([uid]), { operation: 'add', flags: FLAG_DELETED, keywords: [] });
        await store.expunge(inboxId);
      }
      if (steps % 4 === 0) await store.commitDatabase(async () => steps % 8 === 0);
      return done;
    }),
  );
  await store.commitDatabase(async () => true);
  assert.ok(steps > 5);
  assertBodiesReadable(world);
});

test('online defragmentation: deleted items that are kept for a while: are moved as if they were not deleted', async () => {
  const world = await fragmented();
  const { store, database, inboxId } = world;
  await store.settings.setLimits(1, { retentionMs: 1_000_000 });
  const uids = UidSet.of(store.uids(inboxId).slice(0, 2));
  await store.changeFlags(inboxId, uids, { operation: 'add', flags: FLAG_DELETED, keywords: [] });
  await store.expunge(inboxId);
  const before = digestApplied(database).sha256;
  const { movedBodies } = await defragmentOnline(copyOf(world));
  await store.commitDatabase(async () => true);
  assert.equal(database.connection.prepare('SELECT count(*) AS kept FROM retained').get()?.['kept'], 2);
  assert.equal(movedBodies, MESSAGES_LEFT);
  assert.equal(assertBodiesReadable(world), MESSAGES_LEFT);
  assert.equal(digestApplied(database).sha256, before);
});

test('online defragmentation: a damaged body: stays where it is, is told, and everything else is moved', async () => {
  const world = await fragmented();
  const [row] = world.database.connection.prepare('SELECT id, pack, position FROM body ORDER BY id').all();
  world.device.damage(Number(row?.['pack']), Number(row?.['position']) + 30);
  const told: number[] = [];
  Object.assign(world.device, { bodyDamaged: (bodyId: number) => told.push(bodyId) });
  const result = await defragmentOnline(copyOf(world));
  await world.store.commitDatabase(async () => true);
  assert.equal(result.damagedBodies, 1);
  assert.deepEqual(told, [row?.['id']]);
  const after = world.database.connection.prepare('SELECT pack FROM body WHERE id = ?').get(Number(row?.['id']));
  assert.equal(after?.['pack'], row?.['pack']);
});

const RESERVE_BYTES = MIB;

/** Three packs of 0.4 MiB, in which 10, 2 and 6 of 20 messages are left, with `spareBytes` free above the reserve. */
async function onSmallDisk(spareBytes: number, { checkpoints = true } = {}) {
  const world = makeWorld({ packBytes: PACK_BYTES, pieceSizes: UNCOMPRESSED });
  const { store, device } = world;
  const { mailbox, inbox } = await makeMailbox(store, 'ada@example.test');
  await store.settings.setLimits(mailbox.id, { retentionMs: 0 });
  for (let index = 0; index < 61; index++) await store.append(inbox.id, [newMessage('x'.repeat(10_000))]);
  const gone = new UidSet().add(11, 20).add(23, 40).add(47, 60);
  await store.changeFlags(inbox.id, gone, { operation: 'add', flags: FLAG_DELETED, keywords: [] });
  await store.expunge(inbox.id);
  await store.commitDatabase(async () => true);
  const diskBytes = sizeOf(device) + RESERVE_BYTES + spareBytes;
  const copy: OnlineCopy = {
    ...copyOf(world),
    freeBytes: async () => diskBytes - sizeOf(device),
    reserveBytes: RESERVE_BYTES,
    rest: async (ms) => {
      assert.ok(diskBytes - sizeOf(device) >= RESERVE_BYTES, 'The reserve stays free');
      if (checkpoints && ms === SPACE_CHECK_MS) await store.commitDatabase(async () => true);
    },
  };
  return { world, copy };
}

test('online defragmentation: space for the smallest pack only: that one frees the space for the others', async () => {
  const { world, copy } = await onSmallDisk(50_000);
  assert.equal((await defragmentOnline(copy)).emptiedPacks, 3);
  assert.equal(assertBodiesReadable(world), 19);
});

test('online defragmentation: space for no pack: is refused before it writes', async () => {
  const { world, copy } = await onSmallDisk(30_000);
  const before = sizeOf(world.device);
  await assert.rejects(defragmentOnline(copy), { code: 'DiskFull', message: /So far 0\.0 MiB were saved/ });
  assert.equal(sizeOf(world.device), before);
});

test('online defragmentation: the space runs out: stops with the figures, and the next run does the rest', async () => {
  const { world, copy } = await onSmallDisk(50_000, { checkpoints: false });
  await assert.rejects(defragmentOnline(copy), {
    code: 'DiskFull',
    message: /has 1\.0 MiB free, .* needs 1\.1 MiB, .* So far 0\.3 MiB were saved\. Free at least 1 MiB /,
  });
  await world.store.commitDatabase(async () => true);
  assert.equal((await defragmentOnline(copy)).movedBodies, 16);
  assert.equal(assertBodiesReadable(world), 19);
});

/** What a crash leaves of the database: the last commit or, after a loss of power, the last complete checkpoint. */
interface Left {
  image: Uint8Array;
  checkpointed: Uint8Array;
}

/** Runs until step `limit`, with a commit behind every third one; then the process is gone. */
async function crashedAt(limit: number, losesPower: boolean): Promise<{ left: Left; world: World; ended: boolean }> {
  const world = await fragmented();
  const { database, packs, store, device } = world;
  const { image } = takeImage(database, packs);
  const left: Left = { image, checkpointed: image };
  let steps = 0;
  const run = defragmentOnline(
    copyOf(world, async (step) => {
      if (steps === limit) throw new Error('crash');
      steps += 1;
      const done = await store.runExclusive(() => step(world));
      if (steps % 3 === 0) {
        await store.commitDatabase(async () => {
          left.image = database.connection.serialize();
          if (steps % 2 === 0) left.checkpointed = left.image;
          return steps % 2 === 0;
        });
      }
      return done;
    }),
  );
  const ended = await run.then(
    () => true,
    () => false,
  );
  if (losesPower) device.losePower();
  return { left, world, ended };
}

test('online defragmentation: killed, or without power, behind any step: everything is there, and a new run ends it', async () => {
  for (const losesPower of [false, true]) {
    for (let limit = 1, ended = false; !ended; limit += SAMPLE_STEP) {
      const crash = await crashedAt(limit, losesPower);
      ended = crash.ended;
      const { left, world } = crash;
      const image = losesPower ? left.checkpointed : left.image;
      const database = new Database({ path: ':memory:', signature: SIGNATURE, image });
      const packs = new Packs(world.device, PACK_BYTES);
      const replayer = new Replayer({ database, packs });
      assert.equal(assertBodiesReadable({ database, packs }), MESSAGES_LEFT, `step ${limit}`);
      for (const record of world.journal.records) replayer.apply(record);
      const again: OnlineStore = { database, packs };
      const { damagedBodies } = await defragmentOnline(
        copyOf({ ...world, database, packs }, async (step) => step(again)),
      );
      await replayer.commitDatabase(async () => true);
      assert.equal(damagedBodies, 0);
      assert.equal(assertBodiesReadable(again), MESSAGES_LEFT);
      assert.equal(digestOf(database.connection).sha256, digestApplied(world.database).sha256);
    }
  }
});

test('online defragmentation: the copy steps down, at any piece of a long body: nothing cut away is taken for written', async () => {
  for (let cutAt = 1, isOver = false; !isOver; cutAt += SAMPLE_STEP) {
    const world = await fragmented();
    const { database, packs, store } = world;
    let turns = 0;
    const copy = copyOf(world, async (step) => {
      turns += 1;
      await store.commitDatabase();
      if (turns === cutAt) {
        database.rollback();
        packs.returnTo(database.tally);
      }
      return store.runExclusive(() => step(world));
    });
    await defragmentOnline({ ...copy, monotonicMs: everyLookTakes(5) });
    isOver = turns < cutAt;
    await store.commitDatabase(async () => true);
    assert.equal(assertBodiesReadable(world), MESSAGES_LEFT, `cut at turn ${cutAt}`);
  }
});

test('online defragmentation: free pages: leave the database in small steps', async () => {
  const world = makeWorld();
  const { store, database } = world;
  const { mailbox, inbox } = await makeMailbox(store, 'ada@example.test');
  await store.settings.setLimits(mailbox.id, { retentionMs: 0 });
  for (let index = 0; index < 20; index++) {
    await store.append(
      inbox.id,
      Array.from({ length: 200 }, () => newMessage('x')),
    );
  }
  await store.changeFlags(inbox.id, new UidSet().add(1, 4_000), {
    operation: 'add',
    flags: FLAG_DELETED,
    keywords: [],
  });
  await store.expunge(inbox.id);
  const pages = (): number => Number(database.connection.prepare('PRAGMA page_count').get()?.['page_count']);
  await store.commitDatabase();
  const before = pages();
  await assert.rejects(defragmentOnline({ ...copyOf(world), freeBytes: async () => 1, reserveBytes: 2 }), {
    code: 'DiskFull',
  });
  assert.equal(pages(), before);
  const { freedPages } = await defragmentOnline(copyOf(world));
  await store.commitDatabase();
  assert.ok(freedPages > 50, String(freedPages));
  assert.equal(pages(), before - freedPages);
});

test('pack wipe: after a full disk, with mail arriving: no erased byte is left, and the rest is readable', async () => {
  const world = makeWorld();
  const { store, database, device } = world;
  const [ada, bo] = [await makeMailbox(store, 'ada@example.test'), await makeMailbox(store, 'bo@example.test')];
  const receive = () => store.append(bo.inbox.id, [newMessage('kept '.repeat(60))]);
  for (let round = 0; round < 20; round++)
    await Promise.all([store.append(ada.inbox.id, [newMessage('secret')]), receive()]);
  await store.deletedItems.erasure.erase(ada.mailbox.guid, true);
  const hasSecret = () => device.list().some(({ pack, length }) => device.read(pack, 0, length).includes('secret'));
  const rest = () => receive().then(async () => void (await store.commitDatabase(async () => true)));
  const [wipe, copy] = [new PackWipe(), { ...copyOf(world), rest }];
  await assert.rejects(wipe.run({ ...copy, freeBytes: async () => 0 }), { code: 'DiskFull' });
  assert.deepEqual([hasSecret(), database.tally.wipedPacksLsn], [true, 0]);
  await wipe.run(copy);
  assert.deepEqual([hasSecret(), database.tally.wipedPacksLsn], [false, database.tally.erasedLsn]);
  assert.equal(assertBodiesReadable(world), store.uids(bo.inbox.id).length);
});
