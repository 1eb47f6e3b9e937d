/**
 * Fills a user into a path or a login name that is given once for a whole site, in the notation of Dovecot 2.3 (`%d`)
 * or 2.4 (`%{user | domain}`), so that it can be copied from the old server's configuration.
 */
import { Problem } from '../../../base/problem.ts';

export interface OldUser {
  /** The login name on the old server. */
  readonly name: string;
  /** The mailbox's address here. Its domain stands in if the name has none. */
  readonly address: string;
  readonly home?: string | undefined;
}

/** A letter or a digit after the short form makes it ordinary text, as in `100%done`. */
const VARIABLE = /%(?:(L?)(1?)([undh])(?![A-Za-z\d])|\{([^{}]*)\})/g;
const LONG_NAMES: Readonly<Record<string, string>> = {
  user: 'u',
  username: 'n',
  'user|username': 'n',
  domain: 'd',
  'user|domain': 'd',
  home: 'h',
};

export function hasUserVariables(template: string): boolean {
  return template.search(VARIABLE) !== -1;
}

/** Problem('ParameterInvalid') */
export function withUser(template: string, user: OldUser): string {
  return template.replace(VARIABLE, (whole, lower?: string, initial?: string, letter?: string, long?: string) => {
    const words = (long ?? '').replaceAll(' ', '').split('|');
    const name = words.filter((word) => word !== 'lower').join('|');
    const key = letter ?? (Object.hasOwn(LONG_NAMES, name) ? LONG_NAMES[name] : undefined);
    if (key === undefined) throw invalid(`${whole} is not a known variable. Use %u, %n, %d or %h`);
    const value = variableOf(key, user).slice(0, initial === '1' ? 1 : undefined);
    // The name would lead into another user's directory.
    if (key !== 'h' && /\/|^\.{0,2}$/.test(value)) throw invalid(`${whole} of ${user.name} cannot be part of a path`);
    return lower === 'L' || words.includes('lower') ? value.toLowerCase() : value;
  });
}

function variableOf(key: string, { name, address, home }: OldUser): string {
  const at = name.lastIndexOf('@');
  if (key === 'u') return name;
  if (key === 'n') return at === -1 ? name : name.slice(0, at);
  if (key === 'd') return at === -1 ? address.slice(address.lastIndexOf('@') + 1) : name.slice(at + 1);
  if (home === undefined) throw invalid(`no home directory is known for ${name}. Give -From with %d and %n`);
  return home;
}

function invalid(state: string): Problem {
  return new Problem('ParameterInvalid', `Cannot run Import-Mailbox: ${state}.`);
}
