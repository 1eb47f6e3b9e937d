/**
 * A backup that was never restored is none. A drill restores a storage group from the archive up to the record at which
 * a running copy's database stands, and compares the two databases row by row. Every message of the base is fetched and
 * held against its checksum, but not written: the node needs room for the database and the log, and not for a whole
 * copy.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { lookUntil } from '../../base/look-until.ts';
import { formatLsn } from '../../base/lsn.ts';
import { isProblem, Problem, temporaryProblem } from '../../base/problem.ts';
import { databaseIn } from '../../host/disk/database-location.ts';
import { machineClock } from '../../host/process/machine.ts';
import type { Archive } from '../../replication/archive/archive.ts';
import { archiveLimits } from '../../replication/archive/limits.ts';
import { listBatches, streamOf } from '../../replication/archive/stream.ts';
import { openReader } from '../../store/database/database.ts';
import { type Digest, digestOf } from '../../store/digest.ts';
import { assembleFromArchive } from './assemble-from-archive.ts';
import { checkedDigest } from './replay-copy.ts';

const FOLDER = 'drill';
/** These say nothing about what the archive holds. */
const NOT_THE_ARCHIVE = new Set(['archive-refused', 'DiskFull', 'DiskFailed', 'TooManyFiles']);

export interface DrillOptions {
  readonly signature: string;
  /** The folder of the copy to compare with. */
  readonly root: string;
  readonly onProgress: (line: string) => void;
}

/** Resolves with the record at which both are equal. Problem('DrillFailed'); any other if it could not be tried */
export async function drillArchive(history: Archive, { signature, root, onProgress }: DrillOptions): Promise<number> {
  onProgress('reading the database of the active copy');
  const own = digestAt(root);
  await untilArchived(await streamOf(history, signature), own.lsn);
  const to = join(root, FOLDER);
  await rm(to, { recursive: true, force: true });
  try {
    const order = { storageGroup: 'the storage group', signature, to, until: { lsn: own.lsn }, onProgress };
    const { damage } = await assembleFromArchive(history, { ...order, acceptsLess: false, bodies: 'checked' });
    if (damage.length > 0) throw new Problem('ArchiveDamaged', `${damage.join(' ')} The restore succeeded without it.`);
    onProgress('comparing it with the active copy');
    if (checkedDigest(to).sha256 === own.sha256) return own.lsn;
    const next = 'Run Test-StorageGroupCopy to see whether the active copy is damaged';
    throw new Problem(
      'CopiesDiffer',
      `The restored database differs from the active one at ${formatLsn(own.lsn)}. ${next}.`,
    );
  } catch (error) {
    if (!isProblem(error) || error.temporary || NOT_THE_ARCHIVE.has(error.code)) throw error;
    throw new Problem('DrillFailed', error.message, { cause: error });
  } finally {
    await rm(to, { recursive: true, force: true });
  }
}

function digestAt(root: string): Digest {
  const reader = openReader(databaseIn(root));
  try {
    return digestOf(reader);
  } finally {
    reader.close();
  }
}

async function untilArchived(stream: Archive, lsn: number): Promise<void> {
  const wait = { limitMs: archiveLimits.drillWaitMs, pauseMs: archiveLimits.tickMs };
  if (await lookUntil(machineClock, wait, async () => (await Array.fromAsync(listBatches(stream, lsn))).length > 0))
    return;
  const message = `Cannot test the archive: it has not reached ${formatLsn(lsn)} yet. Get-Archive says why it is behind.`;
  throw temporaryProblem('ArchiveBehind', message);
}
