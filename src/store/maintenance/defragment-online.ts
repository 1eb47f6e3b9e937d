/**
 * Defragments a running copy, active or passive: it empties sparsely used packs and releases the database's free pages.
 * It works in steps of a few milliseconds between changes, and pauses longer than it works. Each step is atomic, so it
 * can be stopped or killed at any point without losing its progress.
 *
 * An emptied pack is deleted after the next complete checkpoint has made the new positions durable (commit.ts).
 */
import { ByteProgress } from '../../base/byte-progress.ts';
import type { Packs } from '../bodies/packs.ts';
import type { Database } from '../database/database.ts';
import { BodyMover, type MoveCount } from './body-mover.ts';
import {
  DEFRAGMENT_REST_FACTOR,
  DEFRAGMENT_STEP_MS,
  EMPTIED_BELOW_SHARE,
  FREE_PAGES_SHARE,
  VACUUMED_PAGES,
  WARMED_BYTES,
} from './limits.ts';

/** How full a pack is. */
export interface PackFill {
  readonly pack: number;
  readonly sizeBytes: number;
  readonly liveBytes: number;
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

/** The copy that is in use, and what is looked up beside it as of its last commit. */
export interface OnlineCopy {
  fills(): Promise<readonly PackFill[]>;
  bodiesOf(pack: number): Promise<BodiesOfPack>;
  /** Reads bytes of a pack away from the serving thread, so that they are in memory. */
  warm(pack: number, position: number, length: number): Promise<void>;
  /** `step` runs when no commit is under way. Rejects when the copy is not open any more. */
  inTurn<T>(step: (store: OnlineStore) => T): Promise<T>;
  monotonicMs(): number;
  rest(ms: number): Promise<void>;
  onProgress(line: string): void;
}

export interface OnlineDefragmentation {
  readonly emptiedPacks: number;
  readonly movedBodies: number;
  readonly movedBytes: number;
  /** Bodies that could not be moved before they are mended. */
  readonly damagedBodies: number;
  readonly freedPages: number;
  /** The longest time for which it held up the serving thread. */
  readonly longestStepMs: number;
}

/** False: the database was made by a version whose free pages only `eseutil /d` gives back. */
export function canVacuum({ connection }: Database): boolean {
  return pragma(connection, 'auto_vacuum') === 2;
}

export async function defragmentOnline(copy: OnlineCopy): Promise<OnlineDefragmentation> {
  const run = new Run(copy);
  await run.emptyPacks();
  await run.giveBackPages();
  return run.result();
}

class Run {
  readonly #copy: OnlineCopy;
  #mover: BodyMover | undefined;
  #store: OnlineStore | undefined;
  readonly #moved: MoveCount = { bodies: 0, bytes: 0, damaged: 0 };
  #emptiedPacks = 0;
  #freedPages = 0;
  #longestStepMs = 0;

  constructor(copy: OnlineCopy) {
    this.#copy = copy;
  }

  result(): OnlineDefragmentation {
    return {
      emptiedPacks: this.#emptiedPacks,
      movedBodies: this.#moved.bodies,
      movedBytes: this.#moved.bytes,
      damagedBodies: this.#moved.damaged,
      freedPages: this.#freedPages,
      longestStepMs: this.#longestStepMs,
    };
  }

  async emptyPacks(): Promise<void> {
    const growing = await this.#step(({ database }) => database.tally.pack);
    const fills = (await this.#copy.fills()).filter(
      ({ pack, sizeBytes, liveBytes }) => pack < growing && liveBytes < sizeBytes * EMPTIED_BELOW_SHARE,
    );
    const deadBytes = fills.reduce((sum, { sizeBytes, liveBytes }) => sum + sizeBytes - liveBytes, 0);
    this.#copy.onProgress(`${fills.length} packs are to be emptied; ${deadBytes} bytes in them are no longer in use`);
    if (fills.length === 0) return;
    const liveBytes = fills.reduce((sum, fill) => sum + fill.liveBytes, 0);
    const progress = new ByteProgress(this.#copy, liveBytes, (line) => this.#copy.onProgress(line));
    for (const fill of fills) await this.#empty(fill, progress);
    await this.#step(() => this.#mover?.finish());
  }

  async #empty({ pack, liveBytes }: PackFill, progress: ByteProgress): Promise<void> {
    const endBytes = progress.doneBytes + liveBytes;
    const { ids, positions } = await this.#copy.bodiesOf(pack);
    const damagedBefore = this.#moved.damaged;
    let warmed = 0;
    for (let index = 0; index < ids.length; ) {
      const position = positions[index] ?? 0;
      if (position + WARMED_BYTES / 2 > warmed || position < warmed - WARMED_BYTES) {
        await this.#copy.warm(pack, position, WARMED_BYTES);
        warmed = position + WARMED_BYTES;
      }
      const movedBefore = this.#moved.bytes;
      index = await this.#step((store, isOver) => this.#moverOf(store).step(pack, ids, index, isOver));
      progress.add(Math.min(this.#moved.bytes - movedBefore, endBytes - progress.doneBytes));
    }
    // What was removed meanwhile, or is damaged, does not move.
    progress.add(endBytes - progress.doneBytes);
    if (this.#moved.damaged === damagedBefore) this.#emptiedPacks += 1;
  }

  /** A copy that was opened again meanwhile has another database. */
  #moverOf(store: OnlineStore): BodyMover {
    if (this.#store !== store || this.#mover === undefined) this.#mover = new BodyMover(store, this.#moved);
    this.#store = store;
    return this.#mover;
  }

  async giveBackPages(): Promise<void> {
    for (;;) {
      const freed = await this.#step(({ database }) => vacuumSome(database));
      if (freed === 0) break;
      this.#freedPages += freed;
    }
    if (this.#freedPages > 0) this.#copy.onProgress(`${this.#freedPages} free pages of the database were given back`);
  }

  async #step<T>(work: (store: OnlineStore, isOver: () => boolean) => T): Promise<T> {
    let tookMs = 0;
    const result = await this.#copy.inTurn((store) => {
      const startedMs = this.#copy.monotonicMs();
      const done = work(store, () => this.#copy.monotonicMs() - startedMs >= DEFRAGMENT_STEP_MS);
      tookMs = this.#copy.monotonicMs() - startedMs;
      return done;
    });
    this.#longestStepMs = Math.max(this.#longestStepMs, tookMs);
    await this.#copy.rest(tookMs * DEFRAGMENT_REST_FACTOR);
    return result;
  }
}

/** Returns how many pages the file became shorter by. */
function vacuumSome(database: Database): number {
  const { connection } = database;
  const [pages, free] = [pragma(connection, 'page_count'), pragma(connection, 'freelist_count')];
  if (!canVacuum(database) || free <= Math.max(VACUUMED_PAGES, pages * FREE_PAGES_SHARE)) return 0;
  database.begin();
  connection.exec(`PRAGMA incremental_vacuum(${VACUUMED_PAGES})`);
  return pages - pragma(connection, 'page_count');
}

function pragma(connection: Database['connection'], name: string): number {
  return Number(connection.prepare(`PRAGMA ${name}`).get()?.[name]);
}
