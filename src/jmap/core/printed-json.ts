/**
 * JSON that is assembled from printed pieces. A response can take 32 MiB, and printing it as a whole would block the
 * copy. So each record is printed once, when it is read, and the rest only copies bytes.
 */
import type { JsonObject } from './json.ts';

export type Printed = readonly Buffer[];

const [OPEN, COMMA, CLOSE, END] = [Buffer.from('['), Buffer.from(','), Buffer.from(']'), Buffer.from('}')];
const printedLists = new WeakMap<object, Printed>();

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
  printedLists.set(list, printArray(records));
  return list;
}

export function printResult(result: JsonObject): Printed {
  const list = Array.isArray(result['list']) ? printedLists.get(result['list']) : undefined;
  return list === undefined ? printValue(result) : printWith(result, 'list', list);
}

export function printedBytes(printed: Printed): number {
  return printed.reduce((sum, { length }) => sum + length, 0);
}
