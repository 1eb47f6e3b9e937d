/** An unnamed file for a large message in transit, so that a slow peer holds no memory. Closing deletes it. */
import type { Pieces } from './pieces.ts';

export interface TempFile {
  /** The chunks may be reused once it resolves. Problem('DiskFull' | 'DiskFailed' | …) */
  readonly append: (chunks: readonly Buffer[]) => Promise<void>;
  readonly read: Pieces['read'];
  /** Waits for pending operations first. */
  close(): Promise<void>;
}

export type OpenTempFile = () => Promise<TempFile>;
