/** Large messages in pieces: whole or not there, whatever comes between. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { crc32 } from '../../base/checksum.ts';
import { isProblem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { Database } from '../database/database.ts';
import { digestApplied } from '../digest.ts';
import { factIfKnown } from '../facts.ts';
import { checkRows } from '../maintenance/check-database.ts';
import { checkSums } from '../maintenance/check-sums.ts';
import { defragment } from '../maintenance/defragment.ts';
import { Replayer } from '../replay.ts';
import { MemoryPacks } from '../testing/memory-packs.ts';
import { UNCOMPRESSED } from '../testing/mount-store.ts';
import { asOldData, inUnframedPieces } from '../testing/old-data.ts';
import {
  assertBodiesReadable,
  makeMailbox,
  makeWorld,
  newDelivery,
  newMessage,
  rebuild,
  SIGNATURE,
  shownTo,
  type World,
} from '../testing/store-world.ts';
import { Packs } from './packs.ts';
import { pieceKinds } from './piece-facts.ts';

const SIZES = { wholeBytes: 300, pieceBytes: 128, underWayBytes: 1_024 };
const ADA = 'ada@example.test';

function worldOf(seed = 1): World {
  return makeWorld({ seed, pieceSizes: SIZES });
}

function kindsOf({ journal }: World): string[] {
  return journal.records.map((record) => present(factIfKnown(record), 'We know our own records').type);
}

test('a large delivery: it comes in pieces, other mail goes between, and everybody sees it whole', async () => {
  const world = worldOf();
  const { inbox } = await makeMailbox(world.store, ADA);
  const large = newMessage('x'.repeat(1_000));
  const [results] = await Promise.all([
    world.store.deliver(newDelivery(1, [ADA], { bytes: large.bytes })),
    world.store.deliver(newDelivery(2, [ADA])),
  ]);
  assert.deepEqual(results, [{ recipient: ADA, outcome: 'delivered' }]);
  const kinds = kindsOf(world).slice(1);
  assert.equal(kinds.filter((kind) => kind === 'MessagePiece').length, Math.ceil(large.bytes.length / 128));
  assert.ok(kinds.indexOf('MessageDelivered') < kinds.lastIndexOf('MessagePiece'), 'the small one passes it');
  const [small, big] = world.store.messages(inbox.id, 1, 9, 9);
  assert.ok(small !== undefined && big !== undefined && small.bodyId < big.bodyId);
  const shown = shownTo(ADA, large.bytes);
  assert.equal(world.store.body(big.bodyId).toString(), shown.toString());
  assert.equal(big.sizeBytes, shown.length);
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
});

test('a message of any length that is still to come is stored whole, and not only its beginning', async () => {
  for (const length of [10, 150, 299, 1_000]) {
    const world = worldOf();
    const { inbox } = await makeMailbox(world.store, ADA);
    const { bytes } = newMessage('x'.repeat(length));
    const read = async (offset = 0, size = 0) => bytes.subarray(offset, offset + size);
    const remote = { sizeBytes: bytes.length, crc32: crc32(bytes), read };
    await world.store.deliver(newDelivery(1, [ADA], { bytes: bytes.subarray(0, 20), remote }));
    const message = present(world.store.messages(inbox.id, 1, 9, 9)[0], 'It was delivered');
    const shown = shownTo(ADA, bytes);
    assert.equal(world.store.body(message.bodyId).toString(), shown.toString());
    assert.equal(message.sizeBytes, shown.length);
  }
});

test('several large messages in one APPEND: all of them, or none', async () => {
  const world = worldOf();
  const { inbox } = await makeMailbox(world.store, ADA);
  const texts = ['a'.repeat(700), 'b', 'c'.repeat(900), 'd'.repeat(400)];
  const messages = texts.map((text) => newMessage(text));
  // The same bytes twice are two messages.
  messages.push(present(messages[0], 'the first one'));
  assert.deepEqual((await world.store.append(inbox.id, messages)).uids, [1, 2, 3, 4, 5]);
  const bodies = world.store.messages(inbox.id, 1, 9, 9).map(({ bodyId }) => world.store.body(bodyId).toString());
  assert.deepEqual(
    bodies,
    messages.map(({ bytes }) => bytes.toString()),
  );
  await world.store.commitDatabase();
  checkWhole(world.database);
});

test('a large message that nobody takes does not come at all', async () => {
  const world = worldOf();
  await makeMailbox(world.store, ADA);
  const large = newMessage('x'.repeat(1_000));
  const delivery = newDelivery(1, [ADA], { bytes: large.bytes });
  await world.store.deliver(delivery);
  const before = world.journal.records.length;
  const [again] = await world.store.deliver(delivery);
  const [unknown] = await world.store.deliver(newDelivery(2, ['nobody@example.test'], { bytes: large.bytes }));
  assert.deepEqual([again?.outcome, unknown?.outcome], ['duplicate', 'refused']);
  assert.equal(world.journal.records.length, before);
});

test('the journal refuses in the middle of a large message: nothing of it is seen, and the next one is whole', async () => {
  const world = worldOf();
  const { inbox } = await makeMailbox(world.store, ADA);
  const large = newMessage('x'.repeat(1_000));
  const appending = world.store.append(inbox.id, [large]);
  while (!kindsOf(world).includes('MessagePiece')) await Promise.resolve();
  world.journal.isBusy = true;
  await assert.rejects(appending, (error) => isProblem(error, 'LogBusy'));
  world.journal.isBusy = false;
  assert.equal(world.store.uids(inbox.id).length, 0);
  await world.store.append(inbox.id, [newMessage('small'), large]);
  const [, second] = world.store.messages(inbox.id, 1, 9, 9);
  assert.ok(world.store.body(second?.bodyId ?? 0).equals(large.bytes));
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
});

test('a copy that is stopped after any record, and commits its database at any other: it ends with the same, whole', async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const random = new SeededRandom(seed);
    const world = worldOf(seed);
    const { inbox } = await makeMailbox(world.store, ADA);
    for (let round = 0; round < 6; round++) {
      const texts = Array.from({ length: 1 + random.below(3) }, () => 'y'.repeat(random.below(1_500)));
      await Promise.all(
        texts.map((text, index) =>
          index === 0
            ? world.store.append(inbox.id, [newMessage(text), newMessage(`${text}!`)])
            : world.store.deliver(newDelivery(round * 10 + index, [ADA], { bytes: newMessage(text).bytes })),
        ),
      );
    }
    assert.equal(await replayWithStops(world, random), digestApplied(world.database).sha256, `seed ${seed}`);
  }
});

function checkWhole({ connection }: Database): void {
  const file = { connection, name: 'a copy', sizeBytes: 0 };
  assert.deepEqual([...checkRows(file), ...checkSums(file)], []);
}

/** Loses what was not synced, again and again. Returns the digest at the end. */
async function replayWithStops({ journal }: World, random: SeededRandom): Promise<string> {
  const device = new MemoryPacks();
  const database = new Database({ path: ':memory:', signature: SIGNATURE });
  let replayer = new Replayer({ database, packs: new Packs(device, 4_096) });
  for (let index = 0; index < journal.records.length; index++) {
    replayer.apply(present(journal.records[index], 'within the list'));
    if (random.below(5) === 0) await replayer.commitDatabase();
    if (random.below(12) > 0) continue;
    device.losePower();
    const committed = database.committedLsn;
    replayer = new Replayer({ database, packs: new Packs(device, 4_096) });
    index = journal.records.findLastIndex(({ lsn }) => lsn <= committed);
  }
  await replayer.commitDatabase();
  checkWhole(database);
  const packs = new Packs(device, 4_096);
  assertBodiesReadable({ database, packs });
  return digestApplied(database).sha256;
}

