import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { present } from '../base/assert.ts';
import { encodeCheckedJson } from '../base/checked-json.ts';
import { HIGHEST_LEVEL } from '../base/format-levels.ts';
import { silentLogger } from '../base/logger.ts';
import { formatLsn } from '../base/lsn.ts';
import { SeededRandom } from '../base/random.ts';
import { ManualClock } from '../base/testing/manual-clock.ts';
import { closedName, LOG_HEADER_BYTES } from '../log/log-file.ts';
import { MemoryDisk } from '../log/testing/memory-disk.ts';
import { MIGRATIONS } from '../store/database/migrations.ts';
import { MemoryPacks } from '../store/testing/memory-packs.ts';
import { CopyFiles } from './copy-files.ts';
import { CopyHosts } from './copy-hosts.ts';
import type { CopyOptions } from './copy-options.ts';
import { CopyParts } from './copy-parts.ts';
import { listTails, readTail } from './divergent-tails.ts';
import { enterEpoch, epochStart } from './epoch-start.ts';
import { SEEDED_FILE } from './seeding/seeded-marker.ts';

const clock = new ManualClock();
const EPOCHS = 6;
const EPOCH_MS = 60_000;
/** What lies behind it the active copy does not have. */
const COMMON_EPOCH = 4;
const TAIL_GENERATION = 5;
const TAIL_FILE = `log/${closedName(TAIL_GENERATION)}`;

/** More than a cut takes. */
const CUT_TURNS = 450;
/** Between two moments that are tried. */
const STEP_TURNS = 5;
async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await Promise.resolve();
}

class DiskOfCopy extends MemoryDisk {
  /** Before a log file that comes from another copy gets its name. */
  slowTurns = 0;
  /** The file that cannot be written. */
  refused = '';

  override async writeAtomically(name: string, bytes: Uint8Array): Promise<void> {
    if (name === this.refused) throw new Error('no room');
    if (name === TAIL_FILE) await turns(this.slowTurns);
    await super.writeAtomically(name, bytes);
  }
}

interface World {
  readonly disk: DiskOfCopy;
  readonly files: CopyFiles;
  readonly common: { readonly lsn: number; readonly chain: number };
}

function filesOn(disk: DiskOfCopy, databasePath: string, checkedLogFiles = EPOCHS): CopyFiles {
  const nobodyAsks = () => Promise.reject(new Error('Nobody asks for it here'));
  return new CopyFiles({
    circularLogging: true,
    fileSizeBytes: 8_192,
    logBounds: { keptLogFiles: 0, absentLogBytes: 0, marginBytes: 0, checkedLogFiles },
    storage: {
      disk,
      databasePath,
      openDevice: () => disk.device(),
      openPacks: () => new MemoryPacks(),
      prepare: () => Promise.resolve(),
      checkpointDatabase: () => Promise.resolve(true),
      takeSnapshot: nobodyAsks,
      putDatabaseAside: nobodyAsks,
    },
    clock,
    random: new SeededRandom(1),
    logger: silentLogger,
    yieldTurn: () => Promise.resolve(),
    committedLsn: () => 0,
  });
}

/** A copy whose log has a file for each epoch; the last two are a tail that is to be cut off. */
async function makeWorld(databasePath = ':memory:'): Promise<World> {
  const disk = new DiskOfCopy();
  const files = filesOn(disk, databasePath);
  await files.open();
  let common = { lsn: 0, chain: 0 };
  for (let epoch = 1; epoch <= EPOCHS; epoch++) {
    await clock.advance(EPOCH_MS);
    const { kind, payload } = epochStart({
      epoch,
      loss: null,
      log: files.log,
      host: 'a',
      incarnation: 1,
      clock,
      formatLevel: HIGHEST_LEVEL,
    });
    files.startEpoch(epoch, kind, payload);
    if (epoch === COMMON_EPOCH) {
      await files.applyAll();
      await files.commitDatabase();
      common = { lsn: files.endLsn, chain: files.log.chain };
    }
  }
  await files.log.durable(files.endLsn);
  while (files.log.fileState(TAIL_GENERATION) !== 'closed') await turns(1);
  return { disk, files, common };
}

/** What others do with the same files; `turns` of the cut are over when it happens. */
type Work = (world: World, turns: number) => Promise<unknown>;

const works: Record<string, Work> = {
  'its timer truncates the log': async ({ files, common }, after) => {
    await turns(after);
    await files.truncateLog([{ lsn: common.lsn, isAbsent: false }], 0);
  },
  'its timer commits the database': async ({ files }, after) => {
    await turns(after);
    await files.commitDatabase();
  },
  'records are applied': async ({ files, common }, after) => {
    await turns(after);
    await files.applyUpTo(common.lsn);
  },
  'a damaged log file is replaced': async ({ files, disk }, after) => {
    disk.slowTurns = after;
    const parts = new CopyParts(files, disk, (step) => step());
    await parts.replaceLogFile(TAIL_GENERATION, present(disk.files().get(TAIL_FILE), 'the tail is there'));
  },
};

