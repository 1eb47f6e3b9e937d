/** Splits the text of a JMAP filter into words and quoted phrases, all of which must occur (RFC 8621 4.4.1). */

/** A quote opens a phrase only at the start of a word, so that apostrophes are ordinary characters. */
const TERM = /"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|\S+/gs;

export function searchTerms(text: string): string[] {
  const terms = text
    .matchAll(TERM)
    .map(([word, double, single]) => (double ?? single)?.replace(/\\(["'\\])/g, '$1') ?? withoutStars(word));
  return [...new Set(terms)].filter((term) => term.trim() !== '');
}

/** A word matches within longer ones anyway, so a wildcard at either end adds nothing. */
function withoutStars(word: string): string {
  return word.replace(/^\*+|(?<!\*)\*+$/g, '');
}
