/** From which length on messages come in pieces: much shorter than in production, so that many of a run's do. */

/** Into the log. */
export const PIECE_SIZES = { wholeBytes: 400, pieceBytes: 128, underWayBytes: 1_024, leastFramedBytes: 200 };

/** From hubs and clients to the copies. */
export const LARGE_MESSAGE_BYTES = 1_500;

/** In the queues of hubs. */
export const QUEUE_PIECES = { wholeBytes: LARGE_MESSAGE_BYTES, pieceBytes: 1_024, readWholeBytes: LARGE_MESSAGE_BYTES };
