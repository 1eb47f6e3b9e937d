/** Counts a folder's unseen messages for all its readers at once, and caches the counts in blocks of UIDs. */
import type { Steps } from '../../base/async/turns.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import { type Reader, ReaderTally, readersOf } from '../../mail/read-marks.ts';
import type { FolderEvent } from '../mail-types.ts';
import type { StoredMessages } from '../messages/stored-messages.ts';
import type { Queries } from '../queries.ts';
import { readMarkLimits } from './limits.ts';

const { uidsPerBlock, cachedBlocks } = readMarkLimits;

interface CountedFolder {
  readonly id: number;
  readonly tag: string;
  readonly weight: number;
  readonly blocks: Map<number, ReaderTally>;
  /** The blocks that have yet to be counted. */
  readonly stale: Set<number>;
}

export class UnseenCounts {
  readonly #queries: Queries;
  readonly #stored: StoredMessages;
  readonly #folders = new BoundedMap<number, CountedFolder>(cachedBlocks, { weightOf: ({ weight }) => weight });

  constructor(queries: Queries, stored: StoredMessages) {
    this.#queries = queries;
    this.#stored = stored;
  }

  note(event: FolderEvent): void {
    const folder = this.#folders.get(event.folderId);
    if (folder !== undefined && 'uids' in event) for (const uid of event.uids) folder.stale.add(blockOf(uid));
  }

  /** Does the work of `count` in steps. Sessions that ask at the same time share it. */
  *prepare(folderId: number, { tag }: Reader): Steps<void> {
    const folder = this.#folder(folderId, tag);
    for (const block of Array.from(folder.stale)) {
      if (folder.stale.has(block)) this.#countBlock(folder, block);
      yield;
    }
  }

  count(folderId: number, { tag, place }: Reader): number {
    const folder = this.#folder(folderId, tag);
    for (const block of folder.stale) this.#countBlock(folder, block);
    return folder.blocks.values().reduce((sum, tally) => sum + tally.of(place), 0);
  }

  #folder(id: number, tag: string): CountedFolder {
    let folder = this.#folders.get(id);
    if (folder?.tag !== tag) {
      const stale = new Set(this.#stored.uids(id).map(blockOf));
      folder = { id, tag, stale, blocks: new Map(), weight: Math.min(stale.size + 1, cachedBlocks) };
    }
    this.#folders.set(id, folder);
    return folder;
  }

  #countBlock({ id, tag, blocks, stale }: CountedFolder, block: number): void {
    const first = block * uidsPerBlock;
    const rows = this.#queries.messages(id, first, first + uidsPerBlock - 1, uidsPerBlock);
    const tally = new ReaderTally();
    for (const row of rows) tally.add(~readersOf(row, tag));
    if (rows.length > 0) blocks.set(block, tally);
    else blocks.delete(block);
    stale.delete(block);
  }
}

function blockOf(uid: number): number {
  return Math.floor(uid / uidsPerBlock);
}
