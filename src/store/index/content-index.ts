/**
 * The interface of a copy's full-text index. Every copy builds its own, in a separate file and thread. If it is behind,
 * broken or missing, searches read the messages instead. The results that it does give are exact (search-words.ts).
 */

/** Which part of a message is meant. `header` is any field, `text` the whole header and the text. */
export type TextField = 'bcc' | 'cc' | 'from' | 'to' | 'subject' | 'body' | 'text' | 'header';

/** Does `field` contain `text`, by foldForSearch? */
export interface TextQuery {
  readonly field: TextField;
  readonly text: string;
}

/** UIDs ascend. A message below `uidNext` that is in neither list does not contain the text. */
export interface TextMatches {
  /** These contain it. */
  readonly found: Uint32Array;
  /** The index cannot tell: to be read. */
  readonly open: Uint32Array;
  /**
   * Those of the open ones that, by an index of older rules, do not contain it: to be read unless they are too many.
   */
  readonly unlikely: Uint32Array;
}

export interface FolderMatches {
  /** Messages from this UID on came too late for the index: to be read. */
  readonly uidNext: number;
  /** Everything up to here is in the index. */
  readonly indexedLsn: number;
  readonly answers: readonly TextMatches[];
}

/** The words are the field's: Crawling = being built, or catching up. */
export type ContentIndexState = 'Healthy' | 'Crawling' | 'Failed' | 'Disabled';

export interface ContentIndexStatus {
  readonly state: ContentIndexState;
  /** Message bodies that are committed and not in the index yet. */
  readonly backlog: number;
  /** For those, at its recent pace; null while that is not known. */
  readonly secondsLeft: number | null;
  readonly indexedLsn: number;
  /** Where the database stood when that was counted. */
  readonly databaseLsn: number;
  /** The latest erasure of which its files hold nothing. Absent: none, or not known yet. */
  readonly erasedLsn?: number;
  readonly failure: string | null;
}

export interface ContentIndex {
  /** The database of the stream `signature` is open. Returns at once; the work is done elsewhere. */
  open(signature: Uint8Array): void;
  /** The database has committed: there may be news. */
  committed(): void;
  /** Undefined: it cannot help now. Never rejects, and always answers within a bound. */
  search(folderId: number, requests: readonly TextQuery[]): Promise<FolderMatches | undefined>;
  /** Throws the index away and rebuilds it, in the background. */
  rebuild(): void;
  status(): ContentIndexStatus;
  /** Lets go of the database and of its own file. */
  close(): Promise<void>;
}
