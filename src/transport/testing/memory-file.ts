/** A file of no name in memory. */
import type { NamelessFile } from '../received-bytes.ts';

export async function openMemoryFile(): Promise<NamelessFile> {
  const all: Buffer[] = [];
  return {
    append: async (chunks) => void all.push(...chunks),
    read: async (sizeBytes) => Buffer.concat(all, sizeBytes),
    close: async () => void all.splice(0),
  };
}
