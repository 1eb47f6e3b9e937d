import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { ByteWriter } from '../../base/bytes.ts';
import { type Logger, silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { MemoryDisk } from '../../log/testing/memory-disk.ts';
import { encodeDelivery } from '../../mail/transit/delivery.ts';
import { newDelivery } from '../../store/testing/store-world.ts';
import { queueLimits } from '../limits.ts';
import { type CommitMode, DeliveryQueue } from './queue.ts';
import { openQueueLog } from './queue-log.ts';

const FOLDER = 'queue';
const MESSAGES = 60;

/** Lines of errors, as an administrator finds them. */
class Lines implements Logger {
  readonly errors: string[] = [];
  info = (): void => undefined;
  warn = (): void => undefined;
  child = (): Logger => this;
  error(fields: object, event: string): void {
    this.errors.push(`${event} ${JSON.stringify(fields)}`);
  }
}

async function openQueue(disk: MemoryDisk, mode: CommitMode = 'sync', logger: Logger = silentLogger) {
  const clock = new ManualClock();
  const random = new SeededRandom(5);
  const options = { disk, folder: FOLDER, clock, random, logger, fileSizeBytes: 8_192 };
  const { log } = await openQueueLog({ ...options, openDevice: () => disk.device() });
  const onLogFailed = (failure: Error): void => assert.fail(failure);
  const queue = await DeliveryQueue.open({ log, clock, logger, mode: () => mode, limits: queueLimits, onLogFailed });
  const close = async (): Promise<void> => {
    await queue.close();
    await log.close();
  };
  // Old files go.
  for (let round = 0; round < 5; round++) await settle();
  return { queue, log, close };
}

const messageOf = (number: number) => {
  const delivery = newDelivery(number, ['anna@example.test']);
  return { deliveryId: delivery.deliveryId, encoded: encodeDelivery(delivery) };
};

const numbersOf = async (queue: DeliveryQueue): Promise<number[]> => {
  const numbers: number[] = [];
  for await (const { deliveryId } of queue.waiting()) numbers.push(deliveryId.readUInt32BE(12));
  return numbers;
};

/** All of them queued, every third one confirmed. */
async function filled(mode: CommitMode = 'sync'): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const { queue, log, close } = await openQueue(disk, mode);
  for (let number = 1; number <= MESSAGES; number++) await queue.add(messageOf(number), 'waiting');
  for (let number = 3; number <= MESSAGES; number += 3) queue.confirm(messageOf(number).deliveryId, 1);
  await log.durable(log.endLsn);
  await close();
  return new MemoryDisk(disk.files());
}

const waiting = Array.from({ length: MESSAGES }, (_, index) => index + 1).filter((number) => number % 3 !== 0);

function closedFiles(disk: MemoryDisk): string[] {
  return [...disk.files().keys()].filter((name) => /E00[0-9a-f]{8}\.log$/.test(name)).sort();
}

function damage(disk: MemoryDisk, name: string, fromByte: number, bytes: number): void {
  const { current } = disk.inode(name);
  for (let at = fromByte; at < fromByte + bytes; at++) current.writeUInt8(current.readUInt8(at) ^ 0x55, at);
}

test('queue log: a record is damaged: file and range are told, every other message is delivered, the files stay', async () => {
  const disk = await filled();
  const [, file = ''] = closedFiles(disk);
  damage(disk, file, 4_200, 4);
  const lines = new Lines();
  const { queue, close } = await openQueue(disk, 'sync', lines);
  const numbers = await numbersOf(queue);
  const lost = waiting.filter((number) => !numbers.includes(number));
  assert.ok(lost.length <= 1, `${lost.length} are lost`);
  assert.equal(new Set(numbers).size, numbers.length);
  const told = lines.errors.join('\n');
  assert.match(told, /damaged.*"file":"E00\w+\.log","fromByte":\d+,"toByte":\d+/);
  assert.match(told, /"keptRecords":\d+,"unreadableRecords":1/);
  assert.ok(disk.files().has(`${FOLDER}/aside-1/${file.slice(FOLDER.length + 1)}`));
  await close();
  const again = await openQueue(new MemoryDisk(disk.files()));
  assert.deepEqual(await numbersOf(again.queue), numbers);
  await again.close();
});

