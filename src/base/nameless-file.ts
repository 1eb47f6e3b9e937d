/**
 * A file for what has come of a long message. Whoever is slow, or has stopped in the middle, then holds no memory.
 * Nobody else finds the file, and it is gone with whoever has it open.
 */
export interface NamelessFile {
  /** Behind what is there. The chunks are free again when it resolves. Problem('DiskFull' | 'DiskFailed' | …) */
  append(chunks: readonly Buffer[]): Promise<void>;
  /** All of it, in pieces. */
  read(sizeBytes: number): Promise<Buffer>;
  /** What is under way ends first. */
  close(): Promise<void>;
}

export type OpenNamelessFile = () => Promise<NamelessFile>;
