/**
 * Builds the files of a copy at a restore point from an archive: a base, and the log after it, ready for replay.
 * Damaged or missing objects are reported and never used. Where possible, the restore uses a batch from another copy or
 * an older base instead. The log is fetched first, so that its reach is known before the base is fetched.
 */

import { ByteProgress } from '../../../base/byte-progress.ts';
import type { Clock } from '../../../base/clock.ts';
import { formatLsn } from '../../../base/lsn.ts';
import { isProblem, Problem } from '../../../base/problem.ts';
import type { Disk } from '../../../log/disk.ts';
import { LOG_FOLDER } from '../../../log/folder.ts';
import { PACK_FOLDER } from '../../../store/maintenance/pack-name.ts';
import type { RestorePoint } from '../../backup/time-search.ts';
import { DATABASE_FILE } from '../../seeding/seed-manifest.ts';
import type { Archive } from '../archive.ts';
import { type BaseManifest, chunksOf, getManifest } from '../base-manifest.ts';
import { branchOf, chooseBranch, type Fork, listForks } from '../branches.ts';
import type { RestorePlan, Step } from '../lineage.ts';
import { type Base, listBases } from '../stream.ts';
import { BaseFiles, sizeOfFiles } from './base-files.ts';
import { fetchLog } from './fetch-log.ts';
import { lsnAtTime } from './find-time.ts';
import { StreamReader } from './stream-reader.ts';

/** How many damaged objects an error message lists. */
const NAMED_OBJECTS = 5;

export interface CopyFetch {
  readonly storageGroup: string;
  /** Absent: the end of the archive. */
  readonly until?: RestorePoint | undefined;
  /** Absent: the branch that was live at that point (branches.ts). */
  readonly branch?: number | undefined;
  /** If the point cannot be reached, restores to the latest one before it. */
  readonly acceptsLess: boolean;
  /**
   * If false, the packs get their lengths but no content. `FetchedCopy.files` then fetches the parts that are needed.
   */
  readonly withPacks: boolean;
  /** Called before this many more bytes are written. Throws if they do not fit. */
  readonly checkRoom?: (bytes: number) => Promise<void>;
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>;
  readonly onProgress: (line: string) => void;
}

export interface FetchedCopy {
  /** The last record of the fetched log. */
  readonly lsn: number;
  /** When that record reached the archive. */
  readonly sentMs: number;
  /** The highest record in the archive, of any branch. Clients may have seen that much, and a little more. */
  readonly archiveEndLsn: number;
  /** The branch of the fetched copy, and the archive's newest branch. */
  readonly branch: number;
  readonly liveBranch: number;
  readonly base: Base;
  readonly files: BaseFiles;
  /** A text that says how far the restore got, if it did not reach the requested point. */
  readonly shortfall: string | null;
  /** The damaged objects that the restore has avoided. */
  readonly damage: readonly string[];
}

/**
 * `root`: the stream's folder. `disk`: an empty folder.
 * Problem('ArchiveEmpty' | 'ArchiveDamaged' | 'ArchiveIncomplete' | 'RestorePointPassed'), or of the store or the disk
 */
export async function fetchCopy(root: Archive, disk: Disk, order: CopyFetch): Promise<FetchedCopy> {
  const forks = await listForks(root);
  const liveBranch = forks.at(-1)?.number ?? 0;
  const branch = order.branch ?? (await chooseBranch(root, forks, { ...order, nowMs: order.clock.wallMs() }));
  if (branch > liveBranch) {
    const state = `the archive has no branch ${branch} of it. Its newest branch is ${liveBranch}`;
    throw new Problem('ArchiveEmpty', `Cannot restore ${order.storageGroup}: ${state}.`);
  }
  const bases = await Promise.all(Array.from({ length: liveBranch + 1 }, (_, each) => listBases(branchOf(root, each))));
  const fork = forks.find(({ number }) => number === branch);
  const usable = bases.findLastIndex((each, number) => each.length > 0 && number <= branch);
  const isEarlier = fork !== undefined && usable >= 0 && usable < branch;
  if (isEarlier && !order.acceptsLess) {
    const next = `Wait for that base. To restore the abandoned branch, give \`holdfast restore\` --branch ${usable}`;
    throw new Problem('ArchiveEmpty', `Cannot restore ${order.storageGroup}: ${withoutBase(fork)} ${next}.`);
  }
  const chosen = isEarlier ? usable : branch;
  const fetched = await fetchFromBranch(branchOf(root, chosen), bases[chosen] ?? [], disk, order);
  const ends = bases.map((each, number) => new StreamReader(branchOf(root, number), each));
  const others = await Promise.all(ends.filter((_, number) => number !== chosen).map((reader) => reader.endLsn()));
  const shortfall = isEarlier ? `${withoutBase(fork)} The abandoned branch is restored.` : fetched.shortfall;
  const archiveEndLsn = Math.max(fetched.archiveEndLsn, ...others);
  return { ...fetched, shortfall, archiveEndLsn, branch: chosen, liveBranch };
}

function withoutBase({ number, foundMs }: Fork): string {
  return `the archive began its branch ${number} at ${timeOf(foundMs)}, after a fork, and has no base of it.`;
}

