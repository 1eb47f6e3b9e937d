/**
 * The maintenance of a copy's files: eseutil's modes, and the defragmentation of a copy that is in use. Each is
 * compared with a plain sequential read of the same files from the same disk, after they were evicted from the page
 * cache.
 */

import { closeSync, mkdirSync, openSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { present } from '../src/base/assert.ts';
import { KIB, MIB } from '../src/base/units.ts';
import { FLAG_DELETED } from '../src/mail/flags.ts';
import { parseMessage } from '../src/mail/message/mime.ts';
import { UidSet } from '../src/mail/uid-set.ts';
import { FileSystemDisk } from '../src/platform/disk/disk.ts';
import { freeBytesIn } from '../src/platform/disk/folders.ts';
import { machineClock } from '../src/platform/process/machine.ts';
import { bodyPlace } from '../src/processes/copy/maintenance/body-repair.ts';
import { MaintenanceJobs } from '../src/processes/copy/maintenance/maintenance-jobs.ts';
import { replicationLimits } from '../src/replication/limits.ts';
import { PACK_HEAD_BYTES } from '../src/store/bodies/pack-entry.ts';
import { defragmentOnline, type OnlineDefragmentation } from '../src/store/maintenance/defragment-online.ts';
import { packName } from '../src/store/maintenance/pack-name.ts';
import type { StorageGroup } from '../src/store/storage-group.ts';
import { verify } from '../src/tools/eseutil/checks.ts';
import { defragmentCopy, repairCopy } from '../src/tools/eseutil/offline.ts';
import { Progress } from '../src/tools/eseutil/progress.ts';
import { bytesOf, dropFromMemory, filesOf, readInPieces } from './copy-files.ts';
import { openLog } from './log.ts';
import { Prose } from './prose.ts';
import { carryOver, closeParts, inboxOf, newStore, openParts, type Parts, storeOf } from './store-parts.ts';
import { type Cell, milliseconds, oneDecimal, printTable, twoDecimals, whole } from './table.ts';
import { atLeast, type Target } from './targets.ts';

const MESSAGE_BYTES = 20 * KIB;
/** As stored: an online defragmentation needs more than one pack. */
const COPY_BYTES = 1024 * MIB;
const QUICK_COPY_BYTES = 320 * MIB;
const APPENDED_AT_ONCE = 50;

interface Step {
  readonly what: string;
  readonly bytes: number;
  readonly seconds: number;
}

export async function benchMaintenance(root: string, isQuick: boolean): Promise<readonly Target[]> {
  const copy = join(root, 'copies', 'bench');
  await makeCopy(copy, isQuick ? QUICK_COPY_BYTES : COPY_BYTES);
  const silent = { print: () => undefined, progress: new Progress(() => undefined) };
  const steps: Step[] = [];
  const cold = async (what: string, work: () => unknown): Promise<void> => {
    dropFromMemory(filesOf(copy));
    steps.push(await timed(what, copy, work));
  };
  await cold('sequential read of the files', () => readAll(copy));
  await cold('verification, eseutil /k', () => verify(copy, silent.print, silent.progress));
  damageBodies(copy, 3);
  await cold('repair, eseutil /p, of 3 damaged messages', () => repairCopy(copy, silent));
  const online = await benchOnline(copy);
  steps.push(online.step);
  await cold('defragmentation, eseutil /d', () => defragmentCopy(copy, silent));
  print(steps, online.result);
  return targetsOf(steps);
}

function targetsOf([sequential, verification, ...others]: readonly Step[]): readonly Target[] {
  const mibPerSecond = (step: Step | undefined): number => (step === undefined ? 0 : step.bytes / MIB / step.seconds);
  const wanted = Math.min(400, 0.7 * mibPerSecond(sequential));
  return [
    atLeast('verification', wanted, mibPerSecond(verification), 'MiB/s'),
    ...others.map((step) => atLeast(step.what, 100, (step.bytes / step.seconds / 1e9) * 3_600, 'GB/h')),
  ];
}

function print(steps: readonly Step[], online: OnlineDefragmentation): void {
  const [sequential] = steps;
  const best = (sequential?.bytes ?? 0) / (sequential?.seconds ?? 1);
  const rows = steps.map(({ what, bytes, seconds }): Cell[] => [
    what,
    whole(bytes / MIB),
    twoDecimals(seconds),
    whole(bytes / MIB / seconds),
    oneDecimal((bytes / seconds / 1e9) * 3_600),
    oneDecimal((100 * bytes) / seconds / best),
  ]);
  const head = ['step', 'MiB', 'seconds', 'MiB/s', 'GB/h', 'of disk %'];
  printTable(`store: maintenance of a copy, messages of ${MESSAGE_BYTES / KIB} KiB`, head, rows);
  process.stdout.write(
    `\nonline: ${whole(online.movedBytes / MIB)} MiB moved, ${online.emptiedPacks} packs emptied, longest step ${milliseconds(online.longestStepMs)} ms\n`,
  );
}

async function makeCopy(root: string, storedBytes: number): Promise<void> {
  mkdirSync(root, { recursive: true });
  const { log, close } = await openLog(join(root, 'log'));
  const { parts, store } = await newStore(root, log);
  const { id } = await store.createMailbox({ address: 'ann@example.test', displayName: 'ann', credential: null });
  await store.settings.setLimits(id, { retentionMs: 0 });
  const folderId = inboxOf(store, id);
  const prose = new Prose();
  const packBytes = (): number => parts.packs.list().reduce((sum, { length }) => sum + length, 0);
  for (let count = 0; packBytes() < storedBytes; count += APPENDED_AT_ONCE) {
    const batch = Array.from({ length: APPENDED_AT_ONCE }, (_, index) => message(prose, count + index));
    await store.append(folderId, batch);
    await store.settled();
  }
  await store.commitDatabase(() => carryOver(parts));
  closeParts(parts);
  await close();
}

function message(prose: Prose, number: number) {
  const head = Buffer.from(`From: a@example.org\r\nSubject: ${number}\r\n\r\n`);
  const bytes = Buffer.concat([head, prose.lines(number, MESSAGE_BYTES)]);
  return { bytes, structure: parseMessage(bytes), flags: 0, keywords: [], internalDateMs: machineClock.wallMs() };
}

/** Deletes two of three messages, and then defragments the copy while it is open. */
async function benchOnline(root: string): Promise<{ step: Step; result: OnlineDefragmentation }> {
  const { log, close } = await openLog(join(root, 'log'));
  const parts = openParts(root, log);
  const store = storeOf(parts, log);
  const folderId = inboxOf(store, store.mailboxByAddress('ann@example.test')?.id ?? 0);
  const gone = UidSet.of(store.uids(folderId).filter((uid) => uid % 3 !== 0));
  await store.changeFlags(folderId, gone, { operation: 'add', flags: FLAG_DELETED, keywords: [] });
  await store.expunge(folderId);
  await store.commitDatabase(() => carryOver(parts));
  dropFromMemory(filesOf(root));
  let result: OnlineDefragmentation | undefined;
  const step = await timed('defragmentation online', root, async () => {
    result = await defragmentOnline(onlineCopy(root, parts, store));
    await store.commitDatabase(() => carryOver(parts));
  });
  closeParts(parts);
  await close();
  if (result === undefined) throw new Error('It has a result');
  return { step, result };
}

function onlineCopy(root: string, parts: Parts, store: StorageGroup): Parameters<typeof defragmentOnline>[0] {
  const jobs = new MaintenanceJobs(root);
  const disk = new FileSystemDisk(root);
  return {
    fills: () => jobs.run({ job: 'fills' }),
    bodiesOf: (pack) => jobs.run({ job: 'bodies', pack }),
    warm: async (pack, position, length) => {
      await disk.read(packName(pack), position, length);
    },
    inTurn: (work) => store.runExclusive(() => work(parts)),
    freeBytes: () => freeBytesIn(root),
    reserveBytes: replicationLimits.enoughFreeBytes,
    pacer: store.background.pacer(),
    monotonicMs: () => machineClock.monotonicMs(),
    rest: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
    onProgress: () => undefined,
  };
}

/** Damages one bit in each of some messages. */
function damageBodies(root: string, count: number): void {
  const byte = Buffer.alloc(1);
  for (let number = 1; number <= count; number++) {
    const place = present(bodyPlace(root, number * 10), 'The message is stored');
    const file = openSync(join(root, packName(place.pack)), 'r+');
    const position = place.position + PACK_HEAD_BYTES + 1_000;
    readSync(file, byte, 0, 1, position);
    byte.writeUInt8(byte.readUInt8(0) ^ 1, 0);
    writeSync(file, byte, 0, 1, position);
    closeSync(file);
  }
}

function readAll(root: string): void {
  for (const path of filesOf(root)) readInPieces(path, () => undefined);
}

/** `bytes`: what the copy had on the disk before. */
async function timed(what: string, root: string, work: () => unknown): Promise<Step> {
  const bytes = bytesOf(filesOf(root));
  const started = performance.now();
  await work();
  return { what, bytes, seconds: (performance.now() - started) / 1_000 };
}
