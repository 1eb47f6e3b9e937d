/**
 * How much longer than usual an answer may take, because the line between two hosts is slow: what was sent before a
 * question arrives before it. A message of 50 MB takes 4 s on a line of 100 Mbit/s. Whoever gave such a line up after 2
 * s would send the message again, and again.
 */
import type { Rpc } from '../base/wire/rpc.ts';
import { directoryLimits } from './limits.ts';

/** `moreBytes`: that will be sent with the question. */
export function transferTimeMs(rpc: Pick<Rpc, 'bytesOnTheWay'>, moreBytes = 0): number {
  const { lineBytesAtOnce, slowestLineBytesPerMs } = directoryLimits;
  return Math.max(0, rpc.bytesOnTheWay + moreBytes - lineBytesAtOnce) / slowestLineBytesPerMs;
}
