/**
 * JSON that is assembled from printed pieces. A response can take 32 MiB, and printing it as a whole would block the
 * copy. So each record is printed once, when it is read, and the rest only copies bytes.
 */
import type { Steps } from '../../base/async/turns.ts';
import { cutText } from '../../mail/message/encoding/raw-text.ts';
import { isObject, type JsonObject } from './json.ts';

export type Printed = readonly Buffer[];

const [OPEN, COMMA, CLOSE, END] = [Buffer.from('['), Buffer.from(','), Buffer.from(']'), Buffer.from('}')];
const STEP_CHARACTERS = 65_536;
const printedMembers = new WeakMap<object, Printed>();

export function printValue(value: unknown): Printed {
  return [Buffer.from(JSON.stringify(value))];
}

export function printArray(items: readonly Printed[]): Printed {
  return [OPEN, ...items.flatMap((item, index) => (index === 0 ? item : [COMMA, ...item])), CLOSE];
}

/** `object` with one member added or replaced. */
export function printWith(object: object, name: string, member: Printed): Printed {
  const start = JSON.stringify({ ...object, [name]: undefined }).slice(0, -1);
  return [Buffer.from(`${start}${start === '{' ? '' : ','}${JSON.stringify(name)}:`), ...member, END];
}

/** Lets `printResult` reuse the printed records, which must not change afterwards. */
export function withPrinted(list: readonly JsonObject[], records: readonly Printed[]): readonly JsonObject[] {
  printedMembers.set(list, printArray(records));
  return list;
}

/** Prints an object that may hold long texts in steps, and lets `printResult` reuse the output. */
export function* printAhead(member: JsonObject): Steps<void> {
  const pieces: Buffer[] = [];
  let pending = '';
  for (const fragment of fragmentsOf(member)) {
    pending += fragment;
    if (pending.length < STEP_CHARACTERS) continue;
    pieces.push(Buffer.from(pending));
    pending = '';
    yield;
  }
  printedMembers.set(member, [...pieces, Buffer.from(pending)]);
}

function* fragmentsOf(value: unknown): Generator<string> {
  if (typeof value === 'string') {
    yield '"';
    for (let rest = value; rest !== '';) {
      const piece = cutText(rest, STEP_CHARACTERS);
      rest = rest.slice(piece.length);
      yield JSON.stringify(piece).slice(1, -1);
    }
    yield '"';
  } else if (isObject(value)) {
    yield '{';
    for (const [index, name] of Object.keys(value).entries()) {
      yield `${index === 0 ? '' : ','}${JSON.stringify(name)}:`;
      yield* fragmentsOf(value[name]);
    }
    yield '}';
  } else yield JSON.stringify(value ?? null);
}

/** Prints a response's arguments or a record, of which one member may be printed already. */
export function printResult(result: JsonObject): Printed {
  for (const name in result) {
    const member = printedMembers.get(result[name] as object);
    if (member !== undefined) return printWith(result, name, member);
  }
  return printValue(result);
}

export function printedBytes(printed: Printed): number {
  return printed.reduce((sum, { length }) => sum + length, 0);
}
