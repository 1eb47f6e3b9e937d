/** The wall times of a rule within a window. The walk begins at the window, however long ago the series began. */
import { BoundedMap } from '../base/bounded-map.ts';
import { DAY_MS } from '../base/units.ts';
import { Budget, tooManyInstances, unlessTooMany } from './budget.ts';
import { calendarLimits } from './limits.ts';
import type { Rule } from './rule.ts';
import { daySelector, type NextDay } from './rule-days.ts';
import { CYCLE_MS, startOfDay, wallOfDate } from './wall-time.ts';

const FIRST_SUNDAY_MS = 3 * DAY_MS;
const CENTURY_MS = CYCLE_MS / 4;

function periodAt({ months, unitMs, weekStart }: Rule, wallMs: number): number {
  if (months === 0) return Math.floor((wallMs - FIRST_SUNDAY_MS - weekStart * DAY_MS) / unitMs);
  const date = new Date(wallMs);
  return Math.floor((date.getUTCFullYear() * 12 + date.getUTCMonth()) / months);
}

/** NaN beyond the range of Date. */
function periodStart({ months, unitMs, weekStart }: Rule, period: number): number {
  return months === 0 ? period * unitMs + FIRST_SUNDAY_MS + weekStart * DAY_MS : wallOfDate(0, period * months);
}

function timesPerBase(rule: Rule): number {
  return rule.expanding.reduce((product, part) => product * part.values.length, 1);
}

/** The times are not listed, because a day can have 86,400 of them. */
function timeAt(rule: Rule, index: number): number {
  let rest = index;
  return rule.expanding.reduceRight((sum, { values, unitMs }) => {
    const value = values[rest % values.length] ?? 0;
    rest = Math.floor(rest / values.length);
    return sum + value * unitMs;
  }, 0);
}

/** The selected days of a period, or the period itself if it is shorter than a day and selected. */
function basesOf(rule: Rule, period: number, nextDay: NextDay): { bases: number[]; resumeMs: number } {
  const [startMs, endMs] = [periodStart(rule, period), periodStart(rule, period + 1)];
  const bases: number[] = [];
  for (let day = nextDay(startOfDay(startMs), endMs - 1); day < endMs; day = nextDay(day + DAY_MS, endMs - 1))
    bases.push(Math.max(day, startMs));
  for (const { unitMs, radix, values } of rule.limiting) {
    const units = Math.floor(startMs / unitMs);
    if (!values.includes(((units % radix) + radix) % radix)) return { bases: [], resumeMs: (units + 1) * unitMs };
  }
  return { bases, resumeMs: endMs };
}

function chosenIndexes(positions: readonly number[], size: number): number[] {
  const indexes = positions.map((position) => (position > 0 ? position - 1 : size + position));
  return [...new Set(indexes)].filter((index) => index >= 0 && index < size).sort((a, b) => a - b);
}

/** Yields the times after DTSTART in order, including both ends of the window. Ignores COUNT: see `lastTimeOf`. */
export function* ruleTimes(rule: Rule, fromMs: number, toMs: number, budget: Budget): Generator<number> {
  const [firstMs, lastMs] = [Math.max(fromMs, rule.startMs + 1), Math.min(toMs, rule.untilMs)];
  const nextDay = daySelector(rule.days, budget);
  const [origin, times] = [periodAt(rule, rule.startMs), timesPerBase(rule)];
  for (let cursorMs = firstMs; cursorMs <= lastMs;) {
    cursorMs = Math.max(cursorMs, nextDay(startOfDay(cursorMs), lastMs));
    const period = origin + Math.ceil((periodAt(rule, cursorMs) - origin) / rule.interval) * rule.interval;
    if (!(cursorMs <= lastMs && periodStart(rule, period) <= lastMs)) return;
    const { bases, resumeMs } = basesOf(rule, period, nextDay);
    budget.spend(1 + rule.positions.length + (bases.length >> 2));
    const chosen = rule.positions.length > 0 ? chosenIndexes(rule.positions, bases.length * times) : undefined;
    const skipped = chosen === undefined ? bases.filter((base) => base + DAY_MS <= firstMs).length * times : 0;
    for (let step = skipped; step < (chosen?.length ?? bases.length * times); step++) {
      budget.spend();
      const index = chosen?.[step] ?? step;
      const wallMs = (bases[Math.floor(index / times)] ?? 0) + timeAt(rule, index % times);
      if (wallMs > lastMs) return;
      if (wallMs >= firstMs) yield wallMs;
    }
    cursorMs = resumeMs;
  }
}

function findLastTime(rule: Rule): number {
  const perDay = timesPerBase(rule) * (rule.unitMs < DAY_MS ? DAY_MS / (rule.unitMs * rule.interval) : 1);
  const isDense = perDay > calendarLimits.instancesPerDay;
  const budget = new Budget();
  // DTSTART counts as the first occurrence, even if it is off the rule.
  let [count, lastMs] = [1, rule.startMs];
  if (rule.count === 1) return lastMs;
  const walk = (): number => {
    // A rule that selects nothing for a century is taken to select nothing ever.
    const horizonMs = rule.startMs + CENTURY_MS * (rule.months === 12 ? 4 : 1);
    if (ruleTimes(rule, rule.startMs, horizonMs, budget).next().done) return lastMs;
    if (!isDense && rule.count === Number.POSITIVE_INFINITY) return rule.untilMs;
    for (lastMs of ruleTimes(rule, rule.startMs, rule.untilMs, budget)) {
      if (++count > calendarLimits.instances && isDense) throw tooManyInstances('its RRULE repeats too often');
      if (count === rule.count) break;
    }
    return lastMs;
  };
  return unlessTooMany(walk, (problem) => {
    if (!isDense && lastMs > rule.startMs + CENTURY_MS) return rule.untilMs;
    throw count === 1 ? tooManyInstances('its RRULE selects no occurrence in reasonable time') : problem;
  });
}

const lastTimes = new BoundedMap<string, number>(calendarLimits.cachedRuleEnds);

/** An upper bound for the rule's occurrences. Applies COUNT, and rejects a rule that is too dense. */
export function lastTimeOf(rule: Rule): number {
  const key = JSON.stringify(rule);
  const known = lastTimes.get(key);
  if (known !== undefined) return known;
  const lastMs = findLastTime(rule);
  lastTimes.set(key, lastMs);
  return lastMs;
}