async function cutBeside(work: Work, after: number): Promise<void> {
  const world = await makeWorld();
  const { files, disk, common } = world;
  const cut = files.continueFrom({ commonLsn: common.lsn, chain: common.chain, isSetBack: false }, EPOCHS + 1);
  await Promise.all([cut, work(world, after)]);
  assert.equal(files.endLsn, common.lsn);
  assert.ok(!disk.files().has(TAIL_FILE), 'the tail does not come back');
  await files.close();
}

for (const [what, work] of Object.entries(works)) {
  test(`copy files: a tail is cut off, and at any moment of it ${what}: neither disturbs the other`, async () => {
    for (let after = 0; after < CUT_TURNS; after += STEP_TURNS) await cutBeside(work, after);
  });
}

/** Whether the mail of each tail in quarantine goes back by itself. */
async function tailsOf(disk: DiskOfCopy): Promise<readonly boolean[]> {
  return (await listTails(disk)).map(({ returns }) => returns);
}

test('copy files: set back to a time: the log ends there, the rest is aside for good, and what its database has already is refused', async () => {
  const { files, disk, common } = await makeWorld();
  const parts = new CopyParts(files, disk, (step) => step());
  const lastEpochMs = clock.wallMs();
  const end = files.endLsn;
  assert.equal(await parts.setBack({ timeMs: lastEpochMs }), end, 'nothing came later');
  assert.deepEqual(await tailsOf(disk), []);
  const lsn = await parts.setBack({ timeMs: lastEpochMs - 1 });
  assert.ok(lsn > common.lsn && lsn < end);
  assert.deepEqual(await tailsOf(disk), [false]);
  const tooEarly = { timeMs: lastEpochMs - (EPOCHS - COMMON_EPOCH) * EPOCH_MS - 1 };
  await assert.rejects(parts.setBack(tooEarly), { code: 'RestorePointPassed' });
  assert.equal(files.endLsn, lsn);
  await files.close();
  await assert.rejects(parts.setBack({ lsn }), { code: 'CopyNotOpen' });
});

test('copy files: the active copy was set back: what this one has from later stays aside', async () => {
  for (const isSetBack of [true, false]) {
    const { files, disk, common } = await makeWorld();
    await files.continueFrom({ commonLsn: common.lsn, chain: common.chain, isSetBack }, EPOCHS + 1);
    assert.deepEqual(await tailsOf(disk), [!isSetBack]);
    await files.close();
  }
});

/** The LSNs in quarantine, by folder. */
async function quarantined(disk: DiskOfCopy): Promise<Record<string, number[]>> {
  const found: Record<string, number[]> = {};
  for (const tail of await listTails(disk)) {
    found[tail.folder] = (await Array.fromAsync(readTail(disk, tail))).map(({ lsn }) => lsn);
  }
  return found;
}

test('copy files: the log is cut twice in one epoch: the second cut leaves what the first one put aside', async () => {
  const { files, disk, common } = await makeWorld();
  const header = Buffer.from(present(disk.files().get(TAIL_FILE), 'the tail is there').subarray(0, LOG_HEADER_BYTES));
  const end = { commonLsn: common.lsn, chain: common.chain, isSetBack: false };
  const tail = files.log.epochEnds.slice(COMMON_EPOCH).map(({ lastLsn }) => lastLsn);
  await files.continueFrom(end, EPOCHS + 1);
  files.startFile(header);
  await files.continueFrom(end, EPOCHS + 1);
  assert.deepEqual(await quarantined(disk), {
    'quarantine/before-epoch-7': tail,
    'quarantine/before-epoch-7-2': [],
  });
  await files.close();
});

test('copy files: a cut fails again and again before it is decided: it keeps to one folder', async () => {
  const { files, disk, common } = await makeWorld();
  const end = { commonLsn: common.lsn, chain: common.chain, isSetBack: false };
  disk.refused = 'log/E00cut.note';
  for (let attempt = 0; attempt < 3; attempt++) await assert.rejects(files.continueFrom(end, EPOCHS + 1), /no room/);
  disk.refused = '';
  await files.continueFrom(end, EPOCHS + 1);
  assert.deepEqual(Object.keys(await quarantined(disk)), ['quarantine/before-epoch-7']);
  await files.close();
});

