/**
 * Which words of a text the content index may not have yet. Nearly all are old, so they are compared where they stand:
 * to cut each one out and look it up in a set was a third of the index's work.
 *
 * Each hash has one place. A word that has lost its place is told as new once more, which does no harm.
 */
import { isWordUnit } from '../../mail/search/search-words.ts';
import { WORDS_KEPT_IN_MEMORY } from '../limits.ts';

export class KnownWords {
  readonly #words = Array.from({ length: WORDS_KEPT_IN_MEMORY }, () => '');

  /** `text`: as wordsOf gives it. They are known from now on. */
  newsIn(text: string): string[] {
    const news: string[] = [];
    let start = 0;
    let hash = 0;
    for (let at = 0; at <= text.length; at++) {
      const unit = at < text.length ? text.charCodeAt(at) : 0;
      if (isWordUnit(unit)) {
        hash = Math.imul(hash ^ unit, 0x01_00_01_93);
        continue;
      }
      const place = (hash >>> 8) % WORDS_KEPT_IN_MEMORY;
      if (at > start && !standsAt(this.#words[place] ?? '', text, start, at))
        news.push(this.#keep(place, text.slice(start, at)));
      start = at + 1;
      hash = 0;
    }
    return news;
  }

  /** V8 keeps all of a text for a slice of it: what is kept is a copy. */
  #keep(place: number, word: string): string {
    this.#words[place] = Buffer.from(word, 'utf16le').toString('utf16le');
    return word;
  }

  forget(): void {
    this.#words.fill('');
  }
}

function standsAt(word: string, text: string, start: number, end: number): boolean {
  if (word.length !== end - start) return false;
  for (let at = start; at < end; at++) if (word.charCodeAt(at - start) !== text.charCodeAt(at)) return false;
  return true;
}
