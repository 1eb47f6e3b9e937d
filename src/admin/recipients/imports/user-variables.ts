/**
 * Fills a user into a path or a login name that is given once for a whole site, in the notation of Dovecot 2.3 (`%d`)
 * or 2.4 (`%{user | domain}`), so that it can be copied from the old server's configuration.
 */
import { dirname, resolve } from 'node:path';
import { isProblem, Problem } from '../../../base/problem.ts';

export interface OldUser {
  /** The login name on the old server. */
  readonly name: string;
  /** The mailbox's address here. Its domain stands in if the name has none. */
  readonly address: string;
  readonly home?: string | undefined;
}

export interface ListedUser extends Omit<OldUser, 'name'> {
  readonly user: string | undefined;
  readonly from: string | undefined;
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

/** As `withUser`. `/./` marks the end of the user's own directory, and the reading host follows no link out of it. */
export function pathWithUser(template: string, user: OldUser): string {
  const own = template.matchAll(VARIABLE).find(([, , initial, letter, long]) => {
    return initial !== '1' && letter !== 'd' && long?.includes('domain') !== true;
  });
  const end = own === undefined ? -1 : template.indexOf('/', own.index);
  const isLast = end === -1 || end === template.length - 1;
  return withUser(isLast ? template : `${template.slice(0, end)}/.${template.slice(end)}`, user);
}

/**
 * The faults of a list in which the path of an imported user is, or contains, that of another user. Sites often give
 * all users the same home, and `%n` is ambiguous with two domains. `others` are users who are not imported.
 */
export function sharedPaths(imported: readonly ListedUser[], others: readonly ListedUser[] = []): readonly string[] {
  const owners = Map.groupBy(imported.flatMap(withPath), ({ path }) => path);
  const faults = new Map<string, string>();
  for (const { address, path: inner } of [...imported, ...others].flatMap(withPath))
    for (let path = inner, below = ''; path !== below; below = path, path = dirname(path)) {
      const owner = faults.has(path) ? undefined : owners.get(path)?.find((each) => each.address !== address);
      if (owner === undefined) continue;
      const state = `the path ${path} of ${owner.address} also holds the mail of ${address}`;
      faults.set(path, `${state}. Give -From with %d and %n, or remove that user from the list`);
    }
  return [...faults.values()];
}

/** Nothing for a server, or if the variables cannot be filled in: that user's import reports it. */
function withPath({ address, user, home, from = '' }: ListedUser): { address: string; path: string }[] {
  try {
    const path = withUser(from, { name: user ?? address, address, home });
    return path.startsWith('/') ? [{ address, path: resolve(path) }] : [];
  } catch (error) {
    if (!isProblem(error, 'ParameterInvalid')) throw error;
    return [];
  }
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
