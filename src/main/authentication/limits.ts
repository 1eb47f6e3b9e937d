/** The bounds on mailauth's work for one message. */

/** A signature is waited for so long, and the thread reads no message for longer. */
export const MESSAGE_WORK_MS = 60_000;
/** So much of a message is read, and the rest of that line, before others have their turn. */
export const PIECE_BYTES = 64 * 1024;
