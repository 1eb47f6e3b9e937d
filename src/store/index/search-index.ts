/**
 * The content index's own database. It has a record for each body, and a search looks at the records of one folder, so
 * that its cost does not depend on other users' mail (docs/internals/design/content-index.md).
 *
 *   envelope      the folded Subject, From, To, Cc and Bcc. They are short, and decide every search in them
 *   body_words    the words of the text (word-records.ts). They decide a search within one word, and name the
 *                 candidates for any other, which the caller reads from the packs
 *   header_words  the same for the whole header
 *   attachment    the text of attached files (attachment-table.ts)
 */

import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { type DecodedField, searchedTexts } from '../../mail/search/decoded-text.ts';
import { foldForSearch, foldsWithin } from '../../mail/search/search-fold.ts';
import { searchPieces, wordsOf } from '../../mail/search/search-words.ts';
import { MAX_INDEXED_CHARACTERS } from '../limits.ts';
import { ATTACHMENT_SCHEMA, AttachmentTable, isAboutAttachments } from './attachment-table.ts';
import type { TextField, TextQuery } from './content-index.ts';
import {
  type BodyRange,
  INDEX_VERSION,
  type Lookup,
  madeBy,
  metaValue,
  openIndexFile,
  prepare,
  raise,
  VERDICT,
} from './index-file.ts';
import { byteString, type RecordCursor, RecordTable } from './record-table.ts';
import { VOCABULARY_SCHEMA, Vocabulary } from './vocabulary.ts';
import { WordQuery, wordRecord } from './word-records.ts';

const TABLES = ['envelope', 'body_words', 'header_words'] as const;
type Table = (typeof TABLES)[number];

const SCHEMA = `
CREATE TABLE meta (name TEXT PRIMARY KEY, value ANY NOT NULL) STRICT, WITHOUT ROWID;
CREATE TABLE document (id INTEGER PRIMARY KEY, crc32 INTEGER NOT NULL) STRICT;
${TABLES.map((name) => RecordTable.schema(name)).join('\n')}
${VOCABULARY_SCHEMA}
${ATTACHMENT_SCHEMA}`;

const ENVELOPE_FIELDS: readonly TextField[] = ['subject', 'from', 'to', 'cc', 'bcc'];
/** Between the fields of an envelope. UTF-8 has no such byte. */
const FIELD_END = '\xff';

export interface IndexedMessage {
  readonly bodyId: number;
  readonly crc32: number;
  readonly header: readonly DecodedField[];
  readonly text: string;
  /** For a head (contents.ts): the body that follows it. */
  readonly nextBodyId?: number | undefined;
}

/** A query's verdict on the records of each table that it concerns. Undefined: the index cannot tell. */
type Tests = Partial<Record<Table, (record: RecordCursor) => number>> | undefined;

export class SearchIndex {
  /** The database's `erasedLsn` when this file was created. */
  readonly erasedLsn: number;
  readonly attachments: AttachmentTable;
  readonly #connection: DatabaseSync;
  readonly #vocabulary: Vocabulary;
  readonly #tables: Readonly<Record<Table, RecordTable>>;
  readonly #documents: StatementSync;
  readonly #insertDocument: StatementSync;
  readonly #removeDocument: StatementSync;
  readonly #setMeta: StatementSync;
  #lastBodyId = 0;
  #indexedLsn = 0;

