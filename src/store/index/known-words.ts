/**
 * Finds the words of a text that the content index may not have yet. Nearly all are known, so they are compared in
 * place as bytes: extracting each one and querying the vocabulary costs more than FTS5 needs for the whole text.
 *
 * It is a hash table with linear probing. A full table is cleared, and words are then harmlessly reported as new again.
 */
import { isWordUnit } from '../../mail/search/search-words.ts';
import { KNOWN_WORDS } from '../limits.ts';

/** A power of two, and at most half of them are taken. */
const PLACES = 2 * KNOWN_WORDS.count;
const PLACE_SHIFT = Math.clz32(PLACES - 1);
/** Words that were made to have the same hash are told as new each time, and cost no more. */
const MAX_PROBES = 16;
const IS_WORD_BYTE = Uint8Array.from({ length: 256 }, (_, byte) => (isWordUnit(byte) ? 1 : 0));

export class KnownWords {
  /** Where a word begins in `#words`; 0 for none. */
  readonly #places = new Uint32Array(PLACES);
  /** UTF-8, with a NUL before and behind each. The frequent ones come first, and so lie close together. */
  readonly #words = new Uint8Array(KNOWN_WORDS.bytes);
  #end = 1;
  #count = 0;

  /** `text`: as wordsOf gives it. They are known from now on. */
  newsIn(text: string): string[] {
    const bytes = Buffer.from(`${text} `);
    const news: string[] = [];
    for (let at = 0; at < bytes.length; at++) {
      const start = at;
      let hash = 0;
      for (let byte = bytes[at] ?? 0; IS_WORD_BYTE[byte] === 1; byte = bytes[++at] ?? 0)
        hash = Math.imul(hash ^ byte, 0x9e_37_79_b1);
      if (at > start && this.#learn(bytes, start, at, hash)) news.push(bytes.toString('utf8', start, at));
    }
    return news;
  }

  forget(): void {
    this.#places.fill(0);
    this.#end = 1;
    this.#count = 0;
  }

  /** False: it was known. */
  #learn(bytes: Buffer, start: number, end: number, hash: number): boolean {
    for (let probe = 0; probe < MAX_PROBES; probe++) {
      const place = ((hash >>> PLACE_SHIFT) + probe) & (PLACES - 1);
      const known = this.#places[place] ?? 0;
      if (known === 0) {
        this.#keep(place, bytes.subarray(start, end));
        break;
      }
      if (this.#standsAt(known, bytes, start, end)) return false;
    }
    return true;
  }

  #standsAt(known: number, bytes: Buffer, start: number, end: number): boolean {
    const words = this.#words;
    for (let at = start; at < end; at++) if (words[known + at - start] !== bytes[at]) return false;
    return words[known + end - start] === 0;
  }

  #keep(place: number, word: Buffer): void {
    if (this.#count === KNOWN_WORDS.count || this.#end + word.length >= this.#words.length) return this.forget();
    this.#places[place] = this.#end;
    this.#words.set(word, this.#end);
    this.#words[this.#end + word.length] = 0;
    this.#end += word.length + 1;
    this.#count += 1;
  }
}