async function fetchFromBranch(
  stream: Archive,
  bases: readonly Base[],
  disk: Disk,
  order: CopyFetch,
): Promise<Omit<FetchedCopy, 'branch' | 'liveBranch'>> {
  if (bases.length === 0) {
    const state = 'the archive has no base of it. Its first base was not finished, is not listed yet, or has expired';
    throw new Problem('ArchiveEmpty', `Cannot restore ${order.storageGroup}: ${state}.`);
  }
  const reader = new StreamReader(stream, bases);
  const archiveEndLsn = await reader.endLsn();
  const { until = { lsn: archiveEndLsn } } = order;
  const nowMs = order.clock.wallMs();
  const wantedLsn = 'lsn' in until ? until.lsn : await lsnAtTime(stream, bases, { ...until, nowMs });
  for (;;) {
    const plan = await reader.plan(wantedLsn);
    if (plan === undefined) throw noWay(order, wantedLsn, reader.damage);
    const shortfall = plan.lsn === wantedLsn ? null : shortfallOf(plan, wantedLsn, reader.damage);
    if (shortfall !== null && !order.acceptsLess) {
      const next = `To restore that much, give ${formatLsn(plan.lsn)} as the restore point`;
      throw new Problem('ArchiveIncomplete', `Cannot restore all of ${order.storageGroup}: ${shortfall} ${next}.`);
    }
    try {
      const files = await carryOut(plan, reader, disk, order);
      const sentMs = plan.steps.at(-1)?.batch.sentMs ?? plan.base.takenMs;
      return { lsn: plan.lsn, sentMs, archiveEndLsn, base: plan.base, files, shortfall, damage: reader.damage };
    } catch (error) {
      // Each round rules out one more damaged object, so the loop ends.
      if (!isProblem(error, 'ArchiveDamaged')) throw error;
      order.onProgress(`${error.message} Trying other objects in the archive.`);
    }
  }
}

async function carryOut(plan: RestorePlan, reader: StreamReader, disk: Disk, order: CopyFetch): Promise<BaseFiles> {
  const { clock, onProgress, checkRoom = () => Promise.resolve() } = order;
  const manifest = await getManifest(reader, plan.base);
  await emptyFolders(disk);
  onProgress(`fetching the log up to ${formatLsn(plan.lsn)}`);
  const progress = new ByteProgress(
    clock,
    plan.steps.reduce((sum, { batch }) => sum + batch.sizeBytes, 0),
    onProgress,
  );
  let logBytes = 0;
  await fetchLog(reader, disk, {
    steps: plan.steps,
    generation: manifest.generation,
    // Replaying the log will write about as many bytes again.
    onFile: (sizeBytes) => {
      logBytes += sizeBytes;
      return checkRoom(logBytes);
    },
    onStep: ({ batch }: Step) => progress.add(batch.sizeBytes),
  });
  try {
    onProgress(`fetching the base of ${timeOf(plan.base.takenMs)}`);
    return await fetchBase(manifest, reader, disk, { ...order, checkRoom: (bytes) => checkRoom(logBytes + bytes) });
  } catch (error) {
    if (isProblem(error, 'ArchiveDamaged')) reader.giveUp(plan.base);
    throw error;
  }
}

async function fetchBase(
  manifest: BaseManifest,
  reader: StreamReader,
  disk: Disk,
  order: CopyFetch,
): Promise<BaseFiles> {
  const wanted = manifest.files.filter(({ name }) => order.withPacks || name === DATABASE_FILE);
  for (const file of wanted) reader.checkNoneDamaged(chunksOf(file));
  await order.checkRoom?.(sizeOfFiles(wanted));
  const files = new BaseFiles(reader, manifest);
  await files.fetchWhole(wanted, disk, '', new ByteProgress(order.clock, sizeOfFiles(wanted), order.onProgress));
  for (const { name, sizeBytes } of manifest.files.filter((file) => !wanted.includes(file))) {
    await disk.write(name, 0, Buffer.alloc(0));
    await disk.truncate(name, sizeBytes);
  }
  await disk.syncFolder(PACK_FOLDER);
  await disk.syncFolder('');
  return files;
}

/** Removes the files of an attempt that met damage. */
async function emptyFolders(disk: Disk): Promise<void> {
  await disk.remove(DATABASE_FILE);
  for (const folder of [LOG_FOLDER, PACK_FOLDER]) {
    await disk.makeFolder(folder);
    for (const name of await disk.list(folder)) await disk.remove(`${folder}/${name}`);
  }
}

function shortfallOf({ lsn, steps }: RestorePlan, wantedLsn: number, damage: readonly string[]): string {
  const reached = `${formatLsn(lsn)}, sent at ${timeOf(steps.at(-1)?.batch.sentMs ?? 0)}`;
  return `the archive reaches ${reached}, and not ${formatLsn(wantedLsn)}. ${causeOf(damage)}`;
}

function noWay({ storageGroup }: CopyFetch, wantedLsn: number, damage: readonly string[]): Problem {
  const state = `there is no complete base with its log before ${formatLsn(wantedLsn)}`;
  const code = damage.length > 0 ? 'ArchiveDamaged' : 'ArchiveIncomplete';
  return new Problem(code, `Cannot restore ${storageGroup}: ${state}. ${causeOf(damage)}`);
}

function causeOf(damage: readonly string[]): string {
  if (damage.length > 0) return damage.slice(0, NAMED_OBJECTS).join(' ');
  return 'The log in between was lost, has expired, was never sent, or is not listed yet.';
}

function timeOf(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