  /** The file must be empty, or of this version. Throws the Problems of `openIndexFile`. */
  constructor(connection: DatabaseSync, signature: Uint8Array, erasedLsn = 0) {
    if (openIndexFile(connection, signature) === 'empty') createSchema(connection, signature, erasedLsn);
    this.erasedLsn = Number(metaValue(connection, 'erased_lsn') ?? 0);
    this.#connection = connection;
    this.attachments = new AttachmentTable(connection);
    this.#vocabulary = new Vocabulary(connection);
    const table = (name: Table) => new RecordTable(connection, name);
    this.#tables = {
      envelope: table('envelope'),
      body_words: table('body_words'),
      header_words: table('header_words'),
    };
    this.#documents = prepare(connection, 'SELECT id, crc32 FROM document WHERE id BETWEEN ? AND ? ORDER BY id');
    this.#insertDocument = prepare(connection, 'INSERT INTO document VALUES (?, ?)');
    this.#removeDocument = prepare(connection, 'DELETE FROM document WHERE id = ?');
    this.#setMeta = prepare(connection, "INSERT OR REPLACE INTO meta VALUES ('last_body', ?), ('indexed_lsn', ?)");
    this.#load();
  }

  /** Every body up to this id has been processed. */
  get lastBodyId(): number {
    return this.#lastBodyId;
  }

  /** Everything that the database held at this LSN has been processed. */
  get indexedLsn(): number {
    return this.#indexedLsn;
  }

  /** The checksums of the indexed bodies in the range, by body id. */
  documents(range: BodyRange): ReadonlyMap<number, number> {
    const rows: unknown = this.#documents.all(range.first, range.last);
    return new Map(rows as readonly [number, number][]);
  }

  /**
   * Runs `work` in a transaction. With `goesOn`, the transaction stays open for the next change, and searches already
   * see its contents. Any error rolls the index back to its last commit.
   */
  change(work: () => void, { goesOn = false } = {}): void {
    try {
      if (!this.#connection.isTransaction) this.#connection.exec('BEGIN IMMEDIATE');
      work();
      this.#vocabulary.save();
      if (!goesOn) this.#connection.exec('COMMIT');
    } catch (error) {
      if (this.#connection.isTransaction) this.#connection.exec('ROLLBACK');
      this.#load();
      this.#vocabulary.rolledBack();
      throw error;
    }
  }

  /** Call it inside `change`. It replaces any earlier records of this body. */
  add({ bodyId, crc32, header, text, nextBodyId }: IndexedMessage): void {
    this.addUnread(bodyId, crc32);
    const addWords = (table: Table, lines: readonly string[]): void => {
      const folded = foldedLines(lines);
      if (folded !== undefined)
        this.#tables[table].add(bodyId, nextBodyId, wordRecord(wordsOf(folded), this.#vocabulary));
    };
    addWords('body_words', [text]);
    addWords(
      'header_words',
      header.map(({ lowerName, value }) => `${lowerName}: ${value}`),
    );
    const fields = ENVELOPE_FIELDS.map((field) =>
      foldedLines(header.filter(({ lowerName }) => lowerName === field).flatMap(searchedTexts)),
    );
    if (fields.every((field) => field !== undefined))
      this.#tables.envelope.add(bodyId, nextBodyId, Buffer.from(fields.map(byteString).join(FIELD_END), 'latin1'));
  }

  /** Call it inside `change`. It registers an unreadable body without records, so the index cannot decide it. */
  addUnread(bodyId: number, crc32: number): void {
    this.remove(bodyId);
    this.#insertDocument.run(bodyId, crc32);
  }

  /** Call it inside `change`. */
  remove(bodyId: number): void {
    if (Number(this.#removeDocument.run(bodyId).changes) === 0) return;
    for (const table of TABLES) this.#tables[table].remove(bodyId);
    this.attachments.remove(bodyId);
  }

  /** Call it inside `change`. It saves the indexer's progress. */
  moveTo(lastBodyId: number, indexedLsn: number): void {
    this.#setMeta.run(lastBodyId, indexedLsn);
    this.#lastBodyId = lastBodyId;
    this.#indexedLsn = indexedLsn;
  }

  /** The index may change between calls of the returned function, and between their steps. */
  lookUp(queries: readonly TextQuery[]): Lookup {
    const tests = queries.map((query) => testsOf(query, this.#vocabulary));
    const [tables, attachments] = [this.#tables, this.attachments];
    return function* (bodyIds) {
      const verdicts = tests.map((each) => new Uint8Array(bodyIds.length).fill(each ? VERDICT.absent : VERDICT.open));
      for (const table of TABLES) {
        const here = tests.flatMap((each, at) => (each?.[table] ? [{ test: each[table], into: verdicts[at] }] : []));
        if (here.length === 0) continue;
        yield* tables[table].scan(bodyIds, (place, record) => {
          const start = record?.at ?? 0;
          for (const { test, into } of here) {
            if (record !== undefined) record.at = start;
            if (into?.[place] !== VERDICT.found) raise(into, place, record ? test(record) : VERDICT.open);
          }
        });
      }
      yield* attachments.judge(bodyIds, queries, verdicts);
      return verdicts;
    };
  }

  #load(): void {
    this.#lastBodyId = Number(metaValue(this.#connection, 'last_body') ?? 0);
    this.#indexedLsn = Number(metaValue(this.#connection, 'indexed_lsn') ?? 0);
  }
}

function createSchema(connection: DatabaseSync, signature: Uint8Array, erasedLsn: number): void {
  connection.exec(`BEGIN IMMEDIATE; ${SCHEMA}`);
  connection
    .prepare("INSERT INTO meta VALUES ('made', ?), ('erased_lsn', ?)")
    .run(madeBy(INDEX_VERSION, signature), erasedLsn);
  connection.exec('COMMIT');
}

function testsOf({ field, text }: TextQuery, vocabulary: Vocabulary): Tests {
  if (isAboutAttachments({ field, text })) return {};
  const folded = foldForSearch(text);
  // The empty text matches only if the field exists, which the index does not record.
  if (folded === '') return undefined;
  if (ENVELOPE_FIELDS.includes(field)) return { envelope: envelopeTest(ENVELOPE_FIELDS.indexOf(field), folded) };
  const pieces = searchPieces(folded);
  if (pieces.words.length === 0) return undefined;
  const query = new WordQuery(pieces, vocabulary);
  const test = (record: RecordCursor): number => query.verdict(record);
  // The query is about one header field, but the record does not say in which field a word occurs.
  if (field === 'header') return { header_words: (record) => Math.min(test(record), VERDICT.open) };
  return field === 'body' ? { body_words: test } : { body_words: test, header_words: test };
}

function envelopeTest(field: number, folded: string): (record: RecordCursor) => number {
  const wanted = byteString(folded);
  return (record) => {
    const fields = record.text(record.end - record.at);
    return fields.includes(wanted) && fields.split(FIELD_END)[field]?.includes(wanted) ? VERDICT.found : VERDICT.absent;
  };
}

/**
 * Folds the lines and joins them with line feeds, which no folded text contains. Undefined if the result would not fit
 * into the indexer's memory. A search then reads the message itself.
 */
function foldedLines(lines: readonly string[]): string | undefined {
  return foldsWithin(lines.join('\n'), MAX_INDEXED_CHARACTERS) ? lines.map(foldForSearch).join('\n') : undefined;
}
