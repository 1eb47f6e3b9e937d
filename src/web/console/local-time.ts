/** The console shows and takes times in the browser's zone. The server accepts only times that name their zone. */
import { shownValue } from './labels.ts';

const MINUTE_MS = 60_000;
const LOCAL = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d)?)$/;
const DAY_FIRST = /^(\d\d?)[./-](\d\d?)[./-](\d{4})/;

/** The value of a `datetime-local` input. */
export function localTime(time: string): string {
  const date = new Date(time);
  return new Date(date.getTime() - date.getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 16);
}

/** Adds the zone to a local time, or to one that was copied from a page. Any other text is left to the server. */
export function withZone(typed: string): string {
  const plain = (text: string): string => text.trim().replaceAll(/\s+/g, ' ');
  const text = plain(typed);
  const isLocal = LOCAL.test(text);
  // Browsers guess at dates, so a copied one counts only if a page would show the result in the same words.
  const found = [text.replace(LOCAL, '$1T$2'), text.replace(DAY_FIRST, '$2/$1/$3')]
    .flatMap((each) => (Number.isNaN(Date.parse(each)) ? [] : new Date(each).toISOString()))
    .find((time) => isLocal || plain(shownValue(time, 'time')) === text);
  return found ?? typed;
}
