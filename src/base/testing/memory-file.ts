/** A file of no name in memory. */
import type { NamelessFile } from '../nameless-file.ts';

export async function openMemoryFile(): Promise<NamelessFile> {
  const all: Buffer[] = [];
  return {
    append: async (chunks) => void all.push(Buffer.concat(chunks)),
    read: async (sizeBytes) => Buffer.concat(all, sizeBytes),
    close: async () => void all.splice(0),
  };
}