test('copy files: the first file behind a seed has no record yet when the link breaks or the copy stops: its log begins again', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-copy-files-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const databasePath = join(folder, 'copy.sqlite');
  const source = await makeWorld(databasePath);
  const { signature } = source.files;
  const first = present(source.disk.files().get(`log/${closedName(COMMON_EPOCH)}`), 'the file is there');
  await source.files.close();
  const disk = new DiskOfCopy();
  await disk.writeAtomically(SEEDED_FILE, encodeCheckedJson({ lsn: source.common.lsn, signature }));
  const end = { commonLsn: source.common.lsn, chain: source.common.chain, isSetBack: false };
  for (let start = 0; start < 2; start++) {
    const files = filesOn(disk, databasePath);
    await files.open();
    for (let link = 0; link < 2; link++) {
      await files.continueFrom(end, EPOCHS);
      assert.deepEqual([files.generation, files.appliedLsn, files.lacksRecords], [0, source.common.lsn, true]);
      files.startFile(Buffer.from(first.subarray(0, LOG_HEADER_BYTES)));
    }
    await files.close();
  }
});

test('copy files: damage took records that the database has: they are fetched again, also after a break between two files', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-copy-files-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const databasePath = join(folder, 'copy.sqlite');
  const { disk, files } = await makeWorld(databasePath);
  await files.close();
  const name = `log/${closedName(COMMON_EPOCH - 1)}`;
  const whole = present(disk.files().get(name), 'the file is there');
  await disk.writeAtomically(
    name,
    whole.map((byte, index) => (index === LOG_HEADER_BYTES + 20 ? byte ^ 1 : byte)),
  );
  const again = filesOn(disk, databasePath);
  await again.open();
  const { endLsn } = again;
  const { chain } = again.log;
  assert.ok(again.appliedLsn > endLsn);
  again.startFile(Buffer.from(whole.subarray(0, LOG_HEADER_BYTES)));
  await again.continueFrom({ commonLsn: endLsn, chain, isSetBack: false }, EPOCHS + 1);
  assert.equal(again.endLsn, endLsn);
  await again.close();
});

/** Opens a copy again that checks no closed file for its own sake, after a record in each of `generations` rotted. */
async function openRotten(t: TestContext, generations: readonly number[]): Promise<CopyFiles> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-copy-files-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const databasePath = join(folder, 'copy.sqlite');
  const { disk, files } = await makeWorld(databasePath);
  await files.close();
  for (const generation of generations) {
    const { current } = disk.inode(`log/${closedName(generation)}`);
    current.writeUInt8(current.readUInt8(LOG_HEADER_BYTES + 20) ^ 1, LOG_HEADER_BYTES + 20);
  }
  const again = filesOn(disk, databasePath, 0);
  await again.open();
  return again;
}

test('copy files: rot in an old file that the database is past: the copy starts whole, and no reader gets the record', async (t) => {
  const files = await openRotten(t, [COMMON_EPOCH - 1]);
  assert.deepEqual([files.generation, files.isComplete], [EPOCHS, true]);
  await assert.rejects(Array.fromAsync(files.log.reader.readFile(1)), { code: 'LogDamaged' });
  await files.applyAll();
  await files.close();
});

test('copy files: rot in an old file that the database has to replay: the start finds it, and the copy does not lead', async (t) => {
  const files = await openRotten(t, [TAIL_GENERATION]);
  assert.deepEqual([files.generation, files.lacksRecords], [TAIL_GENERATION - 1, true]);
  await files.close();
});

test('copy files: no log and no database yet: an epoch starts with every kind of grant', async () => {
  const start = { lsn: 0, generation: 0 };
  const loss = { epoch: 2, from: null, to: 'node1', missingGenerations: 0, lastKept: start, hint: start };
  const causes = ['dial', 'forced-after', 'administrator'] as const;
  const alone = { copies: ['node1'], inSync: ['node1'], mode: 'sync', previousActive: null } as const;
  const unverified = { epoch: 2, fromLsn: 0, absent: [] };
  for (const marks of [{}, { unverified }, ...causes.map((cause) => ({ lossy: { ...loss, cause } }))]) {
    const disk = new DiskOfCopy();
    const files = filesOn(disk, ':memory:');
    await files.open();
    const grant = { ...alone, epoch: 2, formatLevel: HIGHEST_LEVEL, lossy: null, ...marks };
    const copies = new CopyHosts('node1', grant);
    const options = { host: 'node1', incarnation: 1, clock, copies, storage: { disk } };
    await enterEpoch(files, grant, options as unknown as CopyOptions);
    assert.equal(formatLsn(files.appliedLsn), `2:${1 + MIGRATIONS.length}`, JSON.stringify(marks));
    await files.close();
  }
});
