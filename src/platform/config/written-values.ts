/**
 * Lenient schemas for hand-written files: a number may be quoted, a keyword may have any letter case, and a single word
 * may replace a list. The wrapped schema still applies.
 */
import { z } from 'zod';

export function writtenNumber<T extends z.ZodType<number>>(schema: T) {
  return z.preprocess(
    (value) => (typeof value === 'string' && /^ *\d{1,15} *$/.test(value) ? Number(value) : value),
    schema,
  );
}

export function writtenBoolean() {
  return z.union([z.boolean(), z.stringbool({ truthy: ['true', 'yes', 'on'], falsy: ['false', 'no', 'off'] })]);
}

/** One of our words. */
export function writtenWord<T extends z.ZodType<string>>(schema: T) {
  return z.preprocess((value) => (typeof value === 'string' ? value.trim().toLowerCase() : value), schema);
}

/** Several of them; `hub, access` is as good as a list. */
export function writtenWords<T extends z.ZodType<string>>(schema: T) {
  const separate = (value: unknown): unknown => (typeof value === 'string' ? value.split(',') : value);
  return z.preprocess(separate, z.array(writtenWord(schema)));
}
