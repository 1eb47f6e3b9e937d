/** One message during a search. Everything beyond its row is read lazily. */
import { decodeEncodedWords } from '../../mail/message/encoding/encoded-word.ts';
import { decodeEnvelope } from '../../mail/message/structure/structure-codec.ts';
import { type DecodedField, decodedHeader, decodedText } from '../../mail/search/decoded-text.ts';
import { type ContentKey, type SearchableMessage, wasSent } from '../../mail/search/search.ts';
import { foldForSearch } from '../../mail/search/search-fold.ts';
import type { MessageRow } from '../../store/mail-types.ts';
import type { FolderView } from './folder-view.ts';
import type { IndexedSearch } from './indexed-search.ts';
import type { MailQueries } from './mail-queries.ts';
import { type ObjectKey, objectIdOf } from './object-ids.ts';

/** Only IMAP4rev1 knows recent messages. */
export type SearchedFolder = FolderView & { isRecent?(uid: number): boolean };

export class SearchedMessage implements SearchableMessage {
  readonly #store: MailQueries;
  readonly #folder: SearchedFolder;
  readonly #row: MessageRow;
  readonly #index: IndexedSearch | undefined;
  readonly #sentDayMs: number;
  #header: readonly DecodedField[] | undefined;
  #headerBytes: number | undefined;
  #text: string | undefined;
  #subject: string | undefined;

  /** If `sentDayMs` is 0, the day is read from the header. */
  constructor(store: MailQueries, folder: SearchedFolder, row: MessageRow, index?: IndexedSearch, sentDayMs = 0) {
    this.#sentDayMs = sentDayMs;
    this.#store = store;
    this.#folder = folder;
    this.#row = row;
    this.#index = index;
  }

  get uid(): number {
    return this.#row.uid;
  }

  get sequence(): number {
    return this.#folder.sequenceOf(this.#row.uid) ?? 0;
  }

  get flags(): number {
    return this.#row.flags;
  }

  get keywords(): readonly string[] {
    return this.#row.keywords;
  }

  get recent(): boolean {
    return this.#folder.isRecent?.(this.#row.uid) ?? false;
  }

  get internalDateMs(): number {
    return this.#row.internalDateMs;
  }

  get sizeBytes(): number {
    return this.#row.sizeBytes;
  }

  get modseq(): number {
    return this.#row.modseq;
  }

  get headerBytes(): number {
    this.#headerBytes ??= this.#store.structure(this.#row.bodyId).root.headerEnd;
    return this.#headerBytes;
  }

  savedMs(): number {
    return this.#store.stored.savedMs(this.#folder.folder.id, this.#row);
  }

  objectId(key: ObjectKey): string {
    return objectIdOf(this.#store, this.#folder.folder.mailboxId, this.#row.bodyId, key);
  }

  header(): readonly DecodedField[] {
    this.#header ??= this.#readHeader();
    return this.#header;
  }

  subject(): string {
    this.#subject ??= this.#readSubject();
    return this.#subject;
  }

  indexed(key: ContentKey): boolean | undefined {
    if (!('dayMs' in key)) return this.#index?.tell(key, this.#row.uid);
    return this.#sentDayMs === 0 ? undefined : wasSent(key, this.#sentDayMs);
  }

  foldedText(): string {
    this.#text ??= foldForSearch(decodedText(this.#store.body(this.#row.bodyId)));
    return this.#text;
  }

  /** Returns '' for a subject with raw 8-bit bytes, because decoding those needs the message's header. */
  #readSubject(): string {
    const subject = decodeEnvelope(this.#store.keptStructure(this.#row.bodyId).bytes).subject ?? '';
    return /^\p{ASCII}*$/u.test(subject) ? decodeEncodedWords(subject) : '';
  }

  #readHeader(): readonly DecodedField[] {
    const { bodyId } = this.#row;
    return decodedHeader(this.#store.body(bodyId, 0, this.headerBytes), () => this.#store.body(bodyId));
  }
}
