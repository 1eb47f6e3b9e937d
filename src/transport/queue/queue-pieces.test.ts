import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from '../../base/checksum.ts';
import { silentLogger } from '../../base/logger.ts';
import { SeededRandom } from '../../base/random.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { MemoryDisk } from '../../log/testing/memory-disk.ts';
import { encodeDelivery } from '../../mail/transit/delivery.ts';
import { encodedInPieces } from '../../mail/transit/large-delivery.ts';
import { newDelivery } from '../../store/testing/store-world.ts';
import { queueLimits } from '../limits.ts';
import { type CommitMode, DeliveryQueue } from './queue.ts';
import { openQueueLog } from './queue-log.ts';
import { queueRecordKinds } from './queue-records.ts';

const PIECE_BYTES = 1_024;
const LARGE_BYTES = 20 * PIECE_BYTES;

async function openQueue(disk: MemoryDisk, mode: CommitMode = 'sync', more = {}) {
  const common = { clock: new ManualClock(), logger: silentLogger };
  const where = { disk, folder: 'queue', random: new SeededRandom(5), fileSizeBytes: 8_192 };
  const { log } = await openQueueLog({ ...common, ...where, openDevice: () => disk.device() });
  const limits = {
    ...queueLimits,
    maxRecordBytes: 2 * PIECE_BYTES,
    pieceBytes: PIECE_BYTES,
    maxBufferedReadBytes: 4 * PIECE_BYTES,
    ...more,
  };
  const how = { limits, mode: () => mode, onLogFailed: assert.fail };
  const queue = await DeliveryQueue.open({ ...common, ...how, log });
  const kinds: number[] = [];
  log.onAppended((item) => item.type === 'record' && kinds.push(item.frame.readUInt16LE(12)));
  const close = async (): Promise<MemoryDisk> => {
    await queue.close();
    await log.close();
    return new MemoryDisk(disk.files());
  };
  return { queue, log, kinds, close };
}

const nameOf = (bytes: Buffer): string => `${bytes.length} bytes, ${crc32(bytes)}`;

function messageOf(number: number, sizeBytes = 100) {
  const delivery = newDelivery(number, ['anna@example.test'], { bytes: new SeededRandom(number).bytes(sizeBytes) });
  const encoded = encodeDelivery(delivery);
  return { deliveryId: delivery.deliveryId, encoded, name: nameOf(encoded), pieces: encodedInPieces(delivery) };
}

const [LARGE, OTHER, SMALL] = [messageOf(1, LARGE_BYTES), messageOf(2, LARGE_BYTES + 1), messageOf(3)];

async function waitingIn(queue: DeliveryQueue): Promise<string[]> {
  return Array.fromAsync(queue.waiting(), async ({ delivery }) => {
    const { sizeBytes, read } = encodedInPieces(delivery);
    return nameOf(await read(0, sizeBytes));
  });
}

/** Small mail that is delivered at once: files fill, and those that nobody needs go. */
async function passMail(queue: DeliveryQueue, count: number): Promise<void> {
  for (let number = 100; number < 100 + count; number++) {
    const message = messageOf(number, PIECE_BYTES);
    await queue.add(message, 'delivering');
    queue.confirm(message.deliveryId, 1);
  }
  for (let round = 0; round < 5; round++) await settle();
}

test('queue pieces: two large messages come, one from its file: a small one waits for one piece, and all are whole after a restart', async () => {
  const { queue, kinds, close } = await openQueue(new MemoryDisk());
  const large = [queue.add({ ...LARGE, encoded: LARGE.pieces }, 'waiting'), queue.add(OTHER, 'waiting')];
  while (kinds.length === 0) await Promise.resolve();
  const before = kinds.length;
  await queue.add(SMALL, 'waiting');
  assert.ok(kinds.length - before <= 3, `${kinds.length - before} records meanwhile`);
  await Promise.all(large);
  const again = await openQueue(await close());
  assert.deepEqual(await waitingIn(again.queue), [SMALL.name, LARGE.name, OTHER.name]);
  assert.equal(again.queue.status.queuedBytes, SMALL.encoded.length + LARGE.encoded.length + OTHER.encoded.length);
});

test('queue pieces: the same message comes again, and as a shadow, while its pieces are written: it is there once', async () => {
  const { queue, kinds } = await openQueue(new MemoryDisk());
  const first = queue.add(LARGE, 'waiting');
  assert.ok(queue.has(LARGE.deliveryId));
  await Promise.all([queue.add(LARGE, 'waiting'), queue.shadows.keep('hub2', LARGE.encoded), first]);
  assert.equal(kinds.filter((kind) => kind === queueRecordKinds.messageInPieces).length, 1);
  assert.deepEqual(await waitingIn(queue), [LARGE.name]);
});