test('queue log: a file is gone, another has no header: what the others hold is delivered', async () => {
  const disk = await filled();
  const files = closedFiles(disk);
  const [first = '', , third = ''] = files;
  await disk.remove(first);
  damage(disk, third, 0, 64);
  const { queue, close } = await openQueue(disk);
  const numbers = await numbersOf(queue);
  assert.ok(numbers.length >= waiting.length / 2, `${numbers.length} of ${waiting.length}`);
  await queue.add(messageOf(1_000), 'waiting');
  assert.ok((await numbersOf(queue)).includes(1_000));
  await close();
});

test('queue log: the last named file has no header, and the one behind it no name yet: what both hold is delivered', async () => {
  const disk = await filled();
  const closed = closedFiles(disk);
  await disk.rename(`${FOLDER}/E00.log`, `${FOLDER}/E00tmp9.log`);
  await disk.rename(closed.at(-1) ?? '', `${FOLDER}/E00.log`);
  damage(disk, `${FOLDER}/E00.log`, 0, 64);
  const { queue, close } = await openQueue(disk);
  assert.deepEqual(await numbersOf(queue), waiting);
  await close();
});

test('queue log: damaged in async mode: what the dumpster holds is there for a takeover that lost something', async () => {
  const disk = await filled('async');
  damage(disk, present(closedFiles(disk)[0], 'There is one'), 4_200, 4);
  const { queue, close } = await openQueue(disk, 'async');
  assert.ok(queue.status.dumpsterMessages >= MESSAGES / 3 - 1);
  queue.onActive(9, true);
  assert.ok((await numbersOf(queue)).length >= MESSAGES - 1);
  await close();
});

test('queue log: the machine stops at any step of the rescue: no message is lost by it', async () => {
  const files = (await filled()).files();
  const damaged = (): MemoryDisk => {
    const disk = new MemoryDisk(new Map([...files].map(([name, bytes]) => [name, Buffer.from(bytes)])));
    damage(disk, present(closedFiles(disk)[1], 'There are two'), 4_200, 4);
    return new MemoryDisk(disk.files());
  };
  const whole = damaged();
  const { queue, close } = await openQueue(whole);
  const expected = await numbersOf(queue);
  const { steps } = whole;
  await close();
  for (let stop = 0; stop <= steps; stop++) {
    const disk = damaged();
    disk.stopBefore(stop);
    await Promise.race([openQueue(disk), disk.stopped]);
    for (const keep of ['all', 'none', 'some'] as const) {
      const again = await openQueue(disk.afterCrash(new SeededRandom(stop), keep));
      const numbers = await numbersOf(again.queue);
      const missing = expected.filter((number) => !numbers.includes(number));
      assert.deepEqual([missing, new Set(numbers).size], [[], numbers.length], `stop ${stop} keeps ${keep}`);
      await again.close();
    }
  }
});

/** One file has a bad place, wherever it is moved. */
class UnreadableFile extends MemoryDisk {
  unreadable = '';

  override read(name: string, position: number, length: number): Promise<Buffer> {
    if (name !== this.unreadable) return super.read(name, position, length);
    return Promise.reject(new Problem('DiskFailed', `Cannot read ${name}: the disk reports an error (EIO).`));
  }

  override async rename(from: string, to: string): Promise<void> {
    if (from === this.unreadable) this.unreadable = to;
    await super.rename(from, to);
  }
}

test('queue log: the disk does not give a file: it is told by name, and what the others hold is delivered', async () => {
  const disk = new UnreadableFile((await filled()).files());
  const name = present(closedFiles(disk)[0], 'There is one');
  disk.unreadable = name;
  const lines = new Lines();
  const { queue, close } = await openQueue(disk, 'sync', lines);
  assert.ok((await numbersOf(queue)).length >= waiting.length / 2);
  assert.match(lines.errors.join('\n'), new RegExp(`"unreadableFiles":\\["${name.slice(FOLDER.length + 1)}"\\]`));
  await close();
});

