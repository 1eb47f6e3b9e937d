/**
 * Stores the folded texts of each document. Scanning a folder's texts depends only on that folder, while FTS5 slows
 * down with every message in the storage group. It gives the same result as reading the messages, without decoding
 * them. A Bloom filter for each document would be half the size, but reading its candidates took longer than searching
 * the vocabulary of 100,000 messages.
 */
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { constants, inflateRawSync, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { foldForSearch } from '../../mail/search/search-fold.ts';
import { MAX_SCANNED_TEXT_BYTES, MIN_COMPRESSED_CHARACTERS } from '../limits.ts';
import type { TextField, TextQuery } from './content-index.ts';

/** In the order of the columns of text_index, and then the whole header. */
export const FIELDS = ['subject', 'from', 'to', 'cc', 'bcc', 'body', 'header'] as const satisfies readonly TextField[];
export type Field = (typeof FIELDS)[number];

/** A text is itself, or a blob of its compressed UTF-8. The first two versions of the index had no such table. */
const SCHEMA = `CREATE TABLE IF NOT EXISTS document_text (
  id INTEGER PRIMARY KEY, ${FIELDS.map((field) => `"${field}" ANY NOT NULL`).join(', ')}
) STRICT`;

const QUICKEST = { params: { [constants.ZSTD_c_compressionLevel]: 1 } };
/** RFC 8878 3.1.1 */
const ZSTD_MAGIC = [0x28, 0xb5, 0x2f, 0xfd];

/** Places in the list of messages that was given. One that is in neither does not contain the text. */
export interface ScanResponse {
  readonly found: number[];
  readonly open: number[];
}

type Kept = string | Uint8Array;
/** The texts of a document and, for a head, of the body that follows it. Null: absent or unknown. */
type TextRow = readonly [place: number, next: number | null, own: Kept | null, shared: Kept | null];

export class DocumentTexts {
  readonly #insert: StatementSync;
  readonly #remove: StatementSync;
  readonly #read: ReadonlyMap<Field, StatementSync>;

  /** The table `head` is there. */
  constructor(connection: DatabaseSync, prepare: (sql: string) => StatementSync) {
    connection.exec(SCHEMA);
    this.#insert = prepare(`INSERT OR REPLACE INTO document_text VALUES (?${', ?'.repeat(FIELDS.length)})`);
    this.#remove = prepare('DELETE FROM document_text WHERE id = ?');
    const read = (field: Field): StatementSync =>
      prepare(`SELECT wanted.key, head.next, own."${field}", shared."${field}" FROM json_each(?) AS wanted
        LEFT JOIN document_text own ON own.id = wanted.value LEFT JOIN head ON head.id = wanted.value
        LEFT JOIN document_text shared ON shared.id = head.next`);
    this.#read = new Map(FIELDS.map((field) => [field, read(field)]));
  }

  /** `folded`: one for each of FIELDS, with line feeds between its parts. No folded text has one. */
  add(id: number, folded: readonly string[]): void {
    const kept = (text: string): Kept =>
      text.length < MIN_COMPRESSED_CHARACTERS ? text : zstdCompressSync(text, QUICKEST);
    this.#insert.run(id, ...folded.map(kept));
  }

  remove(id: number): void {
    this.#remove.run(id);
  }

  /** An answer to each question about the messages with these bodies. Undefined: their texts are too long together. */
  scan(bodyIds: readonly number[], requests: readonly TextQuery[]): readonly ScanResponse[] | undefined {
    const asked = requests.map((request) => new Asked(request));
    const ids = JSON.stringify(bodyIds);
    let scannedBytes = 0;
    for (const [field, read] of this.#read) {
      const here = asked.filter(({ fields }) => fields.includes(field));
      for (const row of here.length === 0 ? [] : read.iterate(ids)) {
        const [place, next, own, shared] = row as unknown as TextRow;
        for (const kept of next === null ? [own] : [own, shared]) {
          const text = kept instanceof Uint8Array ? decompressed(kept) : kept;
          scannedBytes += text?.length ?? 0;
          for (const each of here) each.look(place, text);
        }
        if (scannedBytes > MAX_SCANNED_TEXT_BYTES) return undefined;
      }
    }
    return asked.map((each) => each.answer());
  }
}

/** Earlier programs have deflated it, which takes twice as long. Nothing that is deflated begins as zstd does. */
function decompressed(kept: Uint8Array): Buffer {
  return ZSTD_MAGIC.every((byte, at) => kept[at] === byte) ? zstdDecompressSync(kept) : inflateRawSync(kept);
}

/** The text is to be in one of them. */
export function searchedFields(field: TextField): readonly Field[] {
  return field === 'text' ? ['body', 'header'] : [field];
}

class Asked {
  readonly fields: readonly Field[];
  readonly #folded: string;
  readonly #bytes: Buffer;
  /** Not where one field of the header is meant, nor of an empty text, which only a field that is there contains. */
  readonly #isExact: boolean;
  readonly #found = new Set<number>();
  readonly #open = new Set<number>();

  constructor({ field, text }: TextQuery) {
    this.fields = searchedFields(field);
    this.#folded = foldForSearch(text);
    this.#bytes = Buffer.from(this.#folded);
    this.#isExact = field !== 'header' && this.#folded !== '';
  }

  look(place: number, text: string | Buffer | null): void {
    if (text === null) this.#open.add(place);
    else if (typeof text === 'string' ? text.includes(this.#folded) : text.includes(this.#bytes))
      (this.#isExact ? this.#found : this.#open).add(place);
  }

  answer(): ScanResponse {
    return { found: [...this.#found], open: [...this.#open.difference(this.#found)] };
  }
}
