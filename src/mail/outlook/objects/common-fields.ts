/** What events, tasks and contacts have in common: an identity, categories, a text, and days without a zone. */
import { hash } from 'node:crypto';
import { isProblem } from '../../../base/problem.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../base/units.ts';
import { withFormerDecoding } from '../../message/encoding/former-decoding.ts';
import { bodyOf } from '../body.ts';
import type { Conversion, OutlookItem } from '../item.ts';
import { named, type Properties, propertySets } from '../properties.ts';
import { escaped, line, shortened } from './content-lines.ts';
import { objectLimits as limits } from './limits.ts';

const SEARCH_KEY = 0x300b;
const CREATED = 0x3007;
const SENSITIVITY = 0x0036;
const CONFIDENTIAL = 3;
const PRIVATE = named(propertySets.common, 0x8506);
const KEYWORDS = named(propertySets.publicStrings, 'Keywords');

/**
 * A UUID for an item that has no identifier. Every export keeps the search key, but so does a copy that the user has
 * made and changed, which `traits` tell apart. They are decoded as in 0.5.0, so that the UID stays the same.
 */
export function derivedUid(properties: Properties, traits: () => readonly unknown[]): string {
  const key = properties.bytes(SEARCH_KEY)?.toString('hex') ?? properties.timeMs(CREATED);
  const digits = hash('sha256', JSON.stringify([key, ...withFormerDecoding(traits)]));
  return digits.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5');
}

export function categoriesLine(properties: Properties): string {
  const names = properties.texts(KEYWORDS).slice(0, limits.categories);
  const values = names.flatMap((name) => escaped(shortened(name.trim())) || []);
  return values.length === 0 ? '' : line('CATEGORIES', values.join(','));
}

/** Outlook's "personal" counts as private. */
export function classLine(properties: Properties): string {
  if (properties.number(SENSITIVITY) === CONFIDENTIAL) return line('CLASS', 'CONFIDENTIAL');
  return properties.flag(SENSITIVITY) || properties.flag(PRIVATE) ? line('CLASS', 'PRIVATE') : '';
}

export function plainTextOf(item: OutlookItem, conversion: Conversion, characters: number): string {
  const text = bodyOf(item, conversion).text?.trim() ?? '';
  if (text.length > characters) conversion.remark(`its text is cut after ${characters} characters`);
  return shortened(text, characters);
}

/** The time of day with which newer versions store a date. */
const NEUTRAL_TIME_MS = 11 * HOUR_MS + 59 * MINUTE_MS;
/** The cut-off between two days, which lies between midnight in Hawaii and midnight in New Zealand's summer. */
const DATE_LINE_MS = 10.5 * HOUR_MS;

export function startOfDay(ms: number): number {
  return Math.floor(ms / DAY_MS) * DAY_MS;
}

/** The day that is meant by the midnight of an unknown zone. */
export function dayOfMidnight(instantMs: number): number {
  const dayMs = startOfDay(instantMs);
  return instantMs - dayMs > DATE_LINE_MS && instantMs - dayMs !== NEUTRAL_TIME_MS ? dayMs + DAY_MS : dayMs;
}

/** Undefined, with a remark, if the part cannot be read. `part`: "its photo". */
export function unlessDamaged<T>(conversion: Conversion, part: string, read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (!isProblem(error, 'SourceDamaged') && !isProblem(error, 'TooLarge')) throw error;
    conversion.remark(`${part} is left out (${error.message})`);
    return undefined;
  }
}

/** Formats a list of names for a remark. */
export function listedNames(names: readonly string[]): string {
  const listed = names.slice(0, limits.listedNames).map((name) => `"${shortened(name, 100)}"`);
  return listed.join(', ') + (names.length > listed.length ? ` and ${names.length - listed.length} more` : '');
}

/** Passes each remark on once, however many parts of the item cause it. */
export function withDistinctRemarks<T extends Conversion>(conversion: T): T {
  const made = new Set<string>();
  const remark = (text: string): void => {
    if (!made.has(text)) conversion.remark(text);
    made.add(text);
  };
  return { ...conversion, remark };
}
