/** JSON values whose keys come from clients, and the data types of RFC 8620 1.2 to 1.4. */
import * as v from 'valibot';

export type JsonObject = Readonly<Record<string, unknown>>;

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Ignores inherited members, such as `constructor`. */
export function ownValue<T>(object: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(object, key) ? object[key] : undefined;
}

/** JMAP writes an empty map as null. */
export function objectOrNull<T>(map: ReadonlyMap<string, T>): Record<string, T> | null {
  return map.size === 0 ? null : Object.fromEntries(map);
}

/** Splits a JSON pointer that has no leading slash (RFC 6901). Undefined if an escape is invalid. */
export function pointerTokens(pointer: string): string[] | undefined {
  if (/~(?![01])/.test(pointer)) return undefined;
  return pointer.split('/').map((token) => token.replaceAll('~1', '/').replaceAll('~0', '~'));
}

/** Unlike `v.record`, it refuses arrays and keeps keys such as `constructor`. */
export const jsonObject = v.custom<JsonObject>(isObject);
/** An id, or `#` and a creation id. A malformed id names no record, so only its length is checked. */
export const id = v.pipe(v.string(), v.maxLength(256));
export const int = v.pipe(v.number(), v.safeInteger());
export const unsignedInt = v.pipe(int, v.minValue(0));

export function printUtcDate(timeMs: number): string {
  return `${new Date(timeMs).toISOString().slice(0, -'.000Z'.length)}Z`;
}

/** Milliseconds since 1970, or undefined if the value is no UTCDate. */
export function parseUtcDate(value: unknown): number | undefined {
  if (typeof value !== 'string' || !/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?Z$/.test(value)) return undefined;
  const timeMs = Date.parse(value);
  // Date.parse turns 30 February into a day in March.
  return !Number.isNaN(timeMs) && printUtcDate(timeMs).startsWith(value.slice(0, 19)) ? timeMs : undefined;
}

/** Like `parseUtcDate`, but it takes any offset from UTC (RFC 3339). */
export function parseDate(value: unknown): number | undefined {
  if (typeof value !== 'string') return undefined;
  const isValid = parseUtcDate(value.replace(/[+-](?:[01]\d|2[0-3]):[0-5]\d$/, 'Z')) !== undefined;
  return isValid ? parseUtcDate(new Date(value).toJSON()) : undefined;
}
