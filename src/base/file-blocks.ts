/** The blocks in which files are written: a page of memory, and whole sectors of any disk. */
export const FILE_BLOCK_BYTES = 4_096;

/** In bytes, as `sizeBytes` is. */
export function wholeBlocks(sizeBytes: number): number {
  return Math.ceil(sizeBytes / FILE_BLOCK_BYTES) * FILE_BLOCK_BYTES;
}

export function bytesInBlockBefore(position: number): number {
  return position % FILE_BLOCK_BYTES;
}
