/** The blocks in which files are written: a page of memory, and whole sectors of any disk. */
export const FILE_BLOCK_BYTES = 4_096;

/** Rounds up to a multiple of the block size. */
export function wholeBlocks(sizeBytes: number): number {
  return Math.ceil(sizeBytes / FILE_BLOCK_BYTES) * FILE_BLOCK_BYTES;
}

export function bytesInBlockBefore(position: number): number {
  return position % FILE_BLOCK_BYTES;
}
