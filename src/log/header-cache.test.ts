import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeLsn } from '../base/lsn.ts';
import { isProblem, Problem } from '../base/problem.ts';
import { SeededRandom } from '../base/random.ts';
import { truncateAfter } from './divergence.ts';
import { HEADER_CACHE_NAME } from './header-cache.ts';
import { closedGeneration, closedName } from './log-file.ts';
import { collect, contents, FOLDER, KIND, openWorld, payloadOf, writtenWorld } from './testing/log-story.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import type { TransactionLog } from './transaction-log.ts';

const CACHE = `${FOLDER}/${HEADER_CACHE_NAME}`;
const NEWEST = 4;
const QUICK = { checks: { newestFiles: NEWEST, fromLsn: Number.POSITIVE_INFINITY } };
/** Those that are checked, those that do not fill a block yet, and the last one of the cache. */
const MOST_OPENED = 2 * NEWEST;

/** Meets every field of a block. */
const STEP_BYTES = 4;

class WatchedDisk extends MemoryDisk {
  /** Closed log files that were read or asked for their size. */
  readonly opened = new Set<string>();
  isFull = false;

  override read(name: string, position: number, length: number): Promise<Buffer> {
    this.#note(name);
    return super.read(name, position, length);
  }

  override size(name: string): Promise<number | undefined> {
    this.#note(name);
    return super.size(name);
  }

  override write(name: string, position: number, bytes: Uint8Array): Promise<void> {
    return this.isFull
      ? Promise.reject(new Problem('DiskFull', 'The disk is full'))
      : super.write(name, position, bytes);
  }

  #note(name: string): void {
    if (closedGeneration(name.slice(FOLDER.length + 1)) !== undefined) this.opened.add(name);
  }
}

function pathOf(generation: number): string {
  return `${FOLDER}/${closedName(generation)}`;
}

function flipped(files: Map<string, Buffer>, name: string, position: number): Map<string, Buffer> {
  const bytes = Buffer.from(files.get(name) ?? assert.fail(`There is no ${name}`));
  bytes.writeUInt8(bytes.readUInt8(position) ^ 4, position);
  return new Map(files).set(name, bytes);
}

async function write(log: TransactionLog, records: number): Promise<void> {
  for (let number = 0; number < records; number++) await log.durable(log.append(KIND, payloadOf(number)).lsn);
}

/** A quick start, which must know all that a start knows which reads everything. Returns the disk behind it. */
async function startQuickly(files: Map<string, Buffer>): Promise<{ opened: number; files: Map<string, Buffer> }> {
  const { log: thorough } = await openWorld(new MemoryDisk(files));
  const disk = new WatchedDisk(files);
  const { log } = await openWorld(disk, QUICK);
  const opened = disk.opened.size;
  assert.deepEqual(log.closedFiles, thorough.closedFiles);
  assert.deepEqual(log.epochEnds, thorough.epochEnds);
  await log.close();
  return { opened, files: disk.files() };
}

test('header cache: a log of ten times the length, in three epochs: a start opens no more files, and all is read later', async () => {
  for (const records of [100, 1_000]) {
    const { disk, log } = await openWorld(new MemoryDisk(), QUICK);
    for (const epoch of [1, 2, 5]) {
      log.startEpoch(epoch, KIND, payloadOf(epoch));
      await write(log, records);
    }
    await log.close();
    assert.ok((await startQuickly(disk.files())).opened <= MOST_OPENED);
    assert.deepEqual(await contents((await openWorld(disk, QUICK)).log), await contents(log));
  }
});

test('header cache: missing, cut short, or damaged: the files are asked, and the next start is quick', async () => {
  const whole = (await writtenWorld(150, QUICK)).files();
  const cache = whole.get(CACHE) ?? assert.fail('There is no cache');
  const without = new Map([...whole].filter(([name]) => name !== CACHE));
  const states = [...cache.keys()]
    .filter((at) => at % STEP_BYTES === 0)
    .flatMap((at) => [flipped(whole, CACHE, at), new Map(whole).set(CACHE, cache.subarray(0, at))]);
  for (const state of [without, ...states]) {
    const { files } = await startQuickly(state);
    assert.ok((await startQuickly(files)).opened <= MOST_OPENED);
  }
});

test('header cache: a release that does not know it cut the log and went on in another epoch: it is not believed', async () => {
  const disk = await writtenWorld(300, QUICK);
  await truncateAfter({ disk, folder: FOLDER, lsn: makeLsn(1, 50), quarantineFolder: 'aside' });
  const { log } = await openWorld(disk);
  log.startEpoch(2, KIND, payloadOf(1));
  await write(log, 300);
  await log.close();
  const { files } = await startQuickly(disk.files());
  assert.ok((await startQuickly(files)).opened <= MOST_OPENED);
});

