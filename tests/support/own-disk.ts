/**
 * A disk of its own for a folder: a file with a file system in it, which takes room only for what is written. So a test
 * can fill it to the last byte, and nobody else notices. It is in memory where there is room, so that what others write
 * keeps no sync waiting. Linux, and root.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { folderInMemory } from './memory-folder.ts';

const FILLER = 'filler';
const WRITTEN_BYTES = 8 * 1024 * 1024;
const MOUNTS = '/proc/self/mounts';

function run(program: string, ...words: readonly string[]): void {
  execFileSync(program, words, { stdio: ['ignore', 'ignore', 'pipe'] });
}

/** `folder` keeps what is in it. The disk is gone when it is unmounted: its file has no name any more. */
export function mountDisk(folder: string, sizeMiB: number): void {
  const place = mkdtempSync(join(folderInMemory(), 'holdfast-disk-'));
  try {
    const image = join(place, 'image');
    run('mkfs.ext4', '-q', '-m', '0', '-d', folder, image, `${sizeMiB}M`);
    run('mount', '-o', 'loop', image, folder);
  } finally {
    rmSync(place, { recursive: true });
  }
}

/** To the last byte. Most of it costs nothing: it is only given away. */
export function fillDisk(folder: string): void {
  const filler = join(folder, FILLER);
  const { bavail, bsize } = statfsSync(folder);
  run('fallocate', '-l', String(bavail * bsize - WRITTEN_BYTES), filler);
  try {
    for (;;) appendFileSync(filler, Buffer.alloc(bsize));
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOSPC')) throw error;
  }
}

export function makeRoom(folder: string): void {
  run('rm', join(folder, FILLER));
}

/** Whatever is mounted below this folder. Those that still run there keep it for themselves. */
export function unmountBelow(folder: string): void {
  if (!existsSync(MOUNTS)) return;
  const places = readFileSync(MOUNTS, 'utf8')
    .split('\n')
    .map((line) => line.split(' ')[1] ?? '')
    .filter((place) => place.startsWith(`${folder}/`));
  for (const place of places.toReversed()) {
    // Whoever is caught in a frozen one could never end. Most are not frozen, and refuse.
    spawnSync('fsfreeze', ['--unfreeze', place], { stdio: 'ignore' });
    run('umount', '--lazy', place);
  }
}

/** Whoever writes to this disk waits in the kernel, and cannot be ended. Returns what thaws it. */
export function freezeDisk(folder: string): () => void {
  run('fsfreeze', '--freeze', folder);
  return () => run('fsfreeze', '--unfreeze', folder);
}

/** Nothing can be written there any more, whoever tries. */
export function lockFolder(folder: string): void {
  run('chattr', '+i', folder);
}

export function unlockFolder(folder: string): void {
  run('chattr', '-i', folder);
}
