/**
 * The times for which a downtime makes a clock error ambiguous, so that no exact restore is promised
 * (docs/reference/archive.md).
 */
import { LARGE_JUMP_MS } from '../../../replication/archive/reading/clock-outliers.ts';

interface Sending {
  /** The true time. */
  readonly atMs: number;
  readonly errorMs: number;
}

/** The batches sent on one side of a jump, up to the next jump or to a downtime that could hide the error. */
interface Side {
  readonly lengthMs: number;
  readonly endsAtDowntime: boolean;
  readonly isWrong: boolean;
}

/** `sendings` must be in log order. */
export function ambiguousRanges(sendings: readonly Sending[]): { fromMs: number; toMs: number }[] {
  return sendings.flatMap((after, index) => {
    const before = sendings[index - 1] ?? after;
    const backMs = before.errorMs - after.errorMs;
    if (backMs <= LARGE_JUMP_MS) return [];
    const hidingMs = backMs - LARGE_JUMP_MS;
    const sidesUpTo = (downtimeMs: number): [Side, Side] => [
      sideOf(before, sendings.slice(0, index).reverse(), downtimeMs),
      sideOf(after, sendings.slice(index), downtimeMs),
    ];
    const [earlier, later] = sidesUpTo(hidingMs);
    const [wrong, right] = earlier.isWrong ? [earlier, later] : [later, earlier];
    const gapMs = after.atMs - before.atMs;
    // If the right side lies between two downtimes, an error on that side explains the same dates with one downtime.
    const isBetweenDowntimes =
      gapMs > LARGE_JUMP_MS &&
      sidesUpTo(Math.max(LARGE_JUMP_MS, hidingMs - gapMs)).some((side) => !side.isWrong && side.endsAtDowntime);
    const isHidden = gapMs >= hidingMs || isBetweenDowntimes;
    if (!isHidden && !(right.endsAtDowntime && right.lengthMs <= wrong.lengthMs)) return [];
    return { fromMs: before.atMs - earlier.lengthMs - backMs, toMs: after.atMs + later.lengthMs + backMs };
  });
}

/** `sendings` start at `first`, and lead away from the jump. */
function sideOf(first: Sending, sendings: readonly Sending[], hidingMs: number): Side {
  let [last, endsAtDowntime] = [first, false];
  for (const next of sendings) {
    endsAtDowntime = Math.abs(next.atMs - last.atMs) >= hidingMs;
    if (endsAtDowntime || Math.abs(next.errorMs - first.errorMs) > LARGE_JUMP_MS) break;
    last = next;
  }
  const isWrong = Math.abs(first.errorMs) > LARGE_JUMP_MS;
  return { lengthMs: Math.abs(last.atMs - first.atMs), endsAtDowntime, isWrong };
}
