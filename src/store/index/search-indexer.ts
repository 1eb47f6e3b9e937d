/**
 * Keeps the content index up to date in small steps, through a read-only connection. It follows the committed database,
 * not the log: body ids ascend and are never reused, so the new bodies are those above the last indexed id. The same
 * code therefore handles normal operation, a restart and a rebuild. No queue can overflow, and the serving thread is
 * not involved.
 *
 * A periodic sweep removes unreferenced bodies from the index. The first sweep runs before any search is answered,
 * because the database may have been restored, seeded or set back by a power loss since the last run.
 */

import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { present } from '../../base/assert.ts';
import { headerOf, type MessageBytes } from '../../mail/message/message-bytes.ts';
import { decodedHeader, decodedText } from '../../mail/search/decoded-text.ts';
import { readHeadEntry } from '../bodies/contents.ts';
import { type BodyPlace, PLACE_COLUMNS, placeOf } from '../bodies/pack-entry.ts';
import { readTally } from '../database/database.ts';
import { NEXT_BODY } from '../database/schema.ts';
import {
  INDEX_BATCH_BYTES,
  INDEX_BATCH_MESSAGES,
  INDEX_SWEEP_BODIES,
  INDEX_TRANSACTION,
  MAX_DELIVERY_INBOXES,
  MAX_INDEXED_HEADER_BYTES,
  MAX_UNLIKELY_READ,
} from '../limits.ts';
import type { FolderMatches, TextMatches, TextQuery } from './content-index.ts';
import { isScanCheaper } from './search-costs.ts';
import type { BodyRange, SearchIndex } from './search-index.ts';

export interface IndexerOptions {
  readonly index: SearchIndex;
  /** An older one of the same bodies, by the rules of another version or from before an erasure. */
  readonly former?: SearchIndex | undefined;
  /** A connection from openReader to the copy's database. Only this object uses it. */
  readonly reader: DatabaseSync;
  /** The body's bytes, checked, and good until the next call; undefined when they cannot be read. */
  readonly readBody: (place: BodyPlace) => MessageBytes | undefined;
  /** The index was compared with this very database, which has stayed open since. */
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

type MessageRow = readonly [uid: number, body: number];

interface SearchedFolder {
  readonly id: number;
  readonly messages: number;
  readonly range: BodyRange;
}

const BODY = `${PLACE_COLUMNS}, ${NEXT_BODY}`;

const NONE_COUNTED = { count: 0, lastId: 0 };

export class SearchIndexer {
  readonly #options: IndexerOptions;
  readonly #bodiesBehind: StatementSync;
  readonly #body: StatementSync;
  readonly #checksums: StatementSync;
  readonly #backlog: StatementSync;
  readonly #folder: StatementSync;
  readonly #messages: StatementSync;
  readonly #uidsBehind: StatementSync;
  readonly #uidsOf: StatementSync;
  /** Where the sweep under way goes on; undefined between two. */
  #sweptTo: number | undefined;
  #isSwept: boolean;
  /** As far as they were counted. */
  #waiting = NONE_COUNTED;
  /** The size of the bodies in the index's open transaction. */
  #uncommittedBytes = 0;
  #indexed = 0;