test('header cache: old files go again and again: it stays as small as the log, and true', async () => {
  const { disk, log } = await openWorld(await writtenWorld(200, QUICK), QUICK);
  const firstBytes = disk.files().get(CACHE)?.length ?? 0;
  for (let round = 0; round < 30; round++) {
    await write(log, 50);
    await log.removeBelow(log.endLsn - 200);
  }
  await log.close();
  assert.ok((disk.files().get(CACHE)?.length ?? 0) < 3 * firstBytes);
  assert.ok((await startQuickly(disk.files())).opened <= MOST_OPENED);
});

test('header cache: the machine stops at any step while the log grows and is truncated: a quick start finds the same', async () => {
  const files = (await writtenWorld(100, QUICK)).files();
  for (let step = 0, isThrough = false; !isThrough; step += 1) {
    const disk = new MemoryDisk(files);
    disk.stopBefore(step);
    const story = async (): Promise<boolean> => {
      const { log } = await openWorld(disk, QUICK);
      await write(log, 40);
      await log.removeBelow(makeLsn(1, 70));
      await write(log, 40);
      await log.close();
      return true;
    };
    isThrough = await Promise.race([story(), disk.stopped.then(() => false)]);
    await startQuickly(disk.afterCrash(new SeededRandom(step), 'some').files());
  }
});

test('header cache: the disk has no room for it: the log goes on, and writes it when there is', async () => {
  const disk = new WatchedDisk((await writtenWorld(100, QUICK)).files());
  const { log } = await openWorld(disk, QUICK);
  disk.isFull = true;
  await write(log, 200);
  disk.isFull = false;
  await write(log, 100);
  await log.close();
  assert.ok((await startQuickly(disk.files())).opened <= MOST_OPENED);
});

test('header cache: a tail is cut off a long log: its old files are not opened for that', async () => {
  const disk = new WatchedDisk((await writtenWorld(600, QUICK)).files());
  await truncateAfter({ disk, folder: FOLDER, lsn: makeLsn(1, 585), quarantineFolder: 'aside' });
  assert.ok(disk.opened.size <= MOST_OPENED);
  assert.equal((await openWorld(disk, QUICK)).log.endLsn, makeLsn(1, 585));
});

for (const [part, position] of [
  ['header', 30],
  ['record', 4_096 + 100],
] as const) {
  test(`quick start: a damaged ${part} in an old file: is never read out, is told, and the file is replaced`, async () => {
    const whole = (await writtenWorld(200, QUICK)).files();
    const told: number[] = [];
    const onUnreadableFile = (generation: number): void => void told.push(generation);
    const { log } = await openWorld(new MemoryDisk(flipped(whole, pathOf(2), position)), {
      ...QUICK,
      onUnreadableFile,
    });
    await assert.rejects(collect(log.reader.readFile(1)), (error) => isProblem(error, 'LogDamaged'));
    assert.deepEqual(told, [2]);
    await log.replaceClosedFile(2, whole.get(pathOf(2)) ?? assert.fail('There is no such file'));
    assert.equal((await contents(log)).length, 200);
  });

  test(`quick start: a damaged ${part} in one of the newest files, or in one that is to be replayed: refused`, async () => {
    const disk = await writtenWorld(200, QUICK);
    const { log } = await openWorld(new MemoryDisk(disk.files()));
    const fromLsn = log.closedFiles[1]?.lastLsn ?? 0;
    for (const [generation, checks] of [
      [log.generation - NEWEST, QUICK.checks],
      [2, { newestFiles: NEWEST, fromLsn }],
    ] as const) {
      const damaged = new MemoryDisk(flipped(disk.files(), pathOf(generation), position));
      await assert.rejects(openWorld(damaged, { checks }), {
        code: 'LogDamaged',
        message: RegExp(closedName(generation)),
      });
    }
  });
}

test('quick start: an old file is missing: refused, as by any start', async () => {
  const disk = await writtenWorld(200, QUICK);
  await disk.remove(pathOf(2));
  await assert.rejects(openWorld(disk, QUICK), { code: 'LogDamaged', message: /the file is missing/ });
});

test('quick start: an old file was cut short and nobody has read it: it is not written again', async () => {
  const disk = await writtenWorld(200, QUICK);
  await disk.truncate(pathOf(1), 4_096);
  const { log } = await openWorld(disk, QUICK);
  await log.removeBelow(makeLsn(1, 30));
  await write(log, 80);
  await log.close();
  for (const { generation, sizeBytes } of log.closedFiles) assert.equal(await disk.size(pathOf(generation)), sizeBytes);
});
