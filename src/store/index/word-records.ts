/**
 * Encodes which words a text has, and tests such a record for a search text. The text cannot be made from it: it has
 * each word once, without order or punctuation. A record consists of
 *
 *   1 if it has all words of the text, else 0
 *   the length and the bytes of the words' ids in the vocabulary, ascending, each as a varint of its difference
 *   the length and the bytes of its own words, with a space before and behind each
 *   the filter of adjacent words (word-pairs.ts)
 *
 * Own words are long, or look like identifiers. Few of them occur twice, so they would only bloat the vocabulary, and
 * stay in it after their message has gone. A word's key is its id, or for an own word a negative hash.
 */
import { ByteWriter } from '../../base/bytes.ts';
import { isWordUnit, type SearchPieces, type Words } from '../../mail/search/search-words.ts';
import { MAX_TESTED_PAIRS, VOCABULARY_WORD_BYTES } from '../limits.ts';
import { VERDICT } from './index-file.ts';
import { byteString, type RecordCursor } from './record-table.ts';
import { BLOCK_BITS, BLOCK_WORDS, type Vocabulary } from './vocabulary.ts';
import { mayHavePair, pairFilter, pairHash } from './word-pairs.ts';

const [LETTER, DIGIT] = [1, 2];
/** 0 for what is no part of a word. */
const BYTE_KINDS = Uint8Array.from({ length: 256 }, (_, byte) => {
  if (!isWordUnit(byte)) return 0;
  return byte <= 0x39 ? DIGIT : LETTER;
});
const OWN_KEY = 1 << 31;
/**
 * Each pattern has one bit in a byte. The further words of a longer phrase are checked when the candidates are read.
 */
const MAX_PATTERNS = 8;
const UNREAD_BLOCK = 0;
const NO_FIT = -1;

export function wordRecord({ text, isWhole }: Words, vocabulary: Vocabulary): Buffer {
  const { keys, own } = keysOf(text, vocabulary);
  const pairs = keys.slice(1);
  for (let at = 0; at < pairs.length; at++) pairs[at] = pairHash(keys[at] ?? 0, pairs[at] ?? 0);
  const ids = new ByteWriter(keys.length + 16);
  let previous = 0;
  for (const key of distinct(keys)) {
    if (key < 0) continue;
    ids.varint(key - previous);
    previous = key;
  }
  const ownWords = Buffer.from(own.size === 0 ? '' : ` ${[...own].join(' ')} `, 'latin1');
  const record = new ByteWriter(3 * keys.length + ownWords.length + 16).varint(isWhole ? 1 : 0);
  return record
    .bytes(ids.finish())
    .bytes(ownWords)
    .raw(pairFilter(distinct(pairs)))
    .finish();
}

/** The keys are in reading order. */
function keysOf(text: string, vocabulary: Vocabulary): { keys: Int32Array; own: ReadonlySet<string> } {
  const bytes = Buffer.from(`${text} `);
  const keys = new Int32Array(bytes.length >>> 1);
  const own = new Set<string>();
  const word = { bytes, start: 0, end: 0, hash: 0 };
  let count = 0;
  for (let at = 0; at < bytes.length; at++) {
    const start = at;
    let hash = 0;
    let kinds = 0;
    for (let byte = bytes[at] ?? 0; BYTE_KINDS[byte] !== 0; byte = bytes[++at] ?? 0) {
      hash = hashed(hash, byte);
      kinds |= BYTE_KINDS[byte] ?? 0;
    }
    if (at === start) continue;
    word.start = start;
    word.end = at;
    word.hash = hash;
    const maxBytes = kinds === LETTER ? VOCABULARY_WORD_BYTES.letters : VOCABULARY_WORD_BYTES.withDigits;
    const id = at - start <= maxBytes ? vocabulary.idOf(word) : undefined;
    if (id === undefined) own.add(bytes.toString('latin1', start, at));
    keys[count++] = id ?? hash | OWN_KEY;
  }
  return { keys: keys.subarray(0, count), own };
}

function hashed(hash: number, byte: number): number {
  return Math.imul(hash ^ byte, 0x9e_37_79_b1);
}

/** Sorts `values` and removes duplicates, in place. */
function distinct(values: Int32Array): Int32Array {
  let count = 0;
  for (const value of values.sort()) if (count === 0 || value !== values[count - 1]) values[count++] = value;
  return values.subarray(0, count);
}

/** One search text, which has at least one word. It remembers which words of the vocabulary fit it. */
export class WordQuery {
  readonly #vocabulary: Vocabulary;
  /** The vocabulary's size when the query was created. The query does not know words that were added later. */
  readonly #vocabularySize: number;
  readonly #isOneWord: boolean;
  /** The text's words, with a space where a word of the message must begin or end. */
  readonly #patterns: readonly string[];
  readonly #bytePatterns: readonly string[];
  /** For each block: UNREAD_BLOCK, NO_FIT, or where its words are in `#fits`. */
  readonly #blocks: Int32Array;
  /** For each word, a bit for each pattern that it fits. */
  #fits = new Uint8Array(8 * BLOCK_WORDS);
  #fitsEnd = BLOCK_WORDS;
  /** The keys and bits of the fitting words of the record at hand, up to `#count`. */
  readonly #keys: number[] = [];
  readonly #bits: number[] = [];
  #count = 0;

