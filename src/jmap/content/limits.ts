/** The bounds of showing messages with a winmail.dat. */
import { KIB, MIB, MINUTE_MS } from '../../base/units.ts';

export const unpackLimits = {
  /** A larger message, or one with rich text, is unpacked on another thread. */
  inPlaceBytes: 16 * KIB,
  /** Per storage group: the unpacked parts of the messages that were just read. */
  cacheBytes: 48 * MIB,
  cacheMs: MINUTE_MS,
  /** The size that is charged in that cache for the description of one part. */
  partBytes: KIB,
} as const;
