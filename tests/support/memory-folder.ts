/** A place for temporary files that need no real disk. */
import { existsSync, readFileSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { GIB } from '../../src/base/units.ts';

const SHARED_MEMORY = '/dev/shm';

/** A container often has only 64 MB of shared memory. */
export function folderInMemory(minFreeBytes = GIB): string {
  if (!existsSync(SHARED_MEMORY)) return tmpdir();
  const { bavail, bsize } = statfsSync(SHARED_MEMORY);
  return bavail * bsize >= minFreeBytes ? SHARED_MEMORY : tmpdir();
}

/** Clusters run scripts from their folders, and raise an alert if little space is free. */
export function folderForClusters(): string {
  if (process.env['HOLDFAST_DISK'] === 'real' || process.platform !== 'linux') return tmpdir();
  const forbidsScripts = / \/dev\/shm \S+ \S*noexec/.test(readFileSync('/proc/mounts', 'utf8'));
  return forbidsScripts ? tmpdir() : folderInMemory(8 * GIB);
}
