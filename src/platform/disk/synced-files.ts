/** Writes small files that must survive a power loss. The `OnPool` functions do not block the calling thread. */
import { closeSync, fsyncSync, openSync, renameSync, writeFileSync } from 'node:fs';
import { open, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

const OWNER_ONLY = 0o600;

/** The thread is free between the pieces of an iterable. */
type Content = string | Buffer | Iterable<string>;

/** Syncs a file's bytes, or the names in a folder. */
export function syncPath(path: string): void {
  const descriptor = openSync(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

export async function syncPathOnPool(path: string, flags = 'r'): Promise<void> {
  const handle = await open(path, flags);
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Replaces the file atomically: writes and syncs a temporary file, renames it, and syncs the folder. */
export function replaceFile(path: string, text: string | Uint8Array, mode = OWNER_ONLY): void {
  const beside = `${path}.new`;
  const file = openSync(beside, 'w', mode);
  try {
    // The option `flush` of writeFileSync does nothing for a string, so sync explicitly.
    writeFileSync(file, text);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
  renameSync(beside, path);
  syncPath(dirname(path));
}

export async function replaceFileOnPool(path: string, text: Content): Promise<void> {
  await writeSyncedOnPool(`${path}.new`, text);
  await rename(`${path}.new`, path);
  await syncPathOnPool(dirname(path));
}

/** Syncs the file but not its folder, so its name is not durable yet. */
export async function writeSyncedOnPool(path: string, bytes: Content, flags = 'w', mode = OWNER_ONLY): Promise<void> {
  const file = await open(path, flags, mode);
  try {
    await writeFile(file, bytes);
    await file.sync();
  } finally {
    await file.close();
  }
}
