/** Dates, times and repetitions in words, in the browser's locale. */
import { t } from '../../parts/texts/calendar.ts';
import { locale } from '../../parts/texts/catalogue.ts';
import { addDays, browserZone, DAY_MINUTES, dayOf, isDay, lastDayOf, type Span, timeOn, weekdayOf } from './dates.ts';
import type { EventFields, Repeat } from './draft.ts';

/** An `Intl` format keeps the zone of its creation, but a laptop may change its zone while the page is open. */
function format(options: Intl.DateTimeFormatOptions) {
  const byOffsets = new Map<string, Intl.DateTimeFormat>();
  const current = (): Intl.DateTimeFormat => {
    const offsets = [0, 3, 6, 10].map((month) => new Date(2025, month).getTimezoneOffset()).join();
    if (!byOffsets.has(offsets)) byOffsets.set(offsets, new Intl.DateTimeFormat(locale, options));
    return byOffsets.get(offsets)!;
  };
  return {
    format: (time: number | Date): string => current().format(time),
    formatRange: (startMs: number, endMs: number): string => current().formatRange(startMs, endMs),
  };
}

const DATE = { weekday: 'short', day: 'numeric', month: 'short', year: 'numeric' } as const;

export const formats = {
  time: format({ timeStyle: 'short' }),
  weekday: format({ weekday: 'short' }),
  date: format(DATE),
  fullDate: format({ dateStyle: 'full' }),
  days: format({ dateStyle: 'medium' }),
  month: format({ month: 'long', year: 'numeric' }),
};
const dateAndTime = format({ ...DATE, hour: 'numeric', minute: '2-digit' });
const dayAndMonth = format({ day: 'numeric', month: 'long' });
const [longWeekday, longMonth] = [format({ weekday: 'long' }), format({ month: 'long' })];
const lists = new Intl.ListFormat(locale);

const region = new Intl.Locale(locale) as { getWeekInfo?: () => { firstDay: number } };
/** Sunday is 0. */
export const firstWeekday = (region.getWeekInfo?.().firstDay ?? (locale === 'en-US' ? 0 : 1)) % 7;

/** A day without a change of the clocks, and a Sunday. */
export const PLAIN_DAY = '2023-01-01';

export function weekdayName(weekday: number, names = longWeekday): string {
  return names.format(timeOn(addDays(PLAIN_DAY, weekday)));
}

export function timesText({ startMs, endMs }: Pick<Span, 'startMs' | 'endMs'>): string {
  return [...new Set([startMs, endMs])].map((ms) => formats.time.format(ms)).join('–');
}

export function spanText(span: Span): string {
  const { startMs, endMs } = span;
  if (span.isAllDay) return formats.date.formatRange(startMs, timeOn(lastDayOf(span)));
  const isOneDay = timeOn(lastDayOf(span)) <= startMs;
  return isOneDay ? `${formats.date.format(startMs)}, ${timesText(span)}` : dateAndTime.formatRange(startMs, endMs);
}

export function reminderText(minutes: number | null): string {
  if (minutes === null || minutes === 0) return minutes === null ? t.noReminder : t.atStart;
  const units = [
    ['week', 7 * DAY_MINUTES],
    ['day', DAY_MINUTES],
    ['hour', 60],
    ['minute', 1],
  ] as const;
  const [unit, size] = units.find(([, each]) => minutes % each === 0) ?? units[3];
  const length = new Intl.NumberFormat(locale, { style: 'unit', unit, unitDisplay: 'long' });
  return (minutes > 0 ? t.before : t.after)(length.format(Math.abs(minutes) / size));
}

/** The day of a monthly or yearly repetition that starts on `day`. */
export function monthDayText({ frequency, by }: Pick<Repeat, 'frequency' | 'by'>, day: string): string {
  const date = Number(day.slice(8));
  if (by === 'date') return frequency === 'YEARLY' ? t.onDate(dayAndMonth.format(timeOn(day))) : t.onDay(String(date));
  const nth = t.onNth(t.nth(by === 'lastWeekday' || date > 28 ? -1 : Math.ceil(date / 7)), weekdayName(weekdayOf(day)));
  return frequency === 'YEARLY' ? `${nth} ${t.inMonth(longMonth.format(timeOn(day)))}` : nth;
}

function endText(count: number | undefined, until = ''): string {
  return count ? t.times(count) : isDay(until) ? t.until(formats.days.format(timeOn(until))) : '';
}

function customRuleText(rule: NonNullable<EventFields['customRule']>): string {
  const { freq = [], interval = [1], count = [], until = [], wkst: _, ...parts } = rule;
  const weekday = (value: string): string => {
    const name = weekdayName(['SU', 'MO', 'TU', 'WE', 'TH', 'FR', 'SA'].indexOf(value.slice(-2)));
    return value.length > 2 ? t.onNth(t.nth(Number(value.slice(0, -2))), name) : name;
  };
  const describe = ([name, values]: [string, readonly string[]]): string => {
    if (name === 'byday') return lists.format(values.map(weekday));
    if (name === 'bymonthday') return t.onDay(lists.format(values));
    if (name === 'bymonth')
      return t.inMonth(lists.format(values.map((at) => longMonth.format(new Date(2023, Number(at) - 1)))));
    if (name === 'bysetpos') return t.onlyNth(lists.format(values.map((at) => t.nth(Number(at)))));
    return name === 'rdate' ? t.listedDates : `${name.toUpperCase()}=${values.join()}`;
  };
  const texts = [freq[0] && t.every(freq[0], Number(interval[0])), ...Object.entries(parts).map(describe)];
  return [...texts, endText(Number(count[0]), until[0]?.slice(0, 10))].filter(Boolean).join(', ');
}

/** Empty if the event does not repeat. `day` is the first. */
export function repeatText({ repeat, customRule }: Pick<EventFields, 'repeat' | 'customRule'>, day: string): string {
  if (repeat === null) return customRule === null ? '' : customRuleText(customRule);
  const { frequency, interval, weekdays, count, until } = repeat;
  const inOrder = weekdays.toSorted((one, other) => ((one + 7 - firstWeekday) % 7) - ((other + 7 - firstWeekday) % 7));
  const names = t.onDate(lists.format(inOrder.map((weekday) => weekdayName(weekday))));
  const days = frequency === 'DAILY' ? '' : ` ${frequency === 'WEEKLY' ? names : monthDayText(repeat, day)}`;
  return [t.every(frequency, interval) + days, endText(count, until)].filter(Boolean).join(', ');
}

/** A rule's days are those of its own zone, so that zone and its time are named if the reader has another. */
export function seriesText(series: Pick<EventFields, 'repeat' | 'customRule' | 'time' | 'ruleStart'>): string {
  const { time, ruleStart } = series;
  const text = repeatText(series, ruleStart?.wallTime.slice(0, 10) ?? dayOf(time.startMs));
  if (text === '' || ruleStart === undefined || ruleStart.zone === browserZone()) return text;
  const clock = formats.time.format(new Date(PLAIN_DAY + ruleStart.wallTime.slice(10)));
  return `${text} (${t.inZone(clock, ruleStart.zone.replaceAll('_', ' '))})`;
}
