/**
 * Whether a disk still syncs, asked without a record: a log that is probed every second would never be at rest, and
 * every copy and backup would carry the probes. So there is one small file, which is written again and never read.
 */
import { isProblem } from '../base/problem.ts';
import type { Disk } from './disk.ts';
import type { TransactionLog } from './transaction-log.ts';

const PROBE_FILE = 'probe';
const PROBE_BYTES = Buffer.from('Holdfast writes this file to see that the disk answers.\n');

/** Resolves when the disk has synced: what waits in `log`, or else the probe. Problem('DiskFailed' | 'FileMissing') */
export async function probeDisk(
  disk: Disk,
  log?: Pick<TransactionLog, 'endLsn' | 'durableLsn' | 'durable'>,
): Promise<void> {
  if (log !== undefined && log.endLsn > log.durableLsn) {
    // The next record that is durable is progress, however many wait behind it. A log that fails tells its owner.
    return await log.durable(log.durableLsn + 1).catch(() => undefined);
  }
  try {
    await disk.write(PROBE_FILE, 0, PROBE_BYTES);
    await disk.sync(PROBE_FILE);
  } catch (error) {
    // A disk that is full has answered, and other checks tell of it.
    if (!isProblem(error) || !error.temporary) throw error;
  }
}
