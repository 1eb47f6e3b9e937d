/**
 * Chooses between two ways to search a folder, with the same result. A search by words (vocabulary and FTS5) slows down
 * as the storage group grows. A scan of the folder's texts (document-texts.ts) depends only on the folder. Taking the
 * cheaper one bounds the effect of other users' mail. The costs are estimates in microseconds; only ratios matter.
 */
import { MAX_SCANNED_MESSAGES } from '../limits.ts';
import type { TextField } from './content-index.ts';
import { searchedFields } from './document-texts.ts';

const COST_US = {
  /** Comparing one word of the vocabulary with the search text. */
  word: 0.06,
  /**
   * Any user's document between the folder's oldest and its newest. A match costs three times as much, and most are
   * none.
   */
  document: 0.3,
  /** One field of one message of the folder; and the same for body and header, which may be deflated. */
  shortText: 4,
  longText: 12,
  /** As little as the question's way to the index's thread and back. */
  negligible: 500,
};

export interface SearchSizes {
  readonly field: TextField;
  /** In the vocabularies that would be walked. */
  readonly words: number;
  readonly documents: number;
  /** The messages in the folder. */
  readonly messages: number;
}

export function isScanCheaper({ field, words, documents, messages }: SearchSizes): boolean {
  const costs = searchedFields(field).map((each) =>
    each === 'body' || each === 'header' ? COST_US.longText : COST_US.shortText,
  );
  const scanUs = COST_US.negligible + messages * costs.reduce((sum, cost) => sum + cost, 0);
  return messages <= MAX_SCANNED_MESSAGES && scanUs < words * COST_US.word + documents * COST_US.document;
}
