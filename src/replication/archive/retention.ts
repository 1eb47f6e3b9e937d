/**
 * Removes expired bases, the log before the oldest remaining base, and chunks that no base uses. Bases are removed
 * first, so an interruption leaves only what the next run removes.
 *
 * Chunks of a base that is being taken belong to no base yet, and a store may list a new base late. So the caller runs
 * this only on the active copy, and only when no copy has worked on a base for a long time.
 */

import { replicationLimits } from '../limits.ts';
import { forEachOverlapped } from '../overlapped.ts';
import type { Sending } from './archived-copy.ts';
import { chunksOf, getManifest } from './base-manifest.ts';
import { branchOf, listForks, unmergedOf } from './branches.ts';
import { type Base, listBases, listBatches, listBatchesUpTo, listChunks } from './stream.ts';

export interface Retention {
  readonly keepMs: number;
  readonly baseIntervalMs: number;
  /** The age of each base, in the order of the bases. */
  readonly agesMs: readonly number[];
  /** The base from which a restore would begin now. */
  readonly current: Base;
}

/** Computes lower bounds for the ages of bases, without the wall clock. Each activation has its own instance. */
export class BaseAges {
  /** When each base was first seen, by name, on the monotonic clock. */
  #firstSeenMs = new Map<string, number>();

  /**
   * A base's age is the largest of: the storage group's time in service since it was taken, the time for which this
   * copy has known it, and the age of any later base. `servedMs` is both recorded and read in steps, so a base's value
   * may be two steps too low.
   */
  of(bases: readonly Base[], now: { readonly monotonicMs: number; readonly servedMs: number | null }): number[] {
    this.#firstSeenMs = new Map(bases.map(({ name }) => [name, this.#firstSeenMs.get(name) ?? now.monotonicMs]));
    let ageMs = 0;
    const ages = bases.toReversed().map(({ name, servedMs = Number.POSITIVE_INFINITY }) => {
      const inServiceMs = (now.servedMs ?? 0) - servedMs - 2 * replicationLimits.purgeIntervalMs;
      ageMs = Math.max(ageMs, inServiceMs, now.monotonicMs - (this.#firstSeenMs.get(name) ?? now.monotonicMs));
      return ageMs;
    });
    return ages.reverse();
  }
}

/**
 * Counts the oldest bases that can be removed. The newest base before the retention period stays, because restoring to
 * the start of the period needs it. As many bases as the period has intervals stay too, whatever their ages.
 */
export function countExpired(bases: readonly Base[], { keepMs, baseIntervalMs, agesMs, current }: Retention): number {
  const firstWithin = agesMs.findIndex((ageMs) => ageMs < keepMs);
  const beforeRetention = (firstWithin === -1 ? bases.length : firstWithin) - 1;
  const surplus = bases.length - (Math.ceil(keepMs / baseIntervalMs) + 1);
  const beforeCurrent = bases.findIndex(({ name }) => name === current.name);
  return Math.max(0, Math.min(beforeRetention, surplus, beforeCurrent));
}

/** `checkWanted` throws when this copy may have been replaced. Throws Problems of the store and of `getManifest`. */
export async function removeExpired(
  sending: Sending,
  { expired, kept }: { readonly expired: readonly Base[]; readonly kept: readonly Base[] },
  checkWanted: () => void,
): Promise<void> {
  const { stream, yieldTurn } = sending;
  const removeAll = remover(sending, checkWanted);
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

/** Call it once the live branch covers the whole retention. It removes nothing while abandoned mail is not merged. */
export async function removeAbandoned(sending: Sending, checkWanted: () => void): Promise<void> {
  const { root, fork } = sending;
  if (fork === undefined || (await unmergedOf(root, [...(await listForks(root)), fork])).length > 0) return;
  for (let number = 0; number < fork.number; number++) {
    const stream = branchOf(root, number);
    const removeAll = remover({ ...sending, stream }, checkWanted);
    await removeAll(await listBases(stream));
    for (const objects of [listBatches(stream, 0), listChunks(stream), stream.list('drills/')])
      await removeAll(objects);
  }
}

function remover({ stream, limits }: Sending, checkWanted: () => void) {
  return (objects: Iterable<{ name: string }> | AsyncIterable<{ name: string }>): Promise<void> =>
    forEachOverlapped(objects, limits.objectsAtOnce, async ({ name }) => {
      checkWanted();
      await stream.remove(name);
    });
}
