/** Explains an invalid field of a hand-written file, since the schema library's messages are for programmers. */
import * as v from 'valibot';

const KINDS: Readonly<Record<string, string>> = {
  string: 'a text',
  number: 'a number',
  finite: 'a number',
  integer: 'a whole number',
  boolean: 'true or false',
  array: 'a list such as [one, another]',
  // The only custom schema is the group of written-values.ts.
  custom: 'a group of fields',
};

/** Like `v.safeParse`, with our wording wherever the schema has no message of its own. */
export function readFields<T extends v.GenericSchema>(schema: T, value: unknown): v.SafeParseResult<T> {
  return v.safeParse(schema, value, { message: faultOf });
}

/** `hosts.1.address: it is missing`, as the middle of a sentence. `issues` are those of `readFields`. */
export function fieldError([issue]: readonly [v.GenericIssue, ...v.GenericIssue[]]): string {
  return `${v.getDotPath(issue) || 'the whole file'}: ${issue.message}`;
}

function faultOf({ type, input, expected, requirement }: v.GenericIssue): string {
  const kind = KINDS[type];
  if (kind !== undefined) return input === undefined ? 'it is missing' : `${kind} is expected`;
  const unit = typeof input === 'string' ? 'characters' : 'entries';
  switch (type) {
    case 'literal':
    case 'picklist':
      return `write ${expected?.replaceAll(/[()"]/g, '').replaceAll('|', 'or')}`;
    case 'min_length':
      return requirement === 1 ? 'it is empty' : `at least ${String(requirement)} ${unit}`;
    case 'max_length':
    case 'max_code_points':
      return `at most ${String(requirement)} ${unit}`;
    case 'min_value':
      return `at least ${String(requirement)}`;
    case 'max_value':
      return `at most ${String(requirement)}`;
    case 'starts_with':
      return `it must begin with ${String(requirement)}`;
    default:
      return 'it matches none of the allowed forms';
  }
}
