/**
 * Dovecot's setting pop3_uidl_format, from which it derives the POP3 id of a message that has no saved one. Both
 * notations are understood: `%08Xu%08Xv` up to 2.3, and `%{uid | hex(8)}%{uidvalidity | hex(8)}` from 2.4 on.
 */
import { createHash } from 'node:crypto';
import { Problem } from '../base/problem.ts';

export const DEFAULT_UIDL_FORMAT = '%08Xu%08Xv';

type Variable = 'uid' | 'uidvalidity' | 'filename' | 'guid';
export type UidlValues = { readonly [V in Variable]?: string | number | undefined };
/** Undefined: a value that the format needs is unknown. */
export type UidlFormat = (values: UidlValues) => string | undefined;
type Filter = (value: string) => string;

const VARIABLES: readonly Variable[] = ['uid', 'uidvalidity', 'filename', 'guid'];
const LETTERS = 'uvfg';
/** Text, `%%`, or a variable with its width and modifiers. */
const PART = /([^%]+)|%(%)|%(\d{0,2})([A-Z]*)(?:([a-z])|\{([^{}]*)\})|%/g;

const hex: Filter = (value) => Number(value).toString(16);
const md5: Filter = (value) => createHash('md5').update(value).digest('hex');
const lower: Filter = (value) => value.toLowerCase();
const upper: Filter = (value) => value.toUpperCase();
const FILTERS: ReadonlyMap<string, Filter> = new Map([
  ...Object.entries({ X: hex, M: md5, L: lower, U: upper }),
  ...Object.entries({ hex, md5, lower, upper }),
]);

/** Problem('ParameterInvalid') */
export function parseUidlFormat(format: string): UidlFormat {
  const refusal = (state: string): Problem =>
    new Problem(
      'ParameterInvalid',
      `Cannot use the POP3 id format ${format}: ${state}. Give Dovecot's pop3_uidl_format, made of the UID, the UIDVALIDITY, the file name or the GUID.`,
    );
  const used = new Set<Variable>();
  const parts = [...format.matchAll(PART)].map(([whole, text, percent, width = '', modifiers = '', letter, braced]) => {
    const literal = text ?? percent;
    if (literal !== undefined) return () => literal;
    const [name, ...piped] = braced?.split('|').map((each) => each.trim()) ?? [];
    const variable = VARIABLES.find((each, index) => each === name || LETTERS[index] === letter);
    const filters = [...modifiers.split(''), ...piped].map(filterOf);
    if (variable === undefined || filters.includes(undefined)) throw refusal(`${whole} is not supported`);
    used.add(variable);
    return (values: UidlValues) =>
      fitted(
        filters.reduce((value, filter) => filter?.(value) ?? value, String(values[variable])),
        width,
      );
  });
  if (![...used].some((variable) => variable !== 'uidvalidity')) throw refusal('it is the same for all messages');
  if (/[^!-~]/.test(format.replace(/\{[^{}]*\}/g, ''))) throw refusal('a POP3 id has only visible ASCII characters');
  return (values) =>
    [...used].some((variable) => values[variable] === undefined)
      ? undefined
      : parts.map((part) => part(values)).join('');
}

function filterOf(name: string): Filter | undefined {
  const [, width] = /^hex\((\d{1,2})\)$/.exec(name) ?? [];
  return width === undefined ? FILTERS.get(name) : (value) => hex(value).padStart(Number(width), '0');
}

/** A width with a leading zero pads, and any other one truncates. */
function fitted(value: string, width: string): string {
  if (width === '') return value;
  return width.startsWith('0') ? value.padStart(Number(width), '0') : value.slice(0, Number(width));
}
