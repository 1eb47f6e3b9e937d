/**
 * Keeps the content index up to date in small steps, through a read-only connection. It follows the committed database,
 * not the log: body ids ascend and are never reused, so the new bodies are those above the last indexed id. The same
 * code therefore handles normal operation, a restart and a rebuild. No queue can overflow, and the serving thread is
 * not involved.
 *
 * A periodic sweep removes unreferenced bodies from the index, and from one that it replaces. The first sweep runs
 * before any search is answered, because the database may have been restored, seeded or set back by a power loss since
 * the last run.
 */

import type { DatabaseSync, StatementSync } from 'node:sqlite';
import type { Steps } from '../../base/async/turns.ts';
import { headerOf, type MessageBytes } from '../../mail/message/message-bytes.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { type AttachmentText, mayHaveAttachedFiles } from '../../mail/search/attachment-text.ts';
import { decodedHeader, decodedText } from '../../mail/search/decoded-text.ts';
import { readHeadEntry } from '../bodies/contents.ts';
import { type BodyPlace, PLACE_COLUMNS, placeOf } from '../bodies/pack-entry.ts';
import { readTally } from '../database/database.ts';
import { NEXT_BODY } from '../database/schema.ts';
import {
  INDEX_BATCH_BYTES,
  INDEX_BATCH_MESSAGES,
  INDEX_SWEEP_BODIES,
  INDEX_TRANSACTION_BYTES,
  MAX_INDEXED_HEADER_BYTES,
} from '../limits.ts';
import type { FolderMatches, SearchScope, TextQuery } from './content-index.ts';
import { FolderLookup } from './folder-lookup.ts';
import { type BodyRange, prepare } from './index-file.ts';
import type { SearchIndex } from './search-index.ts';

export interface IndexerOptions {
  readonly index: SearchIndex;
  /** The index that is being replaced, because it is from before an erasure. */
  readonly former?: SearchIndex | undefined;
  /** A connection from openReader to the copy's database. Only this object uses it. */
  readonly reader: DatabaseSync;
  /** Returns the body's verified bytes, which are valid until the next call. Undefined if they cannot be read. */
  readonly readBody: (place: BodyPlace) => MessageBytes | undefined;
  /** The index has already been swept against this database, which has stayed open since. */
  readonly isCompared?: boolean;
}

type BodyRow = readonly [
  id: number,
  pack: number,
  position: number,
  sizeBytes: number,
  crc32: number,
  next: number | null,
];

const BODY = `${PLACE_COLUMNS}, ${NEXT_BODY}`;

const NONE_COUNTED = { count: 0, lastId: 0 };

export class SearchIndexer {
  readonly #options: IndexerOptions;
  readonly #bodiesBehind: StatementSync;
  readonly #body: StatementSync;
  readonly #checksums: StatementSync;
  readonly #backlog: StatementSync;
  readonly #lookup: FolderLookup;
  /** The body id after which the current sweep continues. Undefined between sweeps. */
  #sweptTo: number | undefined;
  #isSwept: boolean;
  /** The number of bodies that wait to be indexed, counted up to `lastId`. */
  #waiting = NONE_COUNTED;
  /** The size of the bodies in the index's open transaction. */
  #uncommittedBytes = 0;
  #indexed = 0;

  constructor(options: IndexerOptions) {
    this.#options = options;
    this.#isSwept = options.isCompared === true;
    this.#sweptTo = this.#isSwept ? undefined : 0;
    const { reader, index, former } = options;
    this.#bodiesBehind = prepare(reader, `SELECT ${BODY} FROM body WHERE id > ? ORDER BY id LIMIT ?`);
    this.#body = prepare(reader, `SELECT ${BODY} FROM body WHERE id = ?`);
    this.#checksums = prepare(reader, 'SELECT id, crc32 FROM body WHERE id > ? ORDER BY id LIMIT ?');
    this.#backlog = prepare(reader, 'SELECT count(*), max(id) FROM body WHERE id > ?');
    this.#lookup = new FolderLookup(reader, index, former);
  }

