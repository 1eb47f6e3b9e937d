/**
 * The index can search a folder in two ways, with the same result. By words: the vocabulary is walked, and FTS5 names
 * the matches among everybody's mail. That takes longer the more the storage group holds. By a scan of the folder's
 * own texts (document-texts.ts): that depends on the folder alone. The first way is taken only when it is the cheaper
 * one, so other people's mail can make no search take much longer than the second.
 *
 * The costs are estimates in microseconds. Only their proportions matter.
 */
import { MAX_SCANNED_MESSAGES } from '../limits.ts';
import type { TextField } from './content-index.ts';
import { searchedFields } from './document-texts.ts';

const COST_US = {
  /** Of the vocabulary, that is compared with the search text. */
  word: 0.06,
  /** Anybody's, between the folder's oldest and its newest. A match costs three times as much, and most are none. */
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
  /** Of the folder. */
  readonly messages: number;
}

export function isScanCheaper({ field, words, documents, messages }: SearchSizes): boolean {
  const costs = searchedFields(field).map((each) =>
    each === 'body' || each === 'header' ? COST_US.longText : COST_US.shortText,
  );
  const scanUs = COST_US.negligible + messages * costs.reduce((sum, cost) => sum + cost, 0);
  return messages <= MAX_SCANNED_MESSAGES && scanUs < words * COST_US.word + documents * COST_US.document;
}
