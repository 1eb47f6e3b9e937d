/**
 * Parses long JSON in steps. JSON.parse takes up to 20 ms for a megabyte, and cannot pause. So a long array or object
 * is cut at commas, and JSON.parse checks and reads each run of members.
 */
import type { Steps } from '../async/turns.ts';
import { KIB } from '../units.ts';

/** A text is cut only if it is longer than `whole`, and then into runs of about `run` characters. */
const CHARACTERS = { whole: 1_024 * KIB, run: 64 * KIB };

/** Gives the same result as JSON.parse, and throws a SyntaxError for the same texts. */
export function* parseJsonInSteps(text: string, characters = CHARACTERS): Steps<unknown> {
  if (text.length <= characters.whole) return JSON.parse(text);
  // The text is read as the only member of an array.
  const root = new Container(text, -1);
  const parents: Container[] = [];
  let current = root;
  for (let index = 0; index < text.length; index++) {
    const character = text[index];
    if (character === '"') index = endOfString(text, index);
    else if (character === '[' || character === '{') {
      parents.push(current);
      current = new Container(text, index);
    } else if (character === ',') {
      if (current.comma(index, characters.run)) yield;
    } else if (character === ']' || character === '}') {
      const closed = current;
      current = parents.pop() ?? invalid();
      if (!closed.isCut) continue;
      current.adopt(closed, index);
      yield;
    }
  }
  const values = current === root ? (root.finish(text.length, ']') as unknown[]) : [];
  return values.length === 1 ? values[0] : invalid();
}

/** The position of the closing quote: the first one that follows an even number of backslashes. */
export function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let first = end;
    while (text[first - 1] === '\\') first--;
    if ((end - first) % 2 === 0) return end;
  }
  return text.length;
}

/** An open array or object. One that is never cut stays in its parent's run. */
class Container {
  readonly #text: string;
  readonly #opening: number;
  readonly #isObject: boolean;
  /** The values of an array, or the entries of an object, that have been parsed. */
  readonly #members: unknown[] = [];
  #runStart: number;
  #memberStart: number;
  /** A member that was cut, and the text of the run up to its value. It ends the run. */
  #child: { readonly value: unknown; readonly before: string; readonly key: string } | undefined;

  constructor(text: string, opening: number) {
    this.#text = text;
    this.#opening = opening;
    this.#isObject = text[opening] === '{';
    this.#runStart = opening + 1;
    this.#memberStart = opening + 1;
  }

  get isCut(): boolean {
    return this.#runStart > this.#opening + 1;
  }

  /** Returns whether it has parsed a run. */
  comma(index: number, runCharacters: number): boolean {
    this.#memberStart = index + 1;
    if (this.#child === undefined && index - this.#runStart < runCharacters) return false;
    this.#parseRun(index, this.#isObject ? '}' : ']');
    return true;
  }

  adopt(child: Container, closing: number): void {
    if (this.#child !== undefined) invalid();
    const upToChild = (start: number): string => this.#text.slice(start, child.#opening);
    const value = child.finish(closing, this.#text.charAt(closing));
    const [key = ''] = this.#isObject ? Object.keys(JSON.parse(`{${upToChild(this.#memberStart)}[]}`)) : [];
    this.#child = { value, before: upToChild(this.#runStart), key };
    this.#runStart = closing + 1;
  }

  finish(end: number, bracket: string): unknown {
    this.#parseRun(end, bracket);
    return this.#isObject ? Object.fromEntries(this.#members as [string, unknown][]) : this.#members;
  }

  /** An empty array stands in for the child, so that the text around it is checked too. */
  #parseRun(end: number, bracket: string): void {
    const [child, members] = [this.#child, this.#members];
    const run = (child ? `${child.before}[]` : '') + this.#text.slice(this.#runStart, end);
    const parsed = this.#isObject ? Object.entries(JSON.parse(`{${run}${bracket}`)) : JSON.parse(`[${run}${bracket}`);
    if (parsed.length === 0) invalid();
    for (const member of parsed) members.push(member);
    if (child && this.#isObject) members.push([child.key, child.value]);
    else if (child) members[members.length - 1] = child.value;
    this.#child = undefined;
    this.#runStart = end + 1;
  }
}

function invalid(): never {
  throw new SyntaxError('The text is not JSON');
}
