/** Times as people read and type them. Times are in the zone of the browser; the server knows none. */
import { formatDateTime } from '../parts/texts/catalogue.ts';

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

/** The addresses that a user has typed into one field. */
export function addressesIn(text: string): string[] {
  return [...new Set(text.split(/[\s,;]+/).filter(Boolean))];
}
