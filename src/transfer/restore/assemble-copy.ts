/**
 * Builds a copy's folder from backups, as of a point in time: the full backup's database and packs, plus a replay of
 * the later log up to that point. Files are verified by checksum before use, and records by their chain. The folder is
 * renamed into place last.
 */
import { mkdirSync, readFileSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { formatLsn } from '../../base/lsn.ts';
import { Problem } from '../../base/problem.ts';
import {
  closedGeneration,
  closedName,
  decodeHeader,
  emptyLogFile,
  follows,
  type LogFile,
  OPEN_NAME,
} from '../../log/log-file.ts';
import { scanRecords } from '../../log/scan.ts';
import { openBackupFolder } from '../../platform/disk/backup-folder.ts';
import { FileSystemDisk } from '../../platform/disk/disk.ts';
import { withDiskProblems } from '../../platform/disk/disk-problem.ts';
import { freshFolder } from '../../platform/disk/folders.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { type BackupManifest, planRestore } from '../../replication/backup/backup-manifest.ts';
import { retryDiskErrors } from '../../replication/backup/disk-retries.ts';
import { type RestorePoint, TimeSearch } from '../../replication/backup/time-search.ts';
import { checkedDigest, damagedBackup, replayCopy } from './replay-copy.ts';

export interface AssembleOptions {
  /** The folder with the backups of one storage group. */
  readonly from: string;
  /** The copy's folder to create. It must be absent or empty. */
  readonly to: string;
  readonly until?: RestorePoint | undefined;
  readonly onProgress: (line: string) => void;
}

export interface AssembledCopy {
  readonly storageGroup: string;
  readonly signature: string;
  readonly lsn: number;
  /** The generation of the log file that holds `lsn`. */
  readonly generation: number;
  /** The database's digest, from `digestOf`. */
  readonly digest: string;
  readonly backups: readonly string[];
  /** When the last of them was taken. */
  readonly takenMs: number;
}

/** Problem('BackupMissing' | 'BackupDamaged' | 'FolderNotEmpty' | …): nothing was changed. */
export async function assembleCopy(options: AssembleOptions): Promise<AssembledCopy> {
  const { from, until, onProgress } = options;
  const target = freshFolder(options.to);
  const chain = await chooseBackups(from, until);
  const [full] = chain;
  const last = chain.at(-1);
  if (full === undefined || last === undefined) throw new Problem('BackupMissing', `Cannot restore: ${from} is empty.`);
  const folder = openBackupFolder(resolve(from), machineClock);
  const retried = (step: () => Promise<void>) =>
    retryDiskErrors({ clock: machineClock, onProgress }, () => step().catch(withDiskProblems(`restore from ${from}`)));
  for (const backup of chain) {
    onProgress(`checking ${backup.id}`);
    for (const file of backup.files) await retried(() => folder.check(backup.id, file));
  }
  mkdirSync(join(target.temporary, 'packs'), { recursive: true, mode: 0o700 });
  onProgress(`restoring the database of ${full.id}`);
  for (const { name } of full.files) {
    if (!name.startsWith('log/'))
      await retried(() => copyFile(join(from, full.id, name), join(target.temporary, name)));
  }
  await retried(() => writeLog(options, chain, target.temporary));
  onProgress('replaying the log');
  const { generation } = await replayCopy(target.temporary, { until });
  const { lsn, sha256: digest } = checkedDigest(target.temporary);
  target.finish();
  return {
    storageGroup: full.storageGroup,
    signature: full.signature,
    lsn,
    generation,
    digest,
    backups: chain.map(({ id }) => id),
    takenMs: last.takenMs,
  };
}

async function chooseBackups(from: string, until: RestorePoint | undefined): Promise<readonly BackupManifest[]> {
  const all = await openBackupFolder(resolve(from), machineClock).manifests();
  // A storage group that was recreated begins another log; the newest one is meant.
  const ours = all.filter(({ signature }) => signature === all.at(-1)?.signature);
  if (until === undefined) return planRestore(ours);
  if ('lsn' in until) return planRestore(ours, until.lsn);
  const notLater = ours.filter(({ type, takenMs }) => type === 'Full' && takenMs <= until.timeMs);
  const full = notLater.at(-1);
  if (full === undefined) {
    throw new Problem('BackupMissing', 'Cannot restore: every full backup here is later than that time.');
  }
  const otherFulls = ours.filter((each) => each.type === 'Full' && each !== full).map(({ id }) => id);
  return planRestore(ours.filter(({ id }) => !otherFulls.includes(id)));
}

/** Takes each log generation from the latest backup that has it, since that one has the most of it. */
async function writeLog(options: AssembleOptions, chain: readonly BackupManifest[], target: string): Promise<void> {
  const paths = new Map<number, string>();
  for (const { id, files } of chain) {
    for (const { name } of files) {
      const generation = name.startsWith('log/') ? closedGeneration(name.slice('log/'.length)) : undefined;
      if (generation !== undefined) paths.set(generation, join(options.from, id, name));
    }
  }
  const disk = new FileSystemDisk(target);
  await disk.makeFolder('log');
  let before: LogFile | undefined;
  const generations = [...paths.keys()].sort((one, other) => one - other);
  const inOrder = generations.map((generation) => paths.get(generation) ?? '');
  const endLsn = endOf(inOrder, options.until);
  for (const [index, generation] of generations.entries()) {
    const bytes = readFileSync(inOrder[index] ?? '');
    const cut = cutFile(bytes, before, endLsn);
    await disk.writeAtomically(`log/${closedName(generation)}`, bytes);
    before = cut.file;
    if (cut.isLast) break;
  }
  if (before === undefined) throw damagedBackup('there is no log in it');
  await disk.rename(`log/${closedName(before.header.generation)}`, `log/${OPEN_NAME}`);
  await disk.syncFolder('log');
}

/** The LSN of the last record to restore. Damage is detected later, when the files are written. */
function endOf(files: readonly string[], until: RestorePoint | undefined): number {
  if (until === undefined) return Number.MAX_SAFE_INTEGER;
  if ('lsn' in until) return until.lsn;
  const search = new TimeSearch(until.timeMs);
  for (const [index, path] of files.entries()) {
    const bytes = readFileSync(path);
    const header = decodeHeader(bytes);
    if (header === undefined) break;
    // The first file's time is ignored: it may have been started long before the backup, or after it.
    if (index > 0) search.file(header);
    scanRecords(bytes, emptyLogFile(header, undefined), (record) => search.record(record));
  }
  return search.endLsn;
}

/** Overwrites the records after `endLsn` with zeros. */
function cutFile(bytes: Buffer, before: LogFile | undefined, endLsn: number): { file: LogFile; isLast: boolean } {
  const header = decodeHeader(bytes);
  if (header === undefined) throw damagedBackup('the header of a log file is incomplete');
  if (before !== undefined && !follows(header, before))
    throw damagedBackup(`log file ${header.generation} does not follow the previous one`);
  const file = emptyLogFile(header, undefined);
  let cutAt: number | undefined;
  const stop = scanRecords(bytes, file, (record, position) => {
    if (cutAt === undefined && record.lsn > endLsn) cutAt = position;
  });
  if (stop === 'bad') throw damagedBackup(`log file ${header.generation} is damaged after ${formatLsn(file.lastLsn)}`);
  if (cutAt === undefined) return { file, isLast: false };
  bytes.fill(0, cutAt);
  const shorter = emptyLogFile(header, undefined);
  scanRecords(bytes, shorter);
  return { file: shorter, isLast: true };
}
