/** Converts between an RRULE and the repetitions that the form can express. All times are wall times. */
import { DAY_MS, SECOND_MS } from '../../base/units.ts';
import { type Jcal, propertiesOf } from '../jcal.ts';
import type { Series } from '../series.ts';
import { LAST_WALL_MS, parseWall, printWall, startOfDay, wallOfDate } from '../wall-time.ts';
import { type CalendarTime, toInstant } from '../zones.ts';
import type { EventFields, Repeat } from './fields.ts';
import { editingLimits as limits } from './limits.ts';

export type RuleParts = Record<string, unknown>;

const WEEKDAYS = ['SU', 'MO', 'TU', 'WE', 'TH', 'FR', 'SA'];
const FREQUENCIES = ['DAILY', 'WEEKLY', 'MONTHLY', 'YEARLY'] as const;

export const weekdayOf = (wallMs: number): number => new Date(wallMs).getUTCDay();
/** Counted from the year 0. */
export const monthOf = (ms: number): number => new Date(ms).getUTCFullYear() * 12 + new Date(ms).getUTCMonth();
const isInLastWeek = (wallMs: number): boolean => monthOf(wallMs + 7 * DAY_MS) !== monthOf(wallMs);
const listOf = (value: unknown): string[] => [value ?? []].flat().map(String);

/** The BYDAY value of a monthly or yearly rule that starts on this day. A fifth weekday counts as the last. */
function nthWeekday(wallMs: number, by: Repeat['by']): string {
  const nth = Math.ceil(new Date(wallMs).getUTCDate() / 7);
  return `${by === 'lastWeekday' || nth === 5 ? -1 : nth}${WEEKDAYS[weekdayOf(wallMs)]}`;
}

/** Undefined if the form cannot express the days. */
function patternOf(parts: RuleParts, startMs: number): Pick<Repeat, 'frequency' | 'weekdays' | 'by'> | undefined {
  const { freq, interval = 1, byday, bymonthday, bymonth, bysetpos } = parts;
  const frequency = FREQUENCIES.find((each) => each === freq);
  const start = new Date(startMs);
  const hasOnly = (...names: string[]) =>
    Object.keys(parts).every((name) => !name.startsWith('by') || names.includes(name));
  if (frequency === undefined) return undefined;
  const plain = { frequency, weekdays: [start.getUTCDay()], by: 'date' } as const;
  if (hasOnly()) return plain;
  if (frequency === 'WEEKLY' || (frequency === 'DAILY' && interval === 1)) {
    const weekdays = listOf(byday).map((day) => WEEKDAYS.indexOf(day));
    const isPlain = hasOnly('byday') && !weekdays.includes(-1) && weekdays.includes(start.getUTCDay());
    return isPlain ? { ...plain, frequency: 'WEEKLY', weekdays: [...new Set(weekdays)] } : undefined;
  }
  if (frequency === 'DAILY' || bymonth !== (frequency === 'YEARLY' ? start.getUTCMonth() + 1 : undefined))
    return undefined;
  if (hasOnly('bymonth', 'bymonthday'))
    return (bymonthday ?? start.getUTCDate()) === start.getUTCDate() ? plain : undefined;
  // Outlook writes 2TU as BYDAY=TU;BYSETPOS=2.
  const wanted = `${listOf(bysetpos).join()}${listOf(byday).join()}`;
  const by = wanted.startsWith('-') && isInLastWeek(startMs) ? 'lastWeekday' : 'weekday';
  return hasOnly('bymonth', 'byday', 'bysetpos') && wanted === nthWeekday(startMs, by) ? { ...plain, by } : undefined;
}

