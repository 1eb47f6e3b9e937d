/** Compares two plain forms of a body by their words. */

/** What Outlook writes in place of pictures and files, and the targets of links. */
const PLACEHOLDERS = /\[cid:[^[\]]*\]|<<[^<>]*>>|<[a-z]+:[^<>\s]*>/gi;
const WORD = /[\p{L}\p{N}]+/gu;

export function wordsOf(text: string): IteratorObject<string> {
  return text
    .replace(PLACEHOLDERS, ' ')
    .toLowerCase()
    .matchAll(WORD)
    .map(([word]) => word);
}

/** Whether `text` has every word of `other`. The two conversions differ in spacing and punctuation. */
export function hasAllWords(text: string, other: string): boolean {
  const known = new Set(wordsOf(text));
  return wordsOf(other).every((word) => known.has(word));
}
