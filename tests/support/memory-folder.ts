/** A place for temporary files that need no real disk. */
import { existsSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';

const SHARED_MEMORY = '/dev/shm';
/** A container often has only 64 MB of shared memory. */
const MIN_FREE_BYTES = 1024 ** 3;

export function folderInMemory(): string {
  if (!existsSync(SHARED_MEMORY)) return tmpdir();
  const { bavail, bsize } = statfsSync(SHARED_MEMORY);
  return bavail * bsize >= MIN_FREE_BYTES ? SHARED_MEMORY : tmpdir();
}
