/**
 * Text for the benchmarks' mail. One repeated sentence would flatter every cache, compression and index. So the words
 * are drawn from 50,000 with the frequencies of a language: the n-th most frequent occurs 1/n as often as the first
 * (Zipf's law), and the frequent ones are short. The text is the same in every run. Each message is a slice of one long
 * text, so that generating it takes almost no CPU time.
 */
import { SeededRandom } from '../src/base/random.ts';

const WORDS = 50_000;
const TEXT_BYTES = 8 * 1024 * 1024;
const LINE_CHARACTERS = 68;
const LINE_FEED = 0x0a;
/** The size of the table that words are drawn from: large enough that the rarest word has an entry. */
const SHARES = 1_000_000;
const SYLLABLES = 'bdfghklmnprstvwz'
  .split('')
  .flatMap((consonant) => 'aeiou'.split('').map((vowel) => consonant + vowel));

/** The word that is the `rank`-th most frequent, from 1 on. No two are equal. */
export function wordOf(rank: number): string {
  let word = '';
  for (let rest = rank; rest > 0; rest = Math.floor((rest - 1) / SYLLABLES.length))
    word += SYLLABLES[(rest - 1) % SYLLABLES.length];
  return word + 'nrstl'.slice(0, rank % 3);
}

function wordsByShare(): readonly string[] {
  const ranks = Array.from({ length: WORDS }, (_, index) => index + 1);
  const sum = ranks.reduce((total, rank) => total + 1 / rank, 0);
  return ranks.flatMap((rank) => Array.from<string>({ length: Math.round(SHARES / sum / rank) }).fill(wordOf(rank)));
}

export class Prose {
  readonly #text: Buffer;

  constructor() {
    const random = new SeededRandom(1);
    const words = wordsByShare();
    const lines: string[] = [];
    for (let bytes = 0; bytes < TEXT_BYTES;) {
      let line = '';
      while (line.length < LINE_CHARACTERS) line += ` ${words[random.below(words.length)]}`;
      lines.push(`${line.slice(1)}\r\n`);
      bytes += line.length + 1;
    }
    this.#text = Buffer.from(lines.join(''), 'latin1');
  }

  /** Whole lines, about `sizeBytes` of them, at most half of the text. The same number gives the same ones. */
  lines(number: number, sizeBytes: number): Buffer {
    const places = TEXT_BYTES - sizeBytes - 4 * LINE_CHARACTERS;
    const start = this.#text.indexOf(LINE_FEED, (Math.imul(number, 0x9e37_79b1) >>> 0) % places) + 1;
    return this.#text.subarray(start, this.#text.indexOf(LINE_FEED, start + Math.max(0, sizeBytes - 1)) + 1);
  }
}
