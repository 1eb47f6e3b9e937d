/**
 * Protects the restore points before the first clock error. Errors that overlap can outnumber the correct batches, so
 * that the simplest explanation (clock-outliers.ts) blames the beginning of the log. If that explanation takes more
 * than one wrong clock itself, it is no better than the dates as they were sent, and the first occurrence of a time
 * counts.
 */
import { LARGE_JUMP_MS, SKEW_MS } from './clock-outliers.ts';
import type { SentBatch, WrongStretch } from './sender-clock.ts';

/**
 * The batches up to the first one that was committed after `timeMs`, without that one if it is much later. Empty if the
 * dates skip that time, or never reach it.
 */
export function beginningThrough<T extends SentBatch>(batches: readonly T[], timeMs: number): T[] {
  const isNear = (batch: T | undefined): boolean => batch !== undefined && Math.abs(batch.sentMs - timeMs) <= SKEW_MS;
  const passed = batches.findIndex(({ notBeforeMs }) => notBeforeMs > timeMs);
  if (isNear(batches[passed])) return batches.slice(0, passed + 1);
  const earlier = batches.slice(0, Math.max(0, passed));
  return isNear(earlier.findLast(isDated)) ? earlier : [];
}

/** Whether the corrections blame `beginning` without being explained by one wrong clock at a time. */
export function isBlamedInDoubt(
  beginning: readonly SentBatch[],
  batches: readonly SentBatch[],
  wrong: readonly WrongStretch[],
): boolean {
  if (wrong.length < 2 || !beginning.some(({ isOutlier }) => isOutlier)) return false;
  const dated = beginning.filter(isDated);
  // A jump forward from correct dates may be the error of one clock, and the other errors those of other times.
  const hasJump = dated.some(({ sentMs }, index) => sentMs - (dated[index - 1]?.sentMs ?? sentMs) > LARGE_JUMP_MS);
  if (!hasJump || dated[0]?.isOutlier === true) return true;
  return wrong.some(({ isSetAgain }) => isSetAgain) || areInterleaved(batches, wrong);
}

/** Whether one stretch has a batch between two of another. */
function areInterleaved(batches: readonly SentBatch[], stretches: readonly WrongStretch[]): boolean {
  const stretchOf = new Map(stretches.flatMap((stretch) => stretch.batches.map((batch) => [batch, stretch] as const)));
  const turns = batches
    .filter(isDated)
    .flatMap((batch) => stretchOf.get(batch) ?? [])
    .filter((stretch, index, all) => stretch !== all[index - 1]);
  return new Set(turns).size < turns.length;
}

/** Gives `beginning` the dates with which it was sent, and dates all other batches after `timeMs`. */
export function keepDates(beginning: readonly SentBatch[], batches: readonly SentBatch[], timeMs: number): void {
  const endMs = Math.max(timeMs + 1, beginning.findLast(isDated)?.sentMs ?? 0);
  let floorMs = 0;
  for (const [index, batch] of batches.entries()) {
    // A batch that is sent again stands among the earlier ones, and may have been sent under a clock that is behind.
    const isKept = index < beginning.length && (isDated(batch) || batch.sentMs >= floorMs);
    batch.shiftMs = isKept ? 0 : Math.max(batch.shiftMs, endMs - batch.sentMs);
    floorMs = Math.max(floorMs, batch.notBeforeMs);
  }
}

function isDated({ notBeforeMs }: SentBatch): boolean {
  return notBeforeMs > 0;
}