export function recurrenceOf(master: Jcal, series: Series): Pick<EventFields, 'repeat' | 'customRule'> {
  const parts = (propertiesOf(master, 'rrule')[0]?.[3] ?? {}) as RuleParts;
  const [rule, hasDates] = [series.rules[0]?.rule, series.dates.length > 1];
  if (rule === undefined && !hasDates) return { repeat: null, customRule: null };
  const pattern = rule && !hasDates && series.rules.length === 1 && patternOf(parts, rule.startMs);
  if (!pattern || rule.interval > limits.interval || (Number.isFinite(rule.count) && rule.count > limits.count)) {
    const entries = Object.entries(parts).map(([name, value]) => [name, listOf(value)] as const);
    return { repeat: null, customRule: Object.fromEntries(hasDates ? [...entries, ['rdate', []]] : entries) };
  }
  const lastDay = printWall(rule.untilMs - (rule.startMs - startOfDay(rule.startMs)), true);
  const end = Number.isFinite(rule.count) ? { count: rule.count } : rule.untilMs < LAST_WALL_MS && { until: lastDay };
  return { repeat: { ...pattern, interval: rule.interval, ...end }, customRule: null };
}

/** UNTIL has the form of DTSTART, except that a zoned time is in UTC (RFC 5545 3.3.10). */
export function untilValue({ isDate, zone }: CalendarTime, wallMs: number): string {
  return zone === undefined ? printWall(wallMs, isDate) : `${printWall(toInstant(zone, wallMs))}Z`;
}

/** Builds the RRULE for a repetition. `sample` is one of its occurrences. */
export function ruleOf({ frequency, interval, weekdays, by, count, until }: Repeat, sample: CalendarTime): RuleParts {
  const date = new Date(sample.wallMs);
  const parts: RuleParts = { freq: frequency, ...(interval > 1 && { interval }) };
  if (count !== undefined) parts['count'] = count;
  else if (until !== undefined) parts['until'] = untilValue(sample, parseWall(until) + DAY_MS - SECOND_MS);
  if (frequency === 'WEEKLY' && weekdays.length > 0) parts['byday'] = WEEKDAYS.filter((_, at) => weekdays.includes(at));
  if (frequency === 'DAILY' || frequency === 'WEEKLY') return parts;
  if (frequency === 'YEARLY') parts['bymonth'] = date.getUTCMonth() + 1;
  return {
    ...parts,
    ...(by === 'date' ? { bymonthday: date.getUTCDate() } : { byday: nthWeekday(sample.wallMs, by) }),
  };
}

/** Whether a series with this repetition can start on that day. */
export function isDayOf({ frequency, weekdays, by }: Repeat, wallMs: number): boolean {
  if (frequency === 'WEEKLY') return weekdays.length === 0 || weekdays.includes(weekdayOf(wallMs));
  return frequency === 'DAILY' || by !== 'lastWeekday' || isInLastWeek(wallMs);
}

/** The first day of a series that began on `firstMs`, after its occurrence of `fromMs` has moved to `toMs`. */
export function firstDayOf({ frequency, weekdays, by }: Repeat, firstMs: number, fromMs: number, toMs: number): number {
  const shiftedMs = firstMs + toMs - fromMs;
  const days = (startMs: number, length: number) => Array.from({ length }, (_, at) => startMs + at * DAY_MS);
  if (frequency === 'DAILY') return shiftedMs;
  if (frequency === 'WEEKLY') return days(shiftedMs, 7).find((ms) => weekdays.includes(weekdayOf(ms))) ?? shiftedMs;
  const month = monthOf(firstMs) + monthOf(toMs) - monthOf(fromMs);
  const inMonth = days(wallOfDate(0, month), 31).filter((ms) => monthOf(ms) === month);
  const wanted = nthWeekday(toMs, by);
  const matches = (ms: number): boolean =>
    by === 'date'
      ? new Date(ms).getUTCDate() === new Date(toMs).getUTCDate()
      : nthWeekday(ms, wanted.startsWith('-') ? 'lastWeekday' : by) === wanted;
  return inMonth.findLast(matches) ?? inMonth.at(-1) ?? shiftedMs;
}
