/**
 * Work on a large message, in steps. The thread that has it serves everybody else as well: after each step they have
 * their turn, however large the message is.
 */
import { crc32 } from './checksum.ts';

/** A step over so many bytes takes about a millisecond. */
export const BYTES_A_TURN = 1024 * 1024;

/** Lets everybody else have a turn. */
export type GiveWay = () => Promise<void>;

/** Copies the parts behind each other to the place `at` of `target`; each is let go of when it was copied. */
export async function copyInTurns(
  parts: readonly Uint8Array[],
  target: Uint8Array,
  giveWay: GiveWay,
  at = 0,
): Promise<void> {
  const left = parts.toReversed();
  let place = at;
  let copied = 0;
  for (let part = left.pop(); part !== undefined; part = left.pop()) {
    const room = BYTES_A_TURN - copied;
    if (part.length > room) left.push(part.subarray(room));
    const step = part.subarray(0, room);
    target.set(step, place);
    place += step.length;
    copied += step.length;
    if (copied < BYTES_A_TURN) continue;
    await giveWay();
    copied = 0;
  }
}

export async function crc32InTurns(bytes: Uint8Array, giveWay: GiveWay): Promise<number> {
  let checksum = 0;
  for (let at = 0; at < bytes.length; at += BYTES_A_TURN) {
    checksum = crc32(bytes.subarray(at, at + BYTES_A_TURN), checksum);
    await giveWay();
  }
  return checksum;
}

/** Of a process: how long others waited for one turn's end. */
export interface TurnTimes {
  readonly longestMs: number;
  /** All but one in a thousand took at most so long. */
  readonly most999Ms: number;
}