test('pieces without frames, as an old log has them: a copy that is stopped after any record ends whole', async () => {
  const today = makeWorld({ pieceSizes: UNCOMPRESSED });
  const { inbox } = await makeMailbox(today.store, ADA);
  const messages = [100, 900, 1_500, 4_000].map((length) => newMessage('y'.repeat(length)));
  for (const message of messages) await today.store.append(inbox.id, [message]);
  const old = asOldData(today, { schemaVersion: 18, rewrite: (fact) => inUnframedPieces(fact, SIZES) });
  assert.ok(old.journal.records.some(({ kind }) => kind === pieceKinds.MessagePiece.kind));
  assert.deepEqual(
    old.store.messages(inbox.id, 1, 9, 9).map(({ bodyId }) => old.store.body(bodyId)),
    messages.map(({ bytes }) => bytes),
  );
  for (let seed = 1; seed <= 6; seed++)
    assert.equal(
      await replayWithStops(old, new SeededRandom(seed)),
      digestApplied(old.database).sha256,
      `seed ${seed}`,
    );
});

test('a copy that is defragmented while a large message comes: goes on with it', async () => {
  const world = worldOf();
  const { inbox } = await makeMailbox(world.store, ADA);
  await world.store.append(inbox.id, [newMessage('a'.repeat(900)), newMessage('b')]);
  await world.store.append(inbox.id, [newMessage('c'.repeat(900))]);
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-pieces-'));
  const records = world.journal.records;
  for (let stop = 2; stop < records.length; stop += 3) {
    const [device, target] = [new MemoryPacks(), new MemoryPacks()];
    const database = new Database({ path: ':memory:', signature: SIGNATURE });
    const replayer = new Replayer({ database, packs: new Packs(device, 4_096) });
    for (const record of records.slice(0, stop)) replayer.apply(record);
    await replayer.commitDatabase();
    const targetPath = join(folder, `${stop}`);
    await defragment({ connection: database.connection, packs: device, targetPath, targetPacks: target });
    const reopened = new Database({ path: targetPath, signature: SIGNATURE });
    const again = new Replayer({ database: reopened, packs: new Packs(target, 4_096) });
    for (const record of records.slice(stop)) again.apply(record);
    assert.equal(digestApplied(reopened).sha256, digestApplied(world.database).sha256, `stopped before record ${stop}`);
    reopened.close();
  }
  rmSync(folder, { recursive: true });
});

test('a pack that has nothing but a message that was broken off: it is removed', async () => {
  const world = worldOf();
  const { inbox } = await makeMailbox(world.store, ADA);
  const large = newMessage('x'.repeat(1_000));
  const appending = world.store.append(inbox.id, [large]);
  while (!kindsOf(world).includes('MessagePiece')) await Promise.resolve();
  world.journal.isBusy = true;
  await assert.rejects(appending, (error) => isProblem(error, 'LogBusy'));
  world.journal.isBusy = false;
  const { longPack } = world.database.tally;
  await world.store.append(inbox.id, [large]);
  await world.store.commitDatabase(async () => true);
  assert.ok(world.device.list().every(({ pack }) => pack !== longPack));
  checkWhole(world.database);
});
