/**
 * A file for a long message that comes or leaves. Whoever is slow, or has stopped in the middle, then holds no memory.
 * Nobody else finds the file, and it is gone with whoever has it open.
 */
import type { Pieces } from './pieces.ts';

export interface TempFile {
  /** Behind what is there. The chunks are free again when it resolves. Problem('DiskFull' | 'DiskFailed' | …) */
  readonly append: (chunks: readonly Buffer[]) => Promise<void>;
  /** Of what was appended. */
  readonly read: Pieces['read'];
  /** What is under way ends first. */
  close(): Promise<void>;
}

export type OpenTempFile = () => Promise<TempFile>;