test('queue log: one recipient has the message and another is owed it, then the log is damaged: only the other gets it', async () => {
  const disk = await filled();
  const first = await openQueue(disk);
  const addresses = ['anna@example.test', 'bernd@example.test'];
  const delivery = newDelivery(100, addresses);
  await first.queue.add({ deliveryId: delivery.deliveryId, encoded: encodeDelivery(delivery) }, 'waiting');
  await first.queue.answered(
    delivery.deliveryId,
    [
      { recipient: 'anna@example.test', outcome: 'delivered' },
      { recipient: 'bernd@example.test', outcome: 'refused', code: 'MailboxFull', message: '' },
    ],
    1,
  );
  await first.close();
  const damaged = new MemoryDisk(disk.files());
  const [, file = ''] = closedFiles(damaged);
  damage(damaged, file, 5_000, 10);
  const second = await openQueue(damaged);
  const recipients: (readonly string[])[] = [];
  for await (const { delivery } of second.queue.waiting()) recipients.push(delivery.recipients);
  assert.deepEqual(recipients.at(-1), ['bernd@example.test']);
  await second.close();
});

/** As the first release wrote it: 1 started, 2 a delivery, 3 its id, epoch and whether the dumpster has it. */
async function writtenByFirstRelease(disk: MemoryDisk, records: readonly (readonly [number, Buffer])[]): Promise<void> {
  const options = { disk, folder: FOLDER, clock: new ManualClock(), random: new SeededRandom(5), logger: silentLogger };
  const { log } = await openQueueLog({ ...options, fileSizeBytes: 8_192, openDevice: () => disk.device() });
  log.startEpoch(1, 1, Buffer.alloc(0));
  for (const [kind, payload] of records) log.append(kind, payload);
  await log.durable(log.endLsn);
  await log.close();
}

test('queue log: of the first release: it opens whole, and what waits in it is delivered with its ids', async () => {
  const disk = new MemoryDisk();
  const confirmed = (number: number, epoch: number, retained: number) =>
    [3, new ByteWriter(32).raw(messageOf(number).deliveryId).u64(epoch).u8(retained).finish()] as const;
  const queued = (number: number) => [2, messageOf(number).encoded] as const;
  const records = [queued(1), queued(2), queued(3), confirmed(2, 1, 0), queued(4), confirmed(3, 1, 1), queued(5)];
  await writtenByFirstRelease(disk, [...records, confirmed(5, 0, 0), queued(1)]);
  const { queue, close } = await openQueue(disk, 'async');
  assert.deepEqual(await numbersOf(queue), [4, 1]);
  assert.equal(queue.status.dumpsterMessages, 1);
  queue.onActive(2, true);
  assert.deepEqual(await numbersOf(queue), [3, 4, 1]);
  const attempts: Buffer[] = [];
  for await (const { delivery } of queue.waiting()) attempts.push(encodeDelivery(delivery));
  assert.deepEqual(
    attempts,
    [3, 4, 1].map((number) => messageOf(number).encoded),
  );
  await close();
});

const WAYS_TO_BECOME_OURS = {
  'its hub is silent': (queue: DeliveryQueue) => queue.shadows.takeOver('other'),
  'its hub has forgotten it': (queue: DeliveryQueue) => queue.shadows.compare('other', []),
};

for (const [way, becomeOurs] of Object.entries(WAYS_TO_BECOME_OURS)) {
  test(`queue log: the disk hangs while a shadow is written, and ${way}: it is delivered when the disk is back`, async (t) => {
    const disk = new MemoryDisk();
    const { queue, close } = await openQueue(disk);
    const thawed = Promise.withResolvers<void>();
    t.mock.method(disk, 'step', () => thawed.promise);
    let isAwake = false;
    void queue.whenWaiting().then(() => {
      isAwake = true;
    });
    const kept = queue.shadows.keep('other', messageOf(1).encoded);
    await settle();
    becomeOurs(queue);
    await settle();
    assert.equal(isAwake, false, 'what is not durable is not read');
    thawed.resolve();
    await kept;
    await settle();
    assert.deepEqual([isAwake, await numbersOf(queue)], [true, [1]]);
    await close();
  });
}

test('queue log: the epoch goes back after a revert: the active copy can confirm mail, and an earlier one cannot', async () => {
  for (const mode of ['sync', 'async'] as const) {
    const { queue, close } = await openQueue(new MemoryDisk(), mode);
    for (const number of [1, 2]) await queue.add(messageOf(number), 'waiting');
    queue.onActive(18, false);
    queue.onActive(2, false);
    queue.confirm(messageOf(1).deliveryId, 2);
    queue.confirm(messageOf(2).deliveryId, 1);
    assert.deepEqual(await numbersOf(queue), [2], mode);
    await close();
  }
});
