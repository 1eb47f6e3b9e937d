/**
 * The interface of a copy's full-text index. Every copy builds its own, in a separate file and thread. If it is behind,
 * broken or missing, searches read the messages instead. The results that it does give are exact (search-words.ts).
 */

/**
 * Which part of a message is meant. `header` is any field, `text` the whole header and the text, and `attachment` the
 * text of attached files. `unreadAttachment` ignores the query's text, and finds the messages with an unreadable file.
 */
export type TextField =
  'bcc' | 'cc' | 'from' | 'to' | 'subject' | 'body' | 'text' | 'header' | 'attachment' | 'unreadAttachment';

/** A folder's id, or one body. The answers about a body treat it as the message with UID 1. */
export type SearchScope = number | { readonly bodyId: number };

/** Asks whether `field` contains `text`. Both are compared after `foldForSearch`. */
export interface TextQuery {
  readonly field: TextField;
  readonly text: string;
}

/** UIDs ascend. A message below `uidNext` that is in neither list does not contain the text. */
export interface TextMatches {
  /** The messages that contain the text. */
  readonly found: Uint32Array;
  /** The messages that the index cannot decide. The caller must read them. */
  readonly open: Uint32Array;
}

export interface FolderMatches {
  /** Messages from this UID on arrived too late for the index. The caller must read them. */
  readonly uidNext: number;
  /** Everything up to this LSN is in the index. */
  readonly indexedLsn: number;
  readonly answers: readonly TextMatches[];
}

/** `Crawling` is the customary term for an index that is being built or is catching up. */
export type ContentIndexState = 'Healthy' | 'Crawling' | 'Failed' | 'Disabled';

export interface ContentIndexStatus {
  readonly state: ContentIndexState;
  /** Message bodies that are committed and not in the index yet. */
  readonly backlog: number;
  /** Bodies whose attachments wait to be read. Absent if there are none. */
  readonly attachmentBacklog?: number;
  /** The time to index the backlog at the recent rate. Null while the rate is unknown. */
  readonly secondsLeft: number | null;
  readonly indexedLsn: number;
  /** The database's LSN when the backlog was counted. */
  readonly databaseLsn: number;
  /**
   * The LSN of the latest erasure whose data is gone from the index files. Absent if there is none, or it is unknown.
   */
  readonly erasedLsn?: number;
  readonly failure: string | null;
}

export interface ContentIndex {
  /**
   * Call it when the database of the log with this `signature` is open. It returns at once, and works in the
   * background.
   */
  open(signature: Uint8Array): void;
  /** Call it after the database has committed, because there may be new messages to index. */
  committed(): void;
  /** Resolves to undefined if the index is unavailable. Never rejects, and always resolves within a time limit. */
  search(scope: SearchScope, requests: readonly TextQuery[]): Promise<FolderMatches | undefined>;
  /** Throws the index away and rebuilds it, in the background. */
  rebuild(): void;
  status(): ContentIndexStatus;
  /** Closes the connection to the database and the index file. */
  close(): Promise<void>;
}