  constructor({ words, isOneWord, startsWord, endsWord }: SearchPieces, vocabulary: Vocabulary) {
    this.#vocabulary = vocabulary;
    this.#vocabularySize = vocabulary.size;
    this.#isOneWord = isOneWord;
    this.#patterns = words
      .slice(0, MAX_PATTERNS)
      .map((word, at) => `${at > 0 || startsWord ? ' ' : ''}${word}${at < words.length - 1 || endsWord ? ' ' : ''}`);
    this.#bytePatterns = this.#patterns.map(byteString);
    this.#blocks = new Int32Array(Math.ceil(vocabulary.size / BLOCK_WORDS));
  }

  verdict(record: RecordCursor): number {
    const isWhole = record.varint() === 1;
    const idsEnd = record.varint() + record.at;
    this.#count = 0;
    if (!this.#collectIds(record, idsEnd)) return VERDICT.open;
    record.at = idsEnd;
    const own = record.text(record.varint());
    if (this.#isOneWord && (this.#count > 0 || own.includes(this.#bytePatterns[0] ?? ''))) return VERDICT.found;
    if (!isWhole) return VERDICT.open;
    if (this.#isOneWord) return VERDICT.absent;
    if (own !== '') this.#collectOwn(own);
    return this.#count > 0 && this.#mayBePhrase(record) ? VERDICT.open : VERDICT.absent;
  }

  /**
   * Collects the record's matching words. Returns false if it has words that were added after this query was created.
   */
  #collectIds({ bytes, at: start }: RecordCursor, end: number): boolean {
    const blocks = this.#blocks;
    const blockBits = BLOCK_BITS;
    let id = 0;
    // A search spends its time here, so the varints are decoded in place.
    for (let at = start; at < end;) {
      let byte = bytes[at++] as number;
      id += byte & 0x7f;
      for (let shift = 7; byte >= 0x80; shift += 7) {
        byte = bytes[at++] as number;
        id += (byte & 0x7f) << shift;
      }
      if (blocks[id >>> blockBits] !== NO_FIT && this.#collectId(id) && this.#isOneWord) return true;
    }
    return start === end || id < this.#vocabularySize;
  }

  /** Collects the word if it fits a pattern, and returns whether it does. */
  #collectId(id: number): boolean {
    let block = this.#blocks[id >>> BLOCK_BITS] ?? NO_FIT;
    if (block === UNREAD_BLOCK) block = this.#readBlock(id >>> BLOCK_BITS);
    const bits = block === NO_FIT ? 0 : (this.#fits[block + (id & (BLOCK_WORDS - 1))] ?? 0);
    if (bits !== 0) this.#collect(id, bits);
    return bits !== 0;
  }

  #collectOwn(own: string): void {
    this.#bytePatterns.forEach((pattern, number) => {
      for (let at = own.indexOf(pattern); at !== -1;) {
        let hash = 0;
        let end = own.lastIndexOf(' ', at) + 1;
        for (; own[end] !== ' '; end++) hash = hashed(hash, own.charCodeAt(end));
        this.#collect(hash | OWN_KEY, 1 << number);
        at = own.indexOf(pattern, end);
      }
    });
  }

  #collect(key: number, bits: number): void {
    this.#keys[this.#count] = key;
    this.#bits[this.#count] = bits;
    this.#count += 1;
  }

  /** Whether each pattern has a word that may follow one of the previous pattern. `record` is at its filter. */
  #mayBePhrase({ bytes, at, end }: RecordCursor): boolean {
    let all = 0;
    for (let index = 0; index < this.#count; index++) all |= this.#bits[index] ?? 0;
    if (all !== (1 << this.#patterns.length) - 1) return false;
    let previous = this.#fitting(0);
    for (let number = 1; number < this.#patterns.length && previous.length > 0; number++) {
      const [before, keys] = [previous, this.#fitting(number)];
      const follows = (key: number) => before.some((first) => mayHavePair(bytes, at, end, pairHash(first, key)));
      previous = before.length * keys.length > MAX_TESTED_PAIRS ? keys : keys.filter(follows);
    }
    return previous.length > 0;
  }

  #fitting(pattern: number): number[] {
    const keys: number[] = [];
    for (let index = 0; index < this.#count; index++)
      if (((this.#bits[index] ?? 0) >>> pattern) & 1) keys.push(this.#keys[index] ?? 0);
    return keys;
  }

  #readBlock(number: number): number {
    const text = this.#vocabulary.block(number);
    const start = this.#patterns.some((pattern) => text.includes(pattern)) ? this.#noteFits(text) : NO_FIT;
    this.#blocks[number] = start;
    return start;
  }

  #noteFits(block: string): number {
    const start = this.#fitsEnd;
    this.#fitsEnd += BLOCK_WORDS;
    if (this.#fitsEnd > this.#fits.length) this.#fits = new Uint8Array(this.#fits.buffer.transfer(2 * start));
    this.#patterns.forEach((pattern, number) => {
      let [place, end] = [start - 1, 0];
      for (let at = block.indexOf(pattern); at !== -1; at = block.indexOf(pattern, end)) {
        for (; end <= at; place++) end = block.indexOf(' ', end + 1);
        this.#fits[place] = (this.#fits[place] ?? 0) | (1 << number);
      }
    });
    return start;
  }
}
