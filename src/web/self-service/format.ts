/** Times, folders and addresses as people read and type them. Times are in the zone of the browser. */
import { formatDateTime } from '../parts/texts/catalogue.ts';
import { roleNames } from '../parts/texts/mail.ts';

export function moment(ms: number): string {
  return formatDateTime(ms);
}

export function timeZone(): string {
  return Intl.DateTimeFormat().resolvedOptions().timeZone.replaceAll('_', ' ');
}

/** The value of an input of the type datetime-local. */
export function localText(ms: number | null): string {
  return ms === null ? '' : new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

/** A date with a time and no zone is local time in ECMAScript. */
export function msOf(local: string): number | null {
  return local === '' ? null : new Date(local).getTime();
}

const USE_NAMES = new Map(Object.entries(roleNames).map(([role, name]) => [`\\${role}`, name]));

/** A folder's path as the webmail shows it. `useOf` gives the special use of the folder at each level. */
export function shownFolder(path: string, useOf: (path: string, level: number) => string | null | undefined): string {
  const shown = (name: string, level: number, names: readonly string[]): string => {
    const use = level === 0 && name === 'INBOX' ? '\\inbox' : useOf(names.slice(0, level + 1).join('/'), level);
    return USE_NAMES.get(use?.toLowerCase() ?? '') ?? name;
  };
  return path.split('/').map(shown).join('/');
}

/** The addresses that a user has typed into one field. */
export function addressesIn(text: string): string[] {
  return [...new Set(text.split(/[\s,;]+/).filter(Boolean))];
}
