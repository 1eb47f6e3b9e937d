/**
 * Defragments a running copy, active or passive: it empties sparsely used packs and releases the database's free pages.
 * It works in steps between changes, within the copy's budget for background work. Each step is atomic, so it can be
 * stopped or killed at any point without losing its progress.
 *
 * An emptied pack is deleted after the next complete checkpoint has made the new positions durable (commit.ts).
 *
 * With `compress`, it also empties every pack that holds mail without frames, and compresses that mail on the way. The
 * rows tell what is left to do, so a later run continues where an interrupted one ended.
 *
 * Emptying a pack needs space before it frees any, and a failed write to a pack is final for the copy. So a pack is
 * begun only if its mail fits above the disk's reserve, and the free space is checked again before every step.
 */

import type { Pacer } from '../../base/async/turns.ts';
import { ByteProgress, mebibytes } from '../../base/byte-progress.ts';
import { Problem } from '../../base/problem.ts';
import { MIB } from '../../base/units.ts';
import { endPack, type Packs } from '../bodies/packs.ts';
import type { Database } from '../database/database.ts';
import { SCHEMA_VERSION_WITH_FRAMES } from '../database/migrations.ts';
import { BodyMover, type MoveCount } from './body-mover.ts';
import {
  EMPTIED_BELOW_SHARE,
  FREE_PAGES_SHARE,
  SPACE_CHECK_MS,
  SPACE_WAIT_MS,
  VACUUMED_PAGES,
  WARMED_BYTES,
} from './limits.ts';

/** How full a pack is. */
export interface PackFill {
  readonly pack: number;
  readonly sizeBytes: number;
  readonly liveBytes: number;
  /** The pack's live bodies that a conversion would put into frames. */
  readonly unframedBodies: number;
}

/** Bodies of one pack, ascending by id; both have the same length. */
export interface BodiesOfPack {
  readonly ids: Float64Array;
  readonly positions: Float64Array;
}

export interface OnlineStore {
  readonly database: Database;
  readonly packs: Packs;
}

/** The running copy. Its lookups run off the serving thread and see the last commit. */
export interface OnlineCopy {
  fills(): Promise<readonly PackFill[]>;
  bodiesOf(pack: number): Promise<BodiesOfPack>;
  /** Reads bytes of a pack away from the serving thread, so that they are in memory. */
  warm(pack: number, position: number, length: number): Promise<void>;
  /** `step` runs when no commit is under way. Rejects when the copy is not open any more. */
  inTurn<T>(step: (store: OnlineStore) => T): Promise<T>;
  /** The free space on the copy's disk now, and how much of it a run must leave. */
  freeBytes(): Promise<number>;
  readonly reserveBytes: number;
  readonly pacer: Pacer;
  monotonicMs(): number;
  rest(ms: number): Promise<void>;
  onProgress(line: string): void;
}

export interface OnlineDefragmentation {
  readonly emptiedPacks: number;
  readonly movedBodies: number;
  readonly movedBytes: number;
  /** Bodies that cannot be moved until they are repaired. */
  readonly damagedBodies: number;
  readonly compressedBodies: number;
  readonly savedBytes: number;
  readonly freedPages: number;
  /** The longest time for which a step blocked the serving thread. */
  readonly longestStepMs: number;
}

/** False if an earlier version created the database, so that only `eseutil /d` can release its free pages. */
export function canVacuum({ connection }: Database): boolean {
  return pragma(connection, 'auto_vacuum') === 2;
}

/** Problem('DiskFull'), and with `compress` Problem('FormatLevelTooLow') for a copy whose schema has no frames. */
export async function defragmentOnline(copy: OnlineCopy, { compress = false } = {}): Promise<OnlineDefragmentation> {
  const run = new Run(copy, compress);
  await run.emptyPacks();
  await run.giveBackPages();
  return run.result();
}

/** Empties these packs, however full they are. Problem('DiskFull') */
export async function emptyPacks(copy: OnlineCopy, packs: ReadonlySet<number>): Promise<void> {
  await new Run(copy, false).emptyPacks(packs);
}

class Run {
  readonly #copy: OnlineCopy;
  #mover: BodyMover | undefined;
  #store: OnlineStore | undefined;
  readonly #moved: MoveCount = { bodies: 0, bytes: 0, damaged: 0, converted: 0, savedBytes: 0 };
  readonly #compress: boolean;
  #emptiedPacks = 0;
  /** The size of the emptied packs, minus the size of the mail that was moved out of them. */
  #reclaimedBytes = 0;
  #freedPages = 0;
  #longestStepMs = 0;

