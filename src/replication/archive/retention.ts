/**
 * Old bases, the log before the oldest base that stays, and chunks that no base has any more are removed. Bases go
 * first, so an interruption leaves only what the next run removes.
 *
 * Chunks of a base that is being taken belong to no base yet, and a store may list a new base late. So the caller runs
 * this only on the active copy, and only when no copy has worked on a base for a long time.
 */

import { forEachOverlapped } from '../overlapped.ts';
import type { Sending } from './archived-copy.ts';
import { chunksOf, getManifest } from './base-manifest.ts';
import { type Base, listBatchesUpTo, listChunks } from './stream.ts';

export interface Retention {
  readonly keepMs: number;
  readonly baseIntervalMs: number;
  readonly nowMs: number;
  /** From which a restore would begin now. */
  readonly current: Base;
}

/**
 * How many of the oldest bases go. The newest one before the retention stays, since its first moment needs it. So do as
 * many as the retention has intervals, whatever their dates: a clock that is a year ahead must not empty the archive.
 */
export function countExpired(bases: readonly Base[], { keepMs, baseIntervalMs, nowMs, current }: Retention): number {
  const firstWithin = bases.findIndex(({ takenMs }) => takenMs > nowMs - keepMs);
  const beforeRetention = (firstWithin === -1 ? bases.length : firstWithin) - 1;
  const surplus = bases.length - (Math.ceil(keepMs / baseIntervalMs) + 1);
  const beforeCurrent = bases.findIndex(({ name }) => name === current.name);
  return Math.max(0, Math.min(beforeRetention, surplus, beforeCurrent));
}

/** `checkWanted` throws when this copy is no longer active. Problems of the store, and as of getManifest. */
export async function removeExpired(
  { stream, limits, yieldTurn }: Sending,
  { expired, kept }: { readonly expired: readonly Base[]; readonly kept: readonly Base[] },
  checkWanted: () => void,
): Promise<void> {
  const removeAll = (objects: Iterable<{ name: string }> | AsyncIterable<{ name: string }>): Promise<void> =>
    forEachOverlapped(objects, limits.objectsAtOnce, async ({ name }) => {
      checkWanted();
      await stream.remove(name);
    });
  await removeAll(expired);
  const logFromLsn = Math.min(...kept.map((base) => base.logFromLsn));
  await removeAll(listBatchesUpTo(stream, logFromLsn));
  const needed = new Set<string>();
  for (const base of kept) {
    for (const file of (await getManifest(stream, base)).files) {
      for (const name of chunksOf(file)) needed.add(name);
      await yieldTurn();
    }
  }
  const unneeded: { name: string }[] = [];
  for await (const chunk of listChunks(stream)) if (!needed.has(chunk.name)) unneeded.push(chunk);
  await removeAll(unneeded);
}
