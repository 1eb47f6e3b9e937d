/** The file with an archive's key, on this machine. */
import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isMissing, messageOf, Problem } from '../../base/problem.ts';
import { MAX_KEY_FILE_BYTES, parseKeyFile } from '../../replication/archive/archive-key.ts';
import { syncPathOnPool, writeSyncedOnPool } from '../disk/synced-files.ts';

/** Problem('ArchiveKeyMissing' | 'ArchiveKeyInvalid') */
export async function readKeyFile(path: string): Promise<Buffer> {
  let bytes: Buffer;
  try {
    const file = await open(path, 'r');
    const { buffer, bytesRead } = await file.read(Buffer.alloc(MAX_KEY_FILE_BYTES)).finally(() => file.close());
    bytes = buffer.subarray(0, bytesRead);
  } catch (cause) {
    const [code, state] = isMissing(cause)
      ? ['ArchiveKeyMissing', 'there is no such file. Without its key an archive cannot be read']
      : ['ArchiveKeyInvalid', messageOf(cause)];
    throw new Problem(code, `Cannot read the archive's key from ${path}: ${state}.`, { cause });
  }
  return parseKeyFile(bytes, path);
}

/** For its owner alone, and durable. Never in the place of another file. Problem('ArchiveKeyUnwritten') */
export async function makeKeyFile(path: string, text: string): Promise<void> {
  try {
    await writeSyncedOnPool(path, text, 'wx');
    await syncPathOnPool(dirname(path));
  } catch (cause) {
    const state = isMissing(cause) ? 'its folder does not exist' : messageOf(cause);
    throw new Problem('ArchiveKeyUnwritten', `Cannot write a new key to ${path}: ${state}. Name another file.`, {
      cause,
    });
  }
}
