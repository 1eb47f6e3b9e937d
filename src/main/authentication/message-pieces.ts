/**
 * A message as mailauth is given it. By itself the library cuts anywhere, and reads an unfinished line again with each
 * piece: a line of 8 MiB takes it seconds, one of 50 MiB minutes. So pieces end where lines do, and between two of them
 * other messages have their turn.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Clock } from '../../base/clock.ts';
import { MESSAGE_WORK_MS, PIECE_BYTES } from './limits.ts';

const LF = 0x0a;

/** Throws once nobody waits for the outcome any more. */
export async function* messagePieces(message: Buffer, clock: Pick<Clock, 'monotonicMs'>): AsyncGenerator<Buffer> {
  const deadlineMs = clock.monotonicMs() + MESSAGE_WORK_MS;
  for (let start = 0; start < message.length; ) {
    if (clock.monotonicMs() > deadlineMs) throw new Error('reading the message takes too long');
    const lineFeed = message.indexOf(LF, start + PIECE_BYTES);
    const end = lineFeed === -1 ? message.length : lineFeed + 1;
    yield message.subarray(start, end);
    start = end;
    await nextTurn();
  }
}
