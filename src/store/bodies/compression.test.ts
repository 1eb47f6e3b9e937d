import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { runToEnd } from '../../base/async/turns.ts';
import { MIB } from '../../base/units.ts';
import { Database } from '../database/database.ts';
import { SCHEMA_VERSION_WITH_FRAMES } from '../database/migrations.ts';
import { digestApplied } from '../digest.ts';
import { decodeFact } from '../facts.ts';
import { FRAME_BYTES, PIECE_SIZES } from '../limits.ts';
import { checkRows } from '../maintenance/check-database.ts';
import { defragmentOnline, type OnlineCopy, type OnlineStore } from '../maintenance/defragment-online.ts';
import { bodiesOfPack, describePacks } from '../maintenance/describe-copy.ts';
import { Queries } from '../queries.ts';
import { Replayer } from '../replay.ts';
import { denseText, halvingText } from '../testing/filler-text.ts';
import type { MemoryPacks } from '../testing/memory-packs.ts';
import { UNCOMPRESSED } from '../testing/mount-store.ts';
import { activated, asOldData, inUnframedPieces } from '../testing/old-data.ts';
import {
  makeMailbox,
  makeWorld,
  newDelivery,
  newMessage,
  rebuild,
  SIGNATURE,
  shownTo,
  type World,
} from '../testing/store-world.ts';
import { carriedMessages } from './carried-messages.ts';
import { GatheredPieces } from './gathered-pieces.ts';
import { entryBytes, PLACE_COLUMNS, placeOf } from './pack-entry.ts';
import { Packs } from './packs.ts';

const ADA = 'ada@example.test';
const mailOf = (text: string): Buffer => Buffer.from(`Subject: test\r\n\r\n${text}\r\n`);
/** Too short for frames, one frame, one that does not shrink, several frames, and one in pieces. */
const MAIL = ['short', halvingText(1, 5_000), denseText(2, 5_000), halvingText(3, 300_000), halvingText(4, MIB)].map(
  mailOf,
);

async function worldWith(mail: readonly Buffer[], pieceSizes = PIECE_SIZES) {
  const world = makeWorld({ pieceSizes, packBytes: 200_000 });
  const { inbox } = await makeMailbox(world.store, ADA);
  for (const [index, bytes] of mail.entries()) await world.store.deliver(newDelivery(index, [ADA], { bytes }));
  return { ...world, inboxId: inbox.id };
}

/** Its schema has no frames yet. */
async function oldWorldWith(mail: readonly Buffer[]): Promise<World> {
  const schemaVersion = SCHEMA_VERSION_WITH_FRAMES - 1;
  return asOldData(await worldWith(mail, UNCOMPRESSED), {
    schemaVersion,
    rewrite: (fact) => inUnframedPieces(fact),
    packBytes: 200_000,
  });
}

function assertHolds({ database, packs }: OnlineStore, mail: readonly Buffer[]): void {
  const queries = new Queries(database);
  const found = queries.messages(1, 1, 1_000, 1_000).map(({ bodyId }) => queries.contents(bodyId)?.read(packs));
  assert.equal(found.length, mail.length);
  for (const [index, bytes] of mail.entries()) assert.ok(found[index]?.equals(shownTo(ADA, bytes)), `message ${index}`);
  database.writeTally();
  assert.deepEqual(checkRows({ connection: database.connection, name: 'database', sizeBytes: 0 }), []);
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);
const packBytes = ({ device }: World): number => sum(device.list().map(({ length }) => length));
const logBytes = ({ journal }: World): number => sum(journal.records.map(({ payload }) => payload.length));
const MAIL_BYTES = sum(MAIL.map(({ length }) => length));

test('compression: mail of every size: shrinks in the log and in the packs, and a replay gives the same copy', async () => {
  const world = await worldWith(MAIL);
  assertHolds(world, MAIL);
  for (const bytes of [packBytes(world), logBytes(world)]) assert.ok(bytes < MAIL_BYTES * 0.6, `${bytes} bytes`);
  const replayed = rebuild(world);
  assertHolds(replayed, MAIL);
  assert.equal(replayed.digest, digestApplied(world.database).sha256);
});

test('compression: the records of a quarantined tail: give the logical bytes back', async () => {
  const pieces = new GatheredPieces();
  const found = (await worldWith(MAIL)).journal.records.flatMap(({ kind, payload }) => {
    const fact = decodeFact(kind, payload);
    if (fact.type === 'MessagePiece') pieces.add(fact);
    return carriedMessages(present(pieces.whole(fact), 'Nothing is missing')).map(({ bytes }) => bytes);
  });
  assert.deepEqual(found, MAIL);
});

