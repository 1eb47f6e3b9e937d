/** The file with an archive's key, on this machine. */
import { open } from 'node:fs/promises';
import { isMissing, messageOf, Problem } from '../../base/problem.ts';
import { MAX_KEY_FILE_BYTES, parseKeyFile } from '../../replication/archive/archive-key.ts';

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
