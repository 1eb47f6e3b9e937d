/**
 * The text catalogue of the users' page. Each file in this folder holds one area, with English and German side by side.
 * The language is fixed when the page loads.
 */

export type Language = 'en' | 'de';

const STORAGE_KEY = 'holdfast-language';

/** The first supported one of the browser's locales, or the first that fits the user's choice. */
export function pickLocale(preferred: readonly string[], chosen: string | null): string {
  const wanted = chosen === 'en' || chosen === 'de' ? [chosen] : ['en', 'de'];
  const wellFormed = preferred.map((tag) => /^[a-z]{2}\b(-[A-Z]{2}\b)?/.exec(tag)?.[0] ?? '');
  return wellFormed.find((tag) => wanted.includes(tag.slice(0, 2))) ?? wanted[0]!;
}

/** The console shares components with this page, and is in English only. So are unit tests. */
const isTranslated = typeof document !== 'undefined' && document.getElementById('console') === null;

/** For `Intl`. It keeps the region, so that en-GB and en-US get their own dates. */
export const locale = isTranslated ? pickLocale(navigator.languages, localStorage.getItem(STORAGE_KEY)) : 'en';
export const language = locale.slice(0, 2) as Language;

/** Stores the choice in this browser, and reloads the page. */
export function setLanguage(chosen: Language): void {
  localStorage.setItem(STORAGE_KEY, chosen);
  location.reload();
}

/** A text with variable parts is a function. Both languages must have the same type. */
export function defineTexts<T>(texts: { [K in keyof T]: readonly [english: T[K], german: T[K]] }): T {
  const entries = Object.entries<readonly unknown[]>(texts);
  return Object.fromEntries(entries.map(([key, pair]) => [key, pair[language === 'de' ? 1 : 0]])) as T;
}

const numbers = new Intl.NumberFormat(locale);
const pluralRules = new Intl.PluralRules(locale);

export function formatNumber(value: number): string {
  return numbers.format(value);
}

/** `plural(1200, 'message', 'messages')` is "1,200 messages". */
export function plural(count: number, one: string, other: string): string {
  return `${formatNumber(count)} ${pluralRules.select(count) === 'one' ? one : other}`;
}

const dateFormats = {
  full: new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' }),
  today: new Intl.DateTimeFormat(locale, { timeStyle: 'short' }),
  recent: new Intl.DateTimeFormat(locale, { day: 'numeric', month: 'short' }),
  older: new Intl.DateTimeFormat(locale, { dateStyle: 'medium' }),
};

/** Empty for an invalid date. */
export function formatDateTime(value: string | number | Date): string {
  const date = new Date(value);
  return Number.isNaN(date.getTime()) ? '' : dateFormats.full.format(date);
}

/** The time for today, otherwise the date. The year is omitted for the last six months. */
export function formatShortDate(value: string | number | Date, now = new Date()): string {
  const date = new Date(value);
  if (Number.isNaN(date.getTime())) return '';
  if (date.toDateString() === now.toDateString()) return dateFormats.today.format(date);
  const isRecent = date < now && date > new Date(now.getFullYear(), now.getMonth() - 6, now.getDate());
  return dateFormats[isRecent ? 'recent' : 'older'].format(date);
}