test('compression: one APPEND of many messages, two of them in pieces, one like the marker: each keeps its bytes', async () => {
  const world = await worldWith([]);
  const texts = [MIB / 2, 200_000, 200_000, 200_000, MIB / 2].map((length, seed) => halvingText(seed, length));
  const marked = newMessage('', { bytes: Buffer.from('\0frames\0 and then anything else') });
  const messages = [...texts.map((text) => newMessage(text)), marked];
  await world.store.append(world.inboxId, messages);
  const found = world.store.messages(world.inboxId, 1, 10, 10).map(({ bodyId }) => world.store.body(bodyId));
  assert.ok(messages.every(({ bytes }, index) => found[index]?.equals(bytes)));
  assert.ok(packBytes(world) < sum(found.map(({ length }) => length)) * 0.6);
});

test('compression: a range of a large message: costs only its frames, and damage fails only the ranges that meet it', async () => {
  const bytes = present(MAIL.at(-1), 'There is mail');
  const { store, device, database, inboxId } = await worldWith([bytes]);
  const { bodyId } = present(store.message(inboxId, 1), 'It was delivered');
  const shown = shownTo(ADA, bytes);
  const rows = database.prepare(`SELECT ${PLACE_COLUMNS} FROM body ORDER BY size_bytes DESC`).all();
  const place = placeOf(rows[0] as unknown as number[]);
  device.damage(place.pack, place.position + entryBytes(place) - 2_000);
  const [reads, reported]: [number[], number[]] = [[], []];
  const read = device.read.bind(device);
  Object.assign(device, {
    read: (...range: Parameters<typeof read>) => reads.push(range[2]) && read(...range),
    bodyDamaged: (id: number) => reported.push(id),
  });
  const range = { start: 3.5 * FRAME_BYTES, end: 3.5 * FRAME_BYTES + 1_000 };
  assert.deepEqual(store.body(bodyId, range.start, range.end), shown.subarray(range.start, range.end));
  assert.ok(sum(reads) < FRAME_BYTES * 0.6, reads.join());
  runToEnd(store.stored.checkBody(bodyId, range));
  assert.ok(sum(reads) < FRAME_BYTES * 1.2, reads.join());
  assert.throws(() => runToEnd(store.stored.checkBody(bodyId)), { code: 'BodyDamaged' });
  assert.throws(() => store.body(bodyId, shown.length - 3_000), { code: 'BodyDamaged' });
  assert.deepEqual(reported, [place.bodyId, place.bodyId]);
});

test('compression: the record that completes a message in pieces: does not read its frames back from the pack', async (t) => {
  const { store, device, inboxId } = await worldWith([]);
  const { mock } = t.mock.method(device, 'read');
  await store.append(inboxId, [newMessage(halvingText(1, 2 * MIB))]);
  assert.deepEqual(mock.calls.map(({ arguments: [, position] }) => position).filter(Boolean), []);
});

test('compression: a copy that restarts before the last record of a message in pieces: finds its frames in the pack', async () => {
  const { journal } = await worldWith(MAIL);
  const copy = makeWorld({ packBytes: 200_000 });
  for (const record of journal.records) {
    const replayer = new Replayer(copy);
    replayer.apply(record);
    await replayer.commitDatabase();
  }
  assertHolds(copy, MAIL);
});

function onlineCopy(store: OnlineStore, device: MemoryPacks, afterStep: () => Promise<void>): OnlineCopy {
  const names = () => device.list().map(({ pack }) => `${String(pack).padStart(8, '0')}.pack`);
  const disk = {
    list: async () => names(),
    size: async (path: string) => device.list()[names().indexOf(path.slice('packs/'.length))]?.length,
  };
  return {
    fills: () => describePacks(store.database.connection, disk),
    bodiesOf: async (pack) => bodiesOfPack(store.database.connection, pack),
    warm: async () => undefined,
    inTurn: async (step) => step(store),
    freeBytes: async () => Number.POSITIVE_INFINITY,
    reserveBytes: 0,
    // Every step moves one piece.
    pacer: { isOver: () => true, step: afterStep },
    monotonicMs: () => 0,
    rest: afterStep,
    onProgress: () => undefined,
  };
}