  /** False until the first sweep has finished. Before that, the index may belong to another state of the database. */
  get isTrusted(): boolean {
    return this.#isSwept;
  }

  /** The number of new bodies that this indexer has processed. */
  get indexed(): number {
    return this.#indexed;
  }

  /** Call it after every commit, and again for as long as it returns true, which means that there is more to do. */
  step(): boolean {
    // Replacing an index can take hours, and purged mail must not stay that long, so the sweep goes first.
    if (this.#sweptTo !== undefined && (!this.#isSwept || this.#options.former !== undefined)) {
      this.#sweep(this.#sweptTo);
      return true;
    }
    if (this.#takeNew()) return true;
    return this.#sweptTo === undefined ? false : this.#sweep(this.#sweptTo);
  }

  /** Begins to look for bodies that are gone. */
  startSweep(): void {
    this.#sweptTo ??= 0;
  }

  /**
   * The number of committed bodies that are not indexed yet. Each is counted only once, because recounting them all
   * would be too slow. So a body that is deleted while it waits still counts, until the indexer has passed its id.
   */
  backlog(): number {
    const { lastBodyId } = this.#options.index;
    if (this.#waiting.lastId <= lastBodyId) this.#waiting = { count: 0, lastId: lastBodyId };
    const row: unknown = this.#backlog.get(this.#waiting.lastId);
    const [count, lastId] = row as readonly [number, number | null];
    this.#waiting = { count: this.#waiting.count + count, lastId: lastId ?? this.#waiting.lastId };
    return this.#waiting.count;
  }

  databaseLsn(): number {
    return readTally(this.#options.reader).appliedLsn;
  }

  /** Undefined when there is no such folder yet, or the index is not to be trusted. */
  *search(scope: SearchScope, queries: readonly TextQuery[]): Steps<FolderMatches | undefined> {
    return this.#isSwept ? yield* this.#lookup.search(scope, queries) : undefined;
  }

  /** The next body whose attachments are to be read. Its place is undefined if it has been purged. */
  nextWithFiles(): { readonly bodyId: number; readonly place: BodyPlace | undefined } | undefined {
    const bodyId = this.#isSwept ? this.#options.index.attachments.nextWaiting() : undefined;
    if (bodyId === undefined) return undefined;
    const row: unknown = this.#body.get(bodyId);
    return { bodyId, place: row === undefined ? undefined : placeOf(row as BodyRow) };
  }

  /** A body that was purged during the extraction leaves the index, and its text is dropped. */
  addFiles(bodyId: number, text: AttachmentText | undefined): void {
    const { index } = this.#options;
    const isPurged = this.#body.get(bodyId) === undefined;
    index.change(() => (isPurged ? index.remove(bodyId) : index.attachments.fill(bodyId, text)));
  }

  /** Indexes the next batch of new bodies. The database is read before anything is written to the index. */
  #takeNew(): boolean {
    const { index } = this.#options;
    const { rows, isAll, tally } = this.#inOneMoment(() => ({
      ...oneBatch(this.#bodiesBehind.all(index.lastBodyId, INDEX_BATCH_MESSAGES + 1)),
      tally: readTally(this.#options.reader),
    }));
    this.#waiting = isAll ? NONE_COUNTED : { ...this.#waiting, count: Math.max(0, this.#waiting.count - rows.length) };
    if (rows.length === 0 && tally.appliedLsn === index.indexedLsn && this.#uncommittedBytes === 0) return false;
    const bytes = rows.reduce((sum, [, , , sizeBytes]) => sum + sizeBytes, this.#uncommittedBytes);
    const goesOn = !isAll && bytes < INDEX_TRANSACTION_BYTES;
    const take = (): void => {
      for (const row of rows) this.#add(row);
      index.moveTo(rows.at(-1)?.[0] ?? index.lastBodyId, isAll ? tally.appliedLsn : index.indexedLsn);
    };
    index.change(take, { goesOn });
    this.#uncommittedBytes = goesOn ? bytes : 0;
    this.#indexed += rows.length;
    return !isAll;
  }

  /** Compares the next batch of bodies with the index. Returns true if there is more to compare. */
  #sweep(from: number): boolean {
    const { index, former } = this.#options;
    const bodies = this.#checksums.all(from, INDEX_SWEEP_BODIES) as unknown as readonly (readonly [number, number])[];
    const isLast = bodies.length < INDEX_SWEEP_BODIES;
    const last = isLast ? Number.MAX_SAFE_INTEGER : (bodies.at(-1)?.[0] ?? from);
    const [range, wanted] = [{ first: from + 1, last }, new Map(bodies)];
    former?.change(() => void removeOthers(former, range, wanted));
    index.change(() => {
      const documents = removeOthers(index, range, wanted);
      const missing = bodies.filter(([id, crc32]) => id <= index.lastBodyId && documents.get(id) !== crc32);
      for (const [id] of missing) this.#addById(id);
      const end = bodies.at(-1)?.[0] ?? from;
      // A database that was rolled back assigns the ids after its last body again, so they must be indexed again.
      if (isLast && index.lastBodyId > end) index.moveTo(end, Math.min(index.indexedLsn, this.databaseLsn()));
    });
    this.#sweptTo = isLast ? undefined : last;
    this.#isSwept ||= isLast;
    return !isLast;
  }

  #addById(bodyId: number): void {
    const row: unknown = this.#body.get(bodyId);
    if (row !== undefined) this.#add(row as BodyRow);
  }

  #add(row: BodyRow): void {
    const [bodyId, , , , , next] = row;
    const { index, former } = this.#options;
    const mayHaveFiles = this.#addWords(row);
    if (next !== null) return index.attachments.addHead(bodyId, next);
    if (!mayHaveFiles) return;
    index.attachments.add(bodyId);
    // Extracting everything again after each erasure would take hours.
    const known = former?.attachments.textOf(bodyId);
    if (known !== undefined) index.attachments.fill(bodyId, known);
  }

