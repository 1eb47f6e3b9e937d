/**
 * A folder can be searched in two ways, with the same result. By words: the vocabulary is walked, and FTS5 names the
 * matches among everybody's mail. That reads no message, and takes longer the more the storage group holds. By filters
 * (text-filter.ts): each of the folder's messages is asked, and those that may match are read. That depends on the
 * folder alone. The first way is taken only when it is the cheaper one, so other people's mail can make no search take
 * much longer than the second.
 *
 * The costs are estimates in microseconds. Only their proportions matter.
 */
import type { TextField } from './content-index.ts';

const COST_US = {
  /** Of the vocabulary, that is compared with the search text. */
  word: 0.1,
  /** A document that FTS5 names, whoever's it is. */
  match: 1.5,
  filter: 5,
  /** Of a message that is read: its row, structure and header; and each byte where its text is wanted. */
  message: 100,
  byte: 0.005,
  /** As little as the question's way to the index's thread and back. */
  negligible: 500,
};

/** The filters of more messages are not asked within the time that the index has for an answer. */
const MAX_FILTERED_MESSAGES = 100_000;

export interface SearchedWords {
  /** In the vocabularies that are walked. */
  readonly words: number;
  /** Everybody's, from the folder's oldest to its newest. */
  readonly documents: number;
}

/** Before anything is known of the text: it may be in every document. */
export function areFiltersWorthAsking({ words, documents }: SearchedWords, messages: number): boolean {
  const byWordsUs = words * COST_US.word + documents * COST_US.match;
  return messages <= MAX_FILTERED_MESSAGES && byWordsUs > COST_US.negligible + messages * COST_US.filter;
}

/** `sizesBytes`: of those among the folder's `messages` that may match. Other people's are taken to match as often. */
export function isReadingCheaper(
  { words, documents }: SearchedWords,
  { field, messages, sizesBytes }: { field: TextField; messages: number; sizesBytes: readonly number[] },
): boolean {
  const bytes = field === 'body' || field === 'text' ? sizesBytes.reduce((sum, size) => sum + size, 0) : 0;
  const matches = (documents * sizesBytes.length) / Math.max(1, messages);
  return sizesBytes.length * COST_US.message + bytes * COST_US.byte <= words * COST_US.word + matches * COST_US.match;
}
