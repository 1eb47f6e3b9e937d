/** Lists the files of a ZIP archive, and unpacks them within the attachment's budget. */
import { Uint8ArrayReader, ZipReader } from '@zip.js/zip.js/lib/zip-core-native.js';
import type { FoundText } from './found-text.ts';

/** By name. Each function unpacks and verifies its entry. */
export type ZipEntries = ReadonlyMap<string, () => Promise<Buffer>>;

/**
 * No file is written, so any name is safe. The library's own inflater also reads Deflate64, and stays on this thread:
 * Node's streams would pass each piece to the thread pool, which a driven clock cannot wait for.
 */
const OPTIONS = {
  useWebWorkers: false,
  useCompressionStream: false,
  checkCrc32: true,
  strictness: 'tolerant',
} as const;

export async function zipEntries(zip: Buffer, found: FoundText): Promise<ZipEntries> {
  const entries = new Map<string, () => Promise<Buffer>>();
  for await (const entry of new ZipReader(new Uint8ArrayReader(zip), OPTIONS).getEntriesGenerator()) {
    if (entry.directory) continue;
    if (entries.has(entry.filename)) found.isWhole = false;
    entries.set(entry.filename, async () => {
      // The library stops at the declared size, so an entry that lies about it fails.
      found.reserve(entry.uncompressedSize);
      return Buffer.from(await entry.arrayBuffer());
    });
  }
  return entries;
}
