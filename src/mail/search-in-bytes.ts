/** The part of a search that needs a message's bytes, as plain data in and out: any thread can do it. */
import { type DecodedField, decodedHeader, decodedText } from './decoded-text.ts';
import { findHeaderEnd } from './header.ts';
import { type ContentKey, contentHolds, type MessageContent } from './search.ts';
import { foldForSearch } from './search-fold.ts';

export interface ContentQuestion {
  readonly keys: readonly ContentKey[];
  readonly internalDateMs: number;
}

/** For each key whether the message matches it. */
export function searchInBytes(bytes: Buffer, { keys, internalDateMs }: ContentQuestion): boolean[] {
  let header: readonly DecodedField[] | undefined;
  let text: string | undefined;
  const content: MessageContent = {
    internalDateMs,
    header: () => {
      header ??= decodedHeader(bytes.subarray(0, findHeaderEnd(bytes)), () => bytes);
      return header;
    },
    foldedText: () => {
      text ??= foldForSearch(decodedText(bytes));
      return text;
    },
  };
  return keys.map((key) => contentHolds(key, content));
}