  constructor(copy: OnlineCopy, compress: boolean) {
    this.#compress = compress;
    this.#copy = copy;
  }

  result(): OnlineDefragmentation {
    return {
      emptiedPacks: this.#emptiedPacks,
      movedBodies: this.#moved.bodies,
      movedBytes: this.#moved.bytes,
      damagedBodies: this.#moved.damaged,
      compressedBodies: this.#moved.converted,
      savedBytes: this.#moved.savedBytes,
      freedPages: this.#freedPages,
      longestStepMs: this.#longestStepMs,
    };
  }

  async emptyPacks(wanted?: ReadonlySet<number>): Promise<void> {
    const all = await this.#copy.fills();
    const unconverted = all.filter(({ unframedBodies }) => this.#compress && unframedBodies > 0);
    const forced = wanted ?? new Set(unconverted.map(({ pack }) => pack));
    const growing = await this.#step(({ database }) => endPacks(database, forced));
    const fills = all.filter(
      ({ pack, sizeBytes, liveBytes }) =>
        pack < growing && (forced.has(pack) || liveBytes < sizeBytes * EMPTIED_BELOW_SHARE),
    );
    const deadBytes = fills.reduce((sum, { sizeBytes, liveBytes }) => sum + sizeBytes - liveBytes, 0);
    this.#copy.onProgress(`${fills.length} packs are to be emptied; ${deadBytes} bytes in them are no longer in use`);
    if (fills.length === 0) return;
    const liveBytes = fills.reduce((sum, fill) => sum + fill.liveBytes, 0);
    const progress = new ByteProgress(this.#copy, liveBytes, (line) => this.#copy.onProgress(line));
    for (let left = fills; left.length > 0;) left = await this.#emptyThoseThatFit(left, progress);
    await this.#step(() => this.#mover?.finish());
  }

  /** Empties at least the pack with the least mail. Returns the packs that need the space which the others free. */
  async #emptyThoseThatFit(fills: readonly PackFill[], progress: ByteProgress): Promise<PackFill[]> {
    const leastBytes = fills.reduce((least, { liveBytes }) => Math.min(least, liveBytes), Number.POSITIVE_INFINITY);
    if (leastBytes > 0) await this.#requireSpace(leastBytes);
    const left: PackFill[] = [];
    for (const fill of fills) {
      if (fill.liveBytes === leastBytes || (await this.#fits(fill.liveBytes))) await this.#empty(fill, progress);
      else left.push(fill);
    }
    return left;
  }

  async #fits(bytes: number): Promise<boolean> {
    return (await this.#copy.freeBytes()) >= bytes + this.#copy.reserveBytes;
  }

  /** Waits for the checkpoint that deletes emptied packs. Problem('DiskFull') if `bytes` do not fit even then. */
  async #requireSpace(bytes: number): Promise<void> {
    for (let waitedMs = 0; ; waitedMs += SPACE_CHECK_MS) {
      const freeBytes = await this.#copy.freeBytes();
      if (freeBytes >= bytes + this.#copy.reserveBytes) return;
      if (this.#emptiedPacks === 0 || waitedMs >= SPACE_WAIT_MS) {
        // Releases the written part of a long body.
        await this.#step(() => this.#mover?.finish());
        throw this.#diskFull(freeBytes, bytes);
      }
      await this.#copy.rest(SPACE_CHECK_MS);
    }
  }

  #diskFull(freeBytes: number, bytes: number): Problem {
    const { reserveBytes } = this.#copy;
    const neededBytes = bytes + reserveBytes;
    const action = this.#compress ? 'compressing the mail of' : 'defragmenting';
    return new Problem(
      'DiskFull',
      `Cannot finish ${action} this copy: its disk has ${mebibytes(freeBytes)} MiB free, and the next step needs ` +
        `${mebibytes(neededBytes)} MiB, including a reserve of ${mebibytes(reserveBytes)} MiB for new mail. ` +
        `So far ${mebibytes(this.#reclaimedBytes)} MiB were saved. Free at least ` +
        `${Math.ceil((neededBytes - freeBytes) / MIB)} MiB on that disk or enlarge it, then run the command again. ` +
        'It continues where it stopped.',
    );
  }

  async #empty({ pack, sizeBytes, liveBytes }: PackFill, progress: ByteProgress): Promise<void> {
    const endBytes = progress.doneBytes + liveBytes;
    const { ids, positions } = await this.#copy.bodiesOf(pack);
    const { damaged: damagedBefore, savedBytes: savedBefore } = this.#moved;
    let warmed = 0;
    for (let index = 0; index < ids.length;) {
      // New mail and other copies fill the same disk meanwhile.
      if (!(await this.#fits(0))) await this.#requireSpace(endBytes - progress.doneBytes);
      const position = positions[index] ?? 0;
      if (position + WARMED_BYTES / 2 > warmed || position < warmed - WARMED_BYTES) {
        await this.#copy.warm(pack, position, WARMED_BYTES);
        warmed = position + WARMED_BYTES;
      }
      const movedBefore = this.#moved.bytes;
      index = await this.#step((store) => this.#moverOf(store).step(pack, ids, index, this.#copy.pacer.isOver));
      progress.add(Math.min(this.#moved.bytes - movedBefore, endBytes - progress.doneBytes));
    }
    // Bodies that were removed meanwhile, or are damaged, have not moved but count as progress.
    progress.add(endBytes - progress.doneBytes);
    if (this.#moved.damaged > damagedBefore) return;
    this.#emptiedPacks += 1;
    this.#reclaimedBytes += sizeBytes - liveBytes + this.#moved.savedBytes - savedBefore;
  }

  /** A copy that was opened again meanwhile has another database. */
  #moverOf(store: OnlineStore): BodyMover {
    if (this.#store !== store || this.#mover === undefined)
      this.#mover = new BodyMover(store, this.#moved, this.#compress);
    this.#store = store;
    return this.#mover;
  }

  async giveBackPages(): Promise<void> {
    while (await this.#copy.inTurn(({ database }) => hasSparePages(database))) {
      // The moved pages go to the write-ahead file first.
      await this.#requireSpace(0);
      const freed = await this.#step(({ database }) => vacuumSome(database));
      if (freed === 0) break;
      this.#freedPages += freed;
    }
    if (this.#freedPages > 0) this.#copy.onProgress(`${this.#freedPages} free pages of the database were given back`);
  }

  async #step<T>(work: (store: OnlineStore) => T): Promise<T> {
    await this.#copy.pacer.step();
    return await this.#copy.inTurn((store) => {
      // In every step, because a seed or a rollback can bring back an earlier schema.
      if (this.#compress && store.database.schemaVersion < SCHEMA_VERSION_WITH_FRAMES) throw schemaTooOld();
      const startedMs = this.#copy.monotonicMs();
      const result = work(store);
      this.#longestStepMs = Math.max(this.#longestStepMs, this.#copy.monotonicMs() - startedMs);
      return result;
    });
  }
}

/** Keeps new mail out of `packs`, so that they can be emptied. Returns the pack that grows from now on. */
function endPacks({ tally }: Database, packs: ReadonlySet<number>): number {
  if (packs.has(tally.pack)) endPack(tally);
  if (packs.has(tally.longPack) && tally.comingEnd === tally.longEnd)
    Object.assign(tally, { longPack: 0, longEnd: 0, comingEnd: 0 });
  return tally.pack;
}

function schemaTooOld(): Problem {
  const state = `it has not replayed the migration to schema ${SCHEMA_VERSION_WITH_FRAMES} yet`;
  const next = 'Run the command again when it has caught up; a standby copy needs its replay lag for that.';
  return new Problem('FormatLevelTooLow', `Cannot compress the mail of this copy: ${state}. ${next}`);
}

function hasSparePages(database: Database): boolean {
  const [pages, free] = [pragma(database.connection, 'page_count'), pragma(database.connection, 'freelist_count')];
  return canVacuum(database) && free > Math.max(VACUUMED_PAGES, pages * FREE_PAGES_SHARE);
}

/** Returns the number of pages by which the file shrank. */
function vacuumSome(database: Database): number {
  const { connection } = database;
  const pages = pragma(connection, 'page_count');
  database.begin();
  database.execute(`PRAGMA incremental_vacuum(${VACUUMED_PAGES})`);
  return pages - pragma(connection, 'page_count');
}

function pragma(connection: Database['connection'], name: string): number {
  return Number(connection.prepare(`PRAGMA ${name}`).get()?.[name]);
}