  constructor(options: IndexerOptions) {
    this.#options = options;
    this.#isSwept = options.isCompared === true;
    this.#sweptTo = this.#isSwept ? undefined : 0;
    const prepare = (sql: string): StatementSync => {
      const statement = options.reader.prepare(sql);
      statement.setReturnArrays(true);
      return statement;
    };
    this.#bodiesBehind = prepare(`SELECT ${BODY} FROM body WHERE id > ? ORDER BY id LIMIT ?`);
    this.#body = prepare(`SELECT ${BODY} FROM body WHERE id = ?`);
    this.#checksums = prepare('SELECT id, crc32 FROM body WHERE id > ? ORDER BY id LIMIT ?');
    this.#backlog = prepare('SELECT count(*), max(id) FROM body WHERE id > ?');
    this.#folder = prepare(
      `SELECT f.uid_next, f.message_count, min(m.body), max(m.body)
        FROM folder f LEFT JOIN message m ON m.folder = f.id WHERE f.id = ?`,
    );
    this.#messages = prepare('SELECT json_group_array(json_array(uid, body)) FROM message WHERE folder = ?');
    this.#uidsBehind = prepare('SELECT uid FROM message WHERE folder = ? AND body > ? ORDER BY uid');
    this.#uidsOf = prepare(
      'SELECT uid FROM message WHERE folder = ? AND body IN (SELECT value FROM json_each(?)) ORDER BY uid',
    );
  }

  /** False until the index was compared with this database: it may be of another one. */
  get isTrusted(): boolean {
    return this.#isSwept;
  }

  /** New bodies, since it was made. */
  get indexed(): number {
    return this.#indexed;
  }

  /** To be called after every commit, and again as long as it returns true: there is more to do. */
  step(): boolean {
    if (this.#sweptTo !== undefined && !this.#isSwept) {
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
   * Bodies that are committed and not in the index. Each is counted once: to count all of them every time would be more
   * work than the index has time for. So one that is deleted while it waits still counts, until the index is past it.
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
  search(folderId: number, requests: readonly TextQuery[]): FolderMatches | undefined {
    if (!this.#isSwept) return undefined;
    return this.#inOneMoment(() => {
      const row: unknown = this.#folder.get(folderId);
      const [uidNext, messages, first, last] = row as readonly [number | null, number, number | null, number | null];
      if (uidNext === null) return undefined;
      // Heads follow the body that they share.
      const range = { first: Math.max(0, (first ?? 0) - MAX_DELIVERY_INBOXES), last: last ?? 0 };
      const scanned = this.#byScan({ id: folderId, messages, range }, requests);
      const answers = this.#options.index.sharingWalks(() =>
        requests.map((request) => scanned.get(request) ?? this.#byWords(folderId, request, range)),
      );
      return { uidNext, indexedLsn: this.#options.index.indexedLsn, answers };
    });
  }

  /** Answers to those questions for which that is the cheaper way (search-costs.ts). */
  #byScan(folder: SearchedFolder, requests: readonly TextQuery[]): ReadonlyMap<TextQuery, TextMatches> {
    const { index, former } = this.#options;
    const { messages, range } = folder;
    // While it is rebuilt, only the former one's words can spare a large folder from being read.
    if (former !== undefined && messages > MAX_UNLIKELY_READ) return new Map();
    const scanned = requests.filter(({ field }) => {
      const words = index.wordsWalked(field) + (former?.wordsWalked(field) ?? 0);
      return isScanCheaper({ field, words, documents: range.last - range.first, messages });
    });
    if (scanned.length === 0) return new Map();
    const rows = JSON.parse(String(this.#messages.get(folder.id)?.[0])) as readonly MessageRow[];
    const uidsAt = (places: readonly number[]) => Uint32Array.from(places, (place) => rows[place]?.[0] ?? 0).sort();
    const responses =
      index.texts.scan(
        rows.map(([, bodyId]) => bodyId),
        scanned,
      ) ?? [];
    return new Map(
      responses.map(({ found, open }, at) => [
        present(scanned[at], 'Each answer has its question'),
        { found: uidsAt(found), open: uidsAt(open), unlikely: new Uint32Array() },
      ]),
    );
  }

  #byWords(folderId: number, request: TextQuery, range: BodyRange): TextMatches {
    const { index } = this.#options;
    const { found, open } = index.find(request.field, request.text, range);
    const known = new Set(found);
    const partial = open === 'all' ? [] : index.partial(range).filter((id) => !known.has(id));
    const unsure = open === 'all' ? [] : this.#uidsIn(folderId, [...open, ...partial]);
    const late = uidsFrom(this.#uidsBehind.all(folderId, open === 'all' ? -1 : index.lastBodyId));
    // What one of the two has, head or body, the other need not be read for.
    const foundUids = new Set(this.#uidsIn(folderId, found));
    const openUids = new Set([...unsure, ...late]).difference(foundUids);
    return {
      found: Uint32Array.from(foundUids),
      open: Uint32Array.from(openUids).sort(),
      unlikely: Uint32Array.from(open === 'all' ? [] : this.#unlikely(folderId, request, late)),
    };
  }

  /** Those of `late` that the former index knows, and in which it does not find the text. */
  #unlikely(folderId: number, request: TextQuery, late: readonly number[]): readonly number[] {
    const { index, former } = this.#options;
    // One that knows more than there is belongs to another history of the database.
    if (former === undefined || late.length === 0 || former.indexedLsn > this.databaseLsn()) return [];
    // The new index may have a body, and not yet the heads that follow it.
    const range = { first: Math.max(0, index.lastBodyId - MAX_DELIVERY_INBOXES), last: former.lastBodyId };
    const bodies = former.likely(request.field, request.text, range);
    if (bodies === 'all') return [];
    const likely = new Set(this.#uidsIn(folderId, former.withHeads(bodies)));
    for (const uid of uidsFrom(this.#uidsBehind.all(folderId, former.lastBodyId))) likely.add(uid);
    return late.filter((uid) => !likely.has(uid));
  }

  #uidsIn(folderId: number, bodies: readonly number[]): readonly number[] {
    const all = this.#options.index.withHeads(bodies);
    return all.length === 0 ? [] : uidsFrom(this.#uidsOf.all(folderId, JSON.stringify(all)));
  }

  /** One batch of bodies behind the last one. Everything is read before anything is written. */
  #takeNew(): boolean {
    const { index } = this.#options;
    const { rows, isAll, tally } = this.#inOneMoment(() => ({
      ...oneBatch(this.#bodiesBehind.all(index.lastBodyId, INDEX_BATCH_MESSAGES + 1)),
      tally: readTally(this.#options.reader),
    }));
    this.#waiting = isAll ? NONE_COUNTED : { ...this.#waiting, count: Math.max(0, this.#waiting.count - rows.length) };
    if (rows.length === 0 && tally.appliedLsn === index.indexedLsn && this.#uncommittedBytes === 0) return false;
    const bytes = rows.reduce((sum, [, , , sizeBytes]) => sum + sizeBytes, this.#uncommittedBytes);
    const goesOn = !isAll && bytes < INDEX_TRANSACTION.bodyBytes;
    const take = (): void => {
      for (const row of rows) this.#add(row);
      index.moveTo(rows.at(-1)?.[0] ?? index.lastBodyId, isAll ? tally.appliedLsn : index.indexedLsn);
    };
    index.change(take, { goesOn });
    this.#uncommittedBytes = goesOn ? bytes : 0;
    this.#indexed += rows.length;
    return !isAll;
  }

  /** Compares a stretch of bodies with the index. True when there is more to compare. */
  #sweep(from: number): boolean {
    const { index } = this.#options;
    const bodies = this.#checksums.all(from, INDEX_SWEEP_BODIES) as unknown as readonly (readonly [number, number])[];
    const isLast = bodies.length < INDEX_SWEEP_BODIES;
    const last = isLast ? Number.MAX_SAFE_INTEGER : (bodies.at(-1)?.[0] ?? from);
    const documents = index.documents({ first: from + 1, last });
    const wanted = new Map(bodies);
    const gone = [...documents.keys()].filter((id) => documents.get(id) !== wanted.get(id));
    const missing = bodies.filter(([id, crc32]) => id <= index.lastBodyId && documents.get(id) !== crc32);
    index.change(() => {
      for (const id of gone) index.remove(id);
      for (const [id] of missing) this.#addById(id);
      const end = bodies.at(-1)?.[0] ?? from;
      // A database that was set back gives the ids behind its end a second time.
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
    const [bodyId, , , , crc32, next] = row;
    const { index, readBody } = this.#options;
    const entry = readBody(placeOf(row));
    if (entry === undefined) return index.addUnread(bodyId, crc32, next ?? undefined);
    const bytes = (next === null ? undefined : readHeadEntry(entry.subarray(0, entry.length))?.fields) ?? entry;
    const written = headerOf(bytes);
    if (written.length > MAX_INDEXED_HEADER_BYTES) return index.addUnread(bodyId, crc32, next ?? undefined);
    const header = decodedHeader(written, () => bytes);
    index.add({ bodyId, nextBodyId: next ?? undefined, crc32, header, text: decodedText(bytes) });
  }

  /** A short read transaction: as long as it is open, the database's write-ahead file cannot start again. */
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

function uidsFrom(rows: unknown): number[] {
  return (rows as readonly [number][]).map(([uid]) => uid);
}
