/**
 * Read marks for each user of a mailbox. They are part of a message's stored flags, so they share its MODSEQ, and
 * follow it through every copy, move and backup.
 *
 * The mailbox lists the GUIDs of its readers, and a reader's place in that list is her bit in a set. The stored \Seen
 * means that somebody has read the message. Unless that is true of everybody, a hidden keyword holds the set, after a
 * tag that names the list. Under any other list the keyword means nothing, and \Seen counts for all.
 */
import { FLAG_SEEN } from './flags.ts';

export interface Flags {
  readonly flags: number;
  readonly keywords: readonly string[];
}

/** A user in a mailbox that has a list of readers. */
export interface Reader {
  readonly tag: string;
  /** Undefined until she first sets a mark. */
  readonly place: number | undefined;
  /** False while the marks are being merged: her changes then apply to everybody. */
  readonly isPrivate: boolean;
}

/** A negative set has all bits but a few, and so includes the users who have no place yet. */
export type ReaderSet = bigint;
export const NOBODY: ReaderSet = 0n;
export const EVERYBODY: ReaderSet = -1n;

export const TAG_BYTES = 4;
/** DEL begins the hidden keyword. No client can send it, and it sorts after all that they can. */
export const MARKS_CHARACTER = 0x7f;
const PREFIX = String.fromCharCode(MARKS_CHARACTER);
const SET_START = PREFIX.length + 2 * TAG_BYTES;

export function isMarks(keyword: string): boolean {
  return keyword.charCodeAt(0) === MARKS_CHARACTER;
}

export function marksOf({ keywords }: Flags): string | undefined {
  return keywords.length === 0 ? undefined : keywords.findLast(isMarks);
}

export function readersOf(stored: Flags, tag: string): ReaderSet {
  if ((stored.flags & FLAG_SEEN) === 0) return NOBODY;
  const marks = marksOf(stored);
  if (marks === undefined || !marks.startsWith(tag, PREFIX.length)) return EVERYBODY;
  return marks[SET_START] === '-' ? -BigInt(`0x${marks.slice(SET_START + 1)}`) : BigInt(`0x${marks.slice(SET_START)}`);
}

export function includes(readers: ReaderSet, place: number | undefined): boolean {
  return place === undefined ? readers < NOBODY : ((readers >> BigInt(place)) & 1n) === 1n;
}

/** The flags that a user sees. Without a reader, a message is read if somebody has read it. */
export function seenBy<T extends Flags>(stored: T, reader?: Reader): T {
  if (marksOf(stored) === undefined) return stored;
  const isUnread = reader !== undefined && !includes(readersOf(stored, reader.tag), reader.place);
  const flags = isUnread ? stored.flags & ~FLAG_SEEN : stored.flags;
  return { ...stored, flags, keywords: stored.keywords.filter((keyword) => !isMarks(keyword)) };
}

/** The flags to store, so that the user sees `wanted` and the other users keep their marks. */
export function storedFor(
  wanted: Flags,
  reader: Reader | undefined,
  before: Flags = { flags: 0, keywords: [] },
): Flags {
  const isChanged = ((seenBy(before, reader).flags ^ wanted.flags) & FLAG_SEEN) !== 0;
  if (isChanged && reader?.isPrivate !== true) return wanted;
  if (!isChanged || reader?.place === undefined)
    return withMarks(wanted, (before.flags & FLAG_SEEN) !== 0, marksOf(before));
  const readers = readersOf(before, reader.tag) ^ (1n << BigInt(reader.place));
  const isCommon = readers === NOBODY || readers === EVERYBODY;
  return withMarks(wanted, readers !== NOBODY, isCommon ? undefined : PREFIX + reader.tag + readers.toString(16));
}

function withMarks({ flags, keywords }: Flags, isSeen: boolean, marks: string | undefined): Flags {
  return {
    flags: isSeen ? flags | FLAG_SEEN : flags & ~FLAG_SEEN,
    keywords: marks === undefined ? keywords : [...keywords, marks],
  };
}

/** The users who see a difference between two stored states of a message. It may name too many, but never too few. */
export function affectedBy(before: Flags, after: Flags): ReaderSet {
  const tag = marksOf(after)?.slice(PREFIX.length, SET_START);
  const rest = (stored: Flags): string => `${stored.flags | FLAG_SEEN} ${seenBy(stored).keywords.join(' ')}`;
  return tag === undefined || rest(before) !== rest(after) ? EVERYBODY : readersOf(before, tag) ^ readersOf(after, tag);
}

/** Counts for all users at once in how many sets each is, so that one pass over a folder serves them all. */
export class ReaderTally {
  #common = 0;
  /** By place: the difference from `#common`. */
  readonly #differences: number[] = [];

  add(readers: ReaderSet): void {
    const isMost = readers < NOBODY;
    if (isMost) this.#common++;
    const bits = (isMost ? ~readers : readers).toString(2);
    while (this.#differences.length < bits.length) this.#differences.push(0);
    for (let at = bits.indexOf('1'); at >= 0; at = bits.indexOf('1', at + 1)) {
      const place = bits.length - 1 - at;
      this.#differences[place] = (this.#differences[place] ?? 0) + (isMost ? -1 : 1);
    }
  }

  of(place: number | undefined): number {
    return this.#common + (place === undefined ? 0 : (this.#differences[place] ?? 0));
  }
}