  /** Returns false if the body is known to have no attached files. */
  #addWords(row: BodyRow): boolean {
    const [bodyId, , , , crc32, next] = row;
    const { index, readBody } = this.#options;
    const entry = readBody(placeOf(row));
    const bytes =
      entry && ((next === null ? undefined : readHeadEntry(entry.subarray(0, entry.length))?.fields) ?? entry);
    const written = bytes && headerOf(bytes);
    if (bytes === undefined || written === undefined || written.length > MAX_INDEXED_HEADER_BYTES) {
      index.addUnread(bodyId, crc32);
      return true;
    }
    const [header, structure] = [decodedHeader(written, () => bytes), parseMessage(bytes)];
    index.add({ bodyId, nextBodyId: next ?? undefined, crc32, header, text: decodedText(bytes, undefined, structure) });
    return mayHaveAttachedFiles(structure.root);
  }

  /** Runs `read` in one transaction. Keep it short: SQLite cannot reset its write-ahead log while it is open. */
  #inOneMoment<T>(read: () => T): T {
    const { reader } = this.#options;
    reader.exec('BEGIN');
    try {
      return read();
    } finally {
      reader.exec('COMMIT');
    }
  }
}

function oneBatch(found: unknown): { readonly rows: readonly BodyRow[]; readonly isAll: boolean } {
  const next = found as readonly BodyRow[];
  let bytes = 0;
  const tooMany = next.findIndex(([, , , sizeBytes], index) => {
    bytes += sizeBytes;
    return index > 0 && (bytes > INDEX_BATCH_BYTES || index === INDEX_BATCH_MESSAGES);
  });
  return tooMany === -1 ? { rows: next, isAll: true } : { rows: next.slice(0, tooMany), isAll: false };
}

/** Removes the documents in `range` that are not `wanted` with their checksum. Returns all that were there. */
function removeOthers(
  file: SearchIndex,
  range: BodyRange,
  wanted: ReadonlyMap<number, number>,
): ReadonlyMap<number, number> {
  const documents = file.documents(range);
  for (const [id, crc32] of documents) if (wanted.get(id) !== crc32) file.remove(id);
  return documents;
}