test('queue pieces: an old queue has a large message in one record: it opens whole', async () => {
  const { queue, kinds, close } = await openQueue(new MemoryDisk(), 'sync', { maxRecordBytes: 2 * LARGE_BYTES });
  await queue.add({ ...LARGE, encoded: LARGE.pieces }, 'waiting');
  assert.deepEqual(kinds, [queueRecordKinds.messageQueued]);
  assert.deepEqual(await waitingIn((await openQueue(await close())).queue), [LARGE.name]);
});

test('queue pieces: the power goes before each step of the disk: the message is whole or not there, and whole if it was answered', async () => {
  let isAnswered = false;
  for (let step = 1; !isAnswered; step++) {
    const disk = new MemoryDisk();
    const { queue } = await openQueue(disk);
    disk.stopBefore(disk.steps + step);
    const added = Promise.all([queue.add(LARGE, 'waiting'), passMail(queue, 3)]);
    isAnswered = await Promise.race([added.then(() => true), disk.stopped.then(() => false)]);
    for (const keep of ['none', 'some'] as const) {
      const again = await openQueue(disk.afterCrash(new SeededRandom(step), keep));
      const large = (await waitingIn(again.queue)).filter((name) => Number.parseInt(name, 10) > 2 * PIECE_BYTES);
      assert.deepEqual(large, isAnswered || large.length > 0 ? [LARGE.name] : [], `step ${step}`);
      await again.queue.add(OTHER, 'waiting');
      assert.deepEqual((await waitingIn(again.queue)).at(-1), OTHER.name, `step ${step}`);
    }
  }
});

test('queue pieces: its file cannot be read in the middle: it is not in the queue, and may come again', async () => {
  const { queue } = await openQueue(new MemoryDisk());
  const read = (offset: number, length: number) =>
    offset > LARGE_BYTES / 2 ? Promise.reject(new Error('unreadable')) : LARGE.pieces.read(offset, length);
  await assert.rejects(queue.add({ ...LARGE, encoded: { ...LARGE.pieces, read } }, 'waiting'), /unreadable/);
  assert.equal(queue.has(LARGE.deliveryId), false);
  await queue.add(LARGE, 'waiting');
  assert.deepEqual(await waitingIn(queue), [LARGE.name]);
});

for (const [what, maxIdleFiles, isMoved] of [
  ['its first piece keeps its file', 1_000, false],
  ['it is moved forward, and the old files go', 8, true],
] as const) {
  test(`queue pieces: a large message waits while much other mail passes, from its first piece on: ${what}`, async () => {
    const { queue, log, close } = await openQueue(new MemoryDisk(), 'sync', { maxIdleFiles });
    await Promise.all([queue.add(LARGE, 'waiting'), passMail(queue, 150)]);
    assert.equal(log.firstGeneration > 1, isMoved);
    const again = await openQueue(await close(), 'sync', { maxIdleFiles: 1_000 });
    assert.deepEqual(await waitingIn(again.queue), [LARGE.name]);
  });
}

test('queue pieces: a large message is moved forward while a copy reads it, and its old files go: the copy gets it whole', async () => {
  const { queue, log } = await openQueue(new MemoryDisk(), 'sync', { maxIdleFiles: 8 });
  await queue.add(LARGE, 'waiting');
  const [waiting] = await Array.fromAsync(queue.waiting());
  const { read, crc32: checksum } = waiting?.delivery.remote ?? assert.fail('It is read in pieces');
  const first = await read(0, 3_333);
  const lastOld = log.generation;
  await passMail(queue, 100);
  assert.ok(log.firstGeneration > lastOld);
  const whole = Buffer.concat([first, await read(first.length, LARGE_BYTES)]);
  assert.ok(whole.equals(LARGE.encoded.subarray(-LARGE_BYTES)));
  assert.equal(crc32(whole), checksum);
});

test('queue pieces: the dumpster has let go of a large message, and its first files are gone: a restart does not bring it back', async () => {
  const limits = { maxDumpsterBytes: LARGE_BYTES + PIECE_BYTES };
  const { queue, log, close } = await openQueue(new MemoryDisk(), 'async', limits);
  for (const message of [LARGE, OTHER]) {
    await queue.add(message, 'delivering');
    queue.confirm(message.deliveryId, 1);
  }
  await passMail(queue, 0);
  assert.ok(log.firstGeneration > 1);
  const again = await openQueue(await close(), 'async');
  again.queue.onActive(2, true);
  assert.deepEqual(await waitingIn(again.queue), [OTHER.name]);
});

test('queue pieces: a piece is damaged: that message is not made up of the rest, and the others are rescued whole', async () => {
  const { queue, close } = await openQueue(new MemoryDisk());
  for (const message of [LARGE, OTHER, SMALL]) await queue.add(message, 'waiting');
  const disk = await close();
  const { current } = disk.inode('queue/E0000000002.log');
  current.writeUInt8(current.readUInt8(5_000) ^ 0x55, 5_000);
  assert.deepEqual(await waitingIn((await openQueue(disk)).queue), [OTHER.name, SMALL.name]);
});
