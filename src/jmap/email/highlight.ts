/** Marks search terms in a text, as HTML (RFC 8621 5). A term matches wherever the search would find it. */
import type { Steps } from '../../base/async/turns.ts';
import { foldForSearch } from '../../mail/search/search-fold.ts';
import { MAX_SNIPPET_BYTES } from './limits.ts';

/** The text that is folded in one step. Windows overlap, so that a phrase at the edge of one is within the next. */
const WINDOW_CHARACTERS = 1_024;
const OVERLAP_CHARACTERS = 256;
const CONTEXT_CHARACTERS = 32;
const MAX_MARKS = 16;
const [OPEN, CLOSE] = ['<mark>', '</mark>'];
const ENTITIES = new Map(Object.entries({ '&': '&amp;', '<': '&lt;', '>': '&gt;' }));

type Range = readonly [start: number, end: number];

/** Returns the whole text with its marks, or null if no term occurs. `terms` are folded and not empty. */
export function highlight(text: string, terms: readonly string[]): string | null {
  const ranges = findTerms(text.slice(0, WINDOW_CHARACTERS), terms, MAX_MARKS);
  return ranges.length === 0 ? null : toHtml(text, ranges, Infinity);
}

/** Like `highlight`, but returns only a one-line excerpt around the first match. */
export function* highlightExcerpt(text: string, terms: readonly string[]): Steps<string | null> {
  const line = text.replace(/\s{2,}|[^\S ]/g, ' ').trim();
  for (let offset = 0; offset < line.length; offset += WINDOW_CHARACTERS - OVERLAP_CHARACTERS) {
    yield;
    const [match] = findTerms(line.slice(offset, offset + WINDOW_CHARACTERS), terms, 1);
    if (match === undefined) continue;
    const start = offset + match[0];
    const before = line.slice(Math.max(0, start - CONTEXT_CHARACTERS), start);
    const context = before.length === start ? before : before.replace(/^(?:\S* |[\udc00-\udfff])/, '');
    const excerpt = context + line.slice(start, offset + match[1] + MAX_SNIPPET_BYTES);
    return toHtml(excerpt, findTerms(excerpt, terms, MAX_MARKS), MAX_SNIPPET_BYTES);
  }
  return null;
}

/** In order, with overlapping matches joined. */
function findTerms(text: string, terms: readonly string[], limit: number): Range[] {
  const folded = foldForSearch(text);
  const marked = new Uint8Array(folded.length + 1);
  for (const term of terms)
    for (let at = folded.indexOf(term); at !== -1; at = folded.indexOf(term, at + term.length))
      marked.fill(1, at, at + term.length);
  const ranges: Range[] = [];
  for (let start = marked.indexOf(1); start !== -1 && ranges.length < limit;) {
    const end = marked.indexOf(0, start);
    // The match may end within a ligature, or before accents and blanks that folding drops.
    const through = text.slice(0, Math.max(unfoldedOffset(text, end - 1) + 1, unfoldedOffset(text, end)));
    ranges.push([unfoldedOffset(text, start), through.trimEnd().length]);
    start = marked.indexOf(1, end);
  }
  return ranges;
}

/** Folding changes lengths, so this searches the longest prefix that folds to at most `foldedOffset` characters. */
function unfoldedOffset(text: string, foldedOffset: number): number {
  let [low, high] = [0, text.length];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (foldForSearch(text.slice(0, middle)).length <= foldedOffset) low = middle;
    else high = middle - 1;
  }
  return low;
}

function toHtml(text: string, ranges: readonly Range[], maxBytes: number): string {
  let [html, sizeBytes, offset, isOpen] = ['', CLOSE.length, 0, false];
  for (const character of text) {
    const isMarked = ranges.some(([start, end]) => start <= offset && offset < end);
    const tag = isMarked ? OPEN : CLOSE;
    const added = (isMarked === isOpen ? '' : tag) + (ENTITIES.get(character) ?? character);
    sizeBytes += Buffer.byteLength(added);
    if (sizeBytes > maxBytes) break;
    html += added;
    offset += character.length;
    isOpen = isMarked;
  }
  return isOpen ? html + CLOSE : html;
}