const convert = (store: OnlineStore, device: MemoryPacks, afterStep = () => Promise.resolve()) =>
  defragmentOnline(onlineCopy(store, device, afterStep), { compress: true });

test('conversion: old mail: is refused before the schema has frames, then shrinks once, and the digest stays', async () => {
  const old = await oldWorldWith(MAIL);
  await assert.rejects(convert(old, old.device), { code: 'FormatLevelTooLow' });
  const world = activated(old);
  const [digest, before] = [digestApplied(world.database).sha256, packBytes(world)];
  const result = await convert(world, world.device);
  await world.store.commitDatabase(async () => true);
  assertHolds(world, MAIL);
  assert.equal(digestApplied(world.database).sha256, digest);
  assert.deepEqual([result.compressedBodies, result.savedBytes], [4, before - packBytes(world)]);
  assert.ok(packBytes(world) < before * 0.6);
  assert.equal((await convert(world, world.device)).movedBodies, 0);
  await world.store.deliver(newDelivery(9, [ADA], { bytes: present(MAIL.at(-1), 'There is mail') }));
  assertHolds(world, [...MAIL, ...MAIL.slice(-1)]);
});

test('conversion: the disk fills up in the middle of a message: stops, releases the written part, and continues later', async () => {
  const mail = MAIL.slice(4);
  const world = activated(await oldWorldWith(mail));
  const before = packBytes(world);
  const copy = onlineCopy(world, world.device, async () => undefined);
  const freeBytes = async () => (packBytes(world) > before + FRAME_BYTES ? MIB : 10 * MIB);
  await assert.rejects(defragmentOnline({ ...copy, freeBytes, reserveBytes: 2 * MIB }, { compress: true }), {
    code: 'DiskFull',
    message: /^Cannot finish compressing the mail of this copy: its disk has 1\.0 MiB free, .* needs 2\.\d MiB/,
  });
  assert.equal(packBytes(world), before);
  assertHolds(world, mail);
  assert.equal((await convert(world, world.device)).compressedBodies, 1);
  assertHolds(world, mail);
});

test('conversion: a damaged message: is not sealed into frames, and stays where it is', async () => {
  const world = activated(await oldWorldWith(MAIL.slice(3, 4)));
  world.device.damage(1, 1_000);
  const { compressedBodies, damagedBodies } = await convert(world, world.device);
  assert.deepEqual([compressedBodies, damagedBodies], [0, 1]);
  world.device.damage(1, 1_000);
  assertHolds(world, MAIL.slice(3, 4));
});

test('conversion: the copy steps down after any step, before its first commit: all mail is there', async () => {
  // The second message is in the pack that grows.
  const mail = MAIL.slice(2, 4).toReversed();
  for (let cutAt = 1, hasEnded = false; !hasEnded; cutAt++) {
    const world = activated(await oldWorldWith(mail));
    const { database, packs, store } = world;
    await store.commitDatabase();
    let steps = 0;
    await convert(world, world.device, async () => {
      if (++steps !== cutAt) return;
      database.rollback();
      packs.returnTo(database.tally);
    });
    hasEnded = steps < cutAt;
    await store.commitDatabase(async () => true);
    assertHolds(world, mail);
  }
});

test('conversion: the power fails after any step: all mail is there, and the next run converts the rest', async () => {
  const mail = MAIL.slice(0, 4);
  for (let limit = 1, hasEnded = false; !hasEnded; limit++) {
    const world = activated(await oldWorldWith(mail));
    await world.store.commitDatabase();
    let [image, steps] = [world.database.connection.serialize(), 0];
    const checkpoint = async (): Promise<boolean> => {
      image = world.database.connection.serialize();
      return true;
    };
    const run = convert(world, world.device, async () => {
      if (++steps === limit) throw new Error('crash');
      if (steps % 2 === 0) await world.store.commitDatabase(checkpoint);
    });
    hasEnded =
      (await run.then(
        () => true,
        (error) => assert.match(String(error), /crash/),
      )) ?? false;
    world.device.losePower();
    const again = {
      database: new Database({ path: ':memory:', signature: SIGNATURE, image }),
      packs: new Packs(world.device, 200_000),
    };
    const replayer = new Replayer(again);
    assertHolds(again, mail);
    await convert(again, world.device);
    await replayer.commitDatabase(async () => true);
    assertHolds(again, mail);
    assert.ok(packBytes(world) < 200_000, `step ${limit}: ${packBytes(world)} bytes`);
  }
});
