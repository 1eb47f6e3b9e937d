/**
 * A Bloom filter of one document's texts: a bit for every run of four characters. It says of a search text that the
 * document cannot contain it, or that it may. To ask it takes the document's own row and nothing else, where FTS5 and
 * its vocabulary take longer with every message that anybody has.
 *
 * With three characters most runs would be in most long messages. Scripts without spaces say as much in two.
 */
import { FILTER_CHARACTERS_A_BYTE } from '../limits.ts';

const RUN_UNITS = 4;
/** Of UTF-16: Chinese, Japanese and Korean stand behind it. */
const FIRST_DENSE_UNIT = 0x2e80;
/** So that hardly any short message is read in vain. */
const LEAST_BYTES = 32;

export interface FilteredText {
  /** Tells the fields of a message apart. */
  readonly field: number;
  /** Of foldForSearch. */
  readonly folded: string;
}

export function filterOf(texts: readonly FilteredText[]): Uint8Array {
  const characters = texts.reduce((sum, { folded }) => sum + folded.length, 0);
  const filter = new Uint8Array(LEAST_BYTES + Math.ceil(characters / FILTER_CHARACTERS_A_BYTE));
  const bits = filter.length * 8;
  const set = (hash: number): void => {
    const bit = hash % bits;
    filter[bit >>> 3] = (filter[bit >>> 3] ?? 0) | (1 << (bit & 7));
  };
  for (const text of texts) eachRun(text, set);
  return filter;
}

/** What `mayContain` is asked with. None of a text that is too short: every document may contain that. */
export function runsOf(text: FilteredText): readonly number[] {
  const hashes: number[] = [];
  eachRun(text, (hash) => void hashes.push(hash));
  return hashes;
}

export function mayContain(filter: Uint8Array, runs: readonly number[]): boolean {
  const bits = filter.length * 8;
  return runs.every((hash) => {
    const bit = hash % bits;
    return ((filter[bit >>> 3] ?? 0) & (1 << (bit & 7))) !== 0;
  });
}

/** A run's hash depends on nothing around it, so a part of a text has no run that the whole lacks. */
function eachRun({ field, folded }: FilteredText, take: (hash: number) => void): void {
  // The last two units, and the two before them.
  let near = 0;
  let far = 0;
  for (let at = 0; at < folded.length; at++) {
    const unit = folded.charCodeAt(at);
    far = (far << 16) | (near >>> 16);
    near = (near << 16) | unit;
    if (at >= RUN_UNITS - 1) take(hashOf(field, far, near));
    if (unit >= FIRST_DENSE_UNIT && near >>> 16 >= FIRST_DENSE_UNIT) take(hashOf(field, 0, near));
  }
}

/** 30 bits, which V8 keeps without an object. */
function hashOf(field: number, far: number, near: number): number {
  const first = Math.imul(far + field, 0x9e_37_79_b1);
  const second = Math.imul(first ^ (first >>> 15) ^ near, 0x85_eb_ca_6b);
  return Math.imul(second ^ (second >>> 13), 0xc2_b2_ae_35) >>> 2;
}
