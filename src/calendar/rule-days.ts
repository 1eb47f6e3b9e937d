/**
 * Which days the BY parts of a rule select. rrule-temporal decides that, but its work on a whole rule has no bound that
 * a caller can count. So it is asked for one year at a time, and once for all years that have the same calendar.
 */
import { RRuleTemporal } from 'rrule-temporal';
import { BoundedMap } from '../base/bounded-map.ts';
import { DAY_MS } from '../base/units.ts';
import type { Budget } from './budget.ts';
import { calendarLimits } from './limits.ts';
import { wallOfDate } from './wall-time.ts';

const yearLength = (year: number): number => (wallOfDate(year + 1, 0) - wallOfDate(year, 0)) / DAY_MS;

/** Week numbers at a year's ends also depend on its neighbours. */
function shapeOf(year: number, hasWeeks: boolean): string {
  const neighbours = hasWeeks ? `${yearLength(year - 1)} ${yearLength(year + 1)}` : '';
  return `${new Date(wallOfDate(year, 0)).getUTCDay()} ${yearLength(year)} ${neighbours}`;
}

/** One byte for each day of the year. */
function selectDays(parts: string, shape: string, hasWeeks: boolean): Uint8Array {
  // 28 consecutive years of this century have every shape.
  let year = 2001;
  while (shapeOf(year, hasWeeks) !== shape) year++;
  const days = new Uint8Array(yearLength(year));
  const firstMs = wallOfDate(year, 0);
  const rruleString = `DTSTART:${year - 1}0101T000000Z\nRRULE:FREQ=YEARLY;${parts}`;
  const rule = new RRuleTemporal({ rruleString, cache: false });
  for (const day of rule.between(new Date(firstMs), new Date(wallOfDate(year + 1, 0) - 1), true))
    days[(day.epochMilliseconds - firstMs) / DAY_MS] = 1;
  return days;
}

const patterns = new BoundedMap<string, Map<string, Uint8Array>>(calendarLimits.cachedDayPatterns);

/** Gives the first selected day at or after a midnight, or some day after `lastMs`. */
export type NextDay = (dayMs: number, lastMs: number) => number;

/** `parts` are those of a yearly rule. Without any, every day is selected. */
export function daySelector(parts: string, budget: Budget): NextDay {
  if (parts === '') return (dayMs) => dayMs;
  const shapes = patterns.get(parts) ?? new Map<string, Uint8Array>();
  patterns.set(parts, shapes);
  const hasWeeks = parts.includes('BYWEEKNO');
  let firstMs = 0;
  let days: Uint8Array = new Uint8Array();
  return (fromMs, lastMs) => {
    let dayMs = fromMs;
    for (; dayMs <= lastMs; dayMs = firstMs + days.length * DAY_MS) {
      if (dayMs < firstMs || dayMs >= firstMs + days.length * DAY_MS) {
        budget.spend(5);
        const year = new Date(dayMs).getUTCFullYear();
        const shape = shapeOf(year, hasWeeks);
        days = shapes.get(shape) ?? selectDays(parts, shape, hasWeeks);
        shapes.set(shape, days);
        firstMs = wallOfDate(year, 0);
      }
      const index = days.indexOf(1, (dayMs - firstMs) / DAY_MS);
      if (index >= 0) return firstMs + index * DAY_MS;
    }
    return dayMs;
  };
}
