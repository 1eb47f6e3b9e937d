/** Explains an invalid field of a hand-written file, since the schema library's messages are for programmers. */
import type { z } from 'zod';

const KINDS: Readonly<Record<string, string>> = {
  string: 'a text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list such as [one, another]',
  object: 'a group of fields',
  record: 'a group of fields',
};

/** `hosts.1.address: it is missing`, as the middle of a sentence. */
export function fieldError(error: z.ZodError): string {
  const [issue] = error.issues;
  const place = issue?.path.join('.') || 'the whole file';
  return `${place}: ${issue === undefined ? 'it is invalid' : faultOf(issue)}`;
}

/** How the library begins where the schema has no words of its own. */
const LIBRARY = /^(Invalid (input|option|string)|Too (small|big))\b/;

function faultOf(issue: z.core.$ZodIssue): string {
  if (issue.code === 'unrecognized_keys') return `unknown field ${issue.keys.join(', ')}`;
  // Prefer a custom message from the schema.
  if (!LIBRARY.test(issue.message)) return issue.message;
  if (issue.message.endsWith('received undefined')) return 'it is missing';
  if (issue.code === 'invalid_type') return `${KINDS[issue.expected] ?? issue.expected} is expected`;
  if (issue.code === 'invalid_value') return `write ${issue.values.map(String).join(' or ')}`;
  if (issue.code === 'too_small')
    return Number(issue.minimum) === 1 && issue.origin in UNITS
      ? 'it is empty'
      : boundOf('at least', issue.minimum, issue.origin);
  if (issue.code === 'too_big') return boundOf('at most', issue.maximum, issue.origin);
  if (issue.code === 'invalid_format' && 'prefix' in issue) return `it must begin with ${String(issue.prefix)}`;
  return 'it matches none of the allowed forms';
}

const UNITS: Readonly<Record<string, string>> = { string: ' characters', array: ' entries' };

function boundOf(word: string, bound: number | bigint, origin: string): string {
  return `${word} ${bound}${UNITS[origin] ?? ''}`;
}
