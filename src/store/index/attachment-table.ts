/**
 * The text of attachments in the content index. It is stored whole, unlike a message's own text, because extracting it
 * again for each phrase would take seconds. None of it enters the vocabulary, so all of it goes with its message.
 *
 * Only a body with attached files has a row, and so has each head (contents.ts) that refers to such a body.
 */
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import type { Steps } from '../../base/async/turns.ts';
import { type AttachmentText, matchesIn } from '../../mail/search/attachment-text.ts';
import type { TextQuery } from './content-index.ts';
import { prepare, raise, VERDICT } from './index-file.ts';

/**
 * `source` is the body that has the files. In its own row, `is_whole` is null while it waits, and -1 if the message
 * itself could not be read.
 */
export const ATTACHMENT_SCHEMA = `
CREATE TABLE attachment (id INTEGER PRIMARY KEY, source INTEGER NOT NULL, is_whole INTEGER, text BLOB) STRICT;
CREATE INDEX waiting_attachment ON attachment (id) WHERE id = source AND is_whole IS NULL;`;

const WAITING = 'FROM attachment INDEXED BY waiting_attachment WHERE id = source AND is_whole IS NULL';

const STATEMENTS = {
  add: 'INSERT INTO attachment (id, source) VALUES (?1, ?1)',
  addHead: 'INSERT INTO attachment (id, source) SELECT ?, id FROM attachment WHERE id = ?',
  fill: 'UPDATE attachment SET is_whole = ?, text = ? WHERE id = ? AND id = source',
  remove: 'DELETE FROM attachment WHERE id = ?',
  text: 'SELECT is_whole, text FROM attachment WHERE id = ? AND is_whole >= 0',
  newest: `SELECT id ${WAITING} ORDER BY id DESC LIMIT 1`,
  count: `SELECT count(*) ${WAITING}`,
  /** The places of the bodies that have files, and with a null source those of the bodies that the index lacks. */
  sources: `SELECT wanted.key, source FROM json_each(?) AS wanted LEFT JOIN attachment ON attachment.id = wanted.value
    WHERE source IS NOT NULL OR NOT EXISTS (SELECT 1 FROM document WHERE document.id = wanted.value)`,
};

export function isAboutAttachments({ field }: TextQuery): boolean {
  return field === 'attachment' || field === 'unreadAttachment';
}

/** Call the methods that write inside `SearchIndex.change`. */
export class AttachmentTable {
  readonly #sql: Readonly<Record<keyof typeof STATEMENTS, StatementSync>>;

  constructor(connection: DatabaseSync) {
    const prepared = Object.entries(STATEMENTS).map(([name, sql]) => [name, prepare(connection, sql)]);
    this.#sql = Object.fromEntries(prepared);
  }

  /** The body waits for `fill`. */
  add(bodyId: number): void {
    this.#sql.add.run(bodyId);
  }

  /** A head has a higher id than its body, so the body has been added before. */
  addHead(headId: number, bodyId: number): void {
    this.#sql.addHead.run(headId, bodyId);
  }

  /** Without `text`, the body is left to each search, because a damaged message may be repaired. */
  fill(bodyId: number, text: AttachmentText | undefined): void {
    this.#sql.fill.run(Number(text?.isWhole ?? -1), text?.packed ?? null, bodyId);
  }

  remove(bodyId: number): void {
    this.#sql.remove.run(bodyId);
  }

  textOf(bodyId: number): AttachmentText | undefined {
    const row = this.#sql.text.get(bodyId) as unknown as readonly [number, Uint8Array | null] | undefined;
    return row && { isWhole: row[0] === 1, packed: row[1] ?? new Uint8Array() };
  }

  /** New mail goes first, because it is searched most. */
  nextWaiting(): number | undefined {
    return (this.#sql.newest.get() as unknown as readonly [number] | undefined)?.[0];
  }

  countWaiting(): number {
    return (this.#sql.count.get() as unknown as readonly [number])[0];
  }

  /** Raises the verdicts of the queries about attachments, which begin as absent. */
  *judge(bodyIds: readonly number[], queries: readonly TextQuery[], verdicts: readonly Uint8Array[]): Steps<void> {
    const own = [...queries.entries()].filter(([, query]) => isAboutAttachments(query));
    if (own.length === 0) return;
    const texts = own.map(([, { text }]) => text);
    const sources = this.#sql.sources.all(JSON.stringify(bodyIds)) as unknown as readonly [number, number | null][];
    for (const [place, source] of sources) {
      const text = source === null ? undefined : this.textOf(source);
      const matches = text && matchesIn(text, texts);
      for (const [index, [at, { field }]] of own.entries()) {
        if (matches === undefined) raise(verdicts[at], place, VERDICT.open);
        else if (field === 'attachment' ? matches.found[index] : !matches.isWhole)
          raise(verdicts[at], place, VERDICT.found);
      }
      if (text !== undefined) yield;
    }
  }
}
