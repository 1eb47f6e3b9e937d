/** Writes small files that must survive a power loss. The `OnPool` functions do not block the calling thread. */
import { closeSync, fsyncSync, openSync, renameSync, writeFileSync } from 'node:fs';
import { open, rename } from 'node:fs/promises';
import { dirname } from 'node:path';

const OWNER_ONLY = 0o600;

/** A file's bytes, or the names in a folder. */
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

/** Whole or not at all: written beside, synced, renamed, and the folder synced. */
export function replaceFile(path: string, text: string | Uint8Array, mode = OWNER_ONLY): void {
  const beside = `${path}.new`;
  const file = openSync(beside, 'w', mode);
  try {
    // Its option `flush` does nothing for a string.
    writeFileSync(file, text);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
  renameSync(beside, path);
  syncPath(dirname(path));
}

export async function replaceFileOnPool(path: string, text: string | Buffer): Promise<void> {
  await writeSyncedOnPool(`${path}.new`, text);
  await rename(`${path}.new`, path);
  await syncPathOnPool(dirname(path));
}

/** Its name is not durable yet. */
export async function writeSyncedOnPool(
  path: string,
  bytes: string | Buffer,
  flags = 'w',
  mode = OWNER_ONLY,
): Promise<void> {
  const file = await open(path, flags, mode);
  try {
    await file.writeFile(bytes);
    await file.sync();
  } finally {
    await file.close();
  }
}
