/**
 * Checks that a disk still syncs, by rewriting one small file that is never read. A probe record every second would
 * keep the log from ever being idle, and every copy and backup would carry the probes.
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
