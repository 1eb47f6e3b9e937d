/** The bounds on mailauth's work for one message. */
import { KIB } from '../../base/units.ts';

/** A signature is waited for so long, and the thread reads no message for longer. */
export const MESSAGE_WORK_MS = 60_000;
/** So much of a message goes to the thread at once, and is read before others have their turn. */
export const PIECE_BYTES = 128 * KIB;
