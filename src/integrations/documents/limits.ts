/** The bounds for reading attachments. A file that exceeds one counts as unreadable. */
import { KIB, MIB, MINUTE_MS } from '../../base/units.ts';

export const documentLimits = {
  /** CPU time, so that a busy machine makes no file unreadable. */
  fileMs: 20_000,
  messageMs: 60_000,
  /** The resident memory of the whole process. One file may add half of it. */
  memoryBytes: 640 * MIB,
  heapMib: 256,
  /** All that is unpacked from one attachment. */
  unpackedBytes: 128 * MIB,
  /** For a whole message. A long novel has one million. */
  characters: 4_000_000,
  /** Archives and documents inside each other. */
  depth: 4,
};

export type DocumentLimits = typeof documentLimits;

export const extractorLimits = {
  checkIntervalMs: 25,
  pieceBytes: 256 * KIB,
  /** The process exits after this time without a message. */
  idleMs: 5_000,
  /** The process enforces the other limits itself. This one ends a process that was stopped or hangs. */
  responseMs: 20 * MINUTE_MS,
  /** A process may have died for a reason that has nothing to do with the message. */
  attempts: 2,
} as const;
