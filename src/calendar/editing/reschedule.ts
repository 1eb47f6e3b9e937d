/** Gives a series another time or rule, and moves its exclusions and overrides with it. */
import { present } from '../../base/assert.ts';
import { DAY_MS } from '../../base/units.ts';
import type { CalendarObject } from '../calendar-object.ts';
import { type Jcal, type JcalProperty, jcalOf, propertiesOf } from '../jcal.ts';
import { type Rule, readRule } from '../rule.ts';
import { lastTimeOf, ruleTimes } from '../rule-times.ts';
import { Series } from '../series.ts';
import { LAST_WALL_MS, parseWall, printWall, startOfDay, wallOfDate } from '../wall-time.ts';
import { type CalendarTime, instantOfTime, propertyLike, readTime, toInstant, toWall, UTC } from '../zones.ts';
import { invalidEvent, type Placement, place, placeSeries, replaceProperties } from './event-times.ts';
import type { Repeat } from './fields.ts';
import { ownTimeOf } from './read-event.ts';
import { firstDayOf, isDayOf, monthOf, type RuleParts, recurrenceOf, ruleOf, untilValue, weekdayOf } from './repeat.ts';

interface Rescheduling {
  readonly placement: Placement;
  /** The occurrence that gets the placement. The default is the first. */
  readonly anchorMs: number | undefined;
  /** If undefined, the existing rule moves with the start. */
  readonly repeat: Repeat | null | undefined;
  readonly keepsDays?: boolean | undefined;
}

/** The anchor's old wall time, and its new time. */
interface Shift {
  readonly fromMs: number;
  readonly to: CalendarTime;
  readonly daysMs: number;
  /** True if an occurrence was dragged, and false if the series itself was given another start. */
  readonly hasAnchor: boolean;
}

/**
 * The new series, in wall times. `follow` estimates the new time of an old occurrence, and `reachMs` is the tolerance
 * of that estimate.
 */
interface Plan {
  readonly startMs: number;
  readonly rules: readonly RuleParts[];
  readonly dates: readonly number[];
  readonly follow: (wallMs: number) => number;
  readonly reachMs: number;
}

export function reschedule(object: CalendarObject, { placement, anchorMs, repeat, keepsDays }: Rescheduling): void {
  const [root, master] = [object.root, jcalOf(present(object.master, 'A series has a master'))];
  const old = new Series(object);
  const { start } = present(old.timing, 'An event has a start');
  const fromMs = anchorMs === undefined ? start.wallMs : wallOfOccurrence(old, anchorMs);
  const chosen = newStart(readTime(placement.model, root), placement, fromMs);
  const to = keepsDays ? { ...chosen, wallMs: startOfDay(fromMs) + chosen.wallMs - startOfDay(chosen.wallMs) } : chosen;
  const shift = { fromMs, to, daysMs: startOfDay(to.wallMs) - startOfDay(fromMs), hasAnchor: anchorMs !== undefined };
  const before = recurrenceOf(master, old);
  if (repeat && (shift.daysMs !== 0 || before.repeat === null) && !isDayOf(repeat, to.wallMs))
    throw invalidEvent(
      'its start date is not one of the days on which it repeats. Choose other days, or another start',
    );
  const wanted = repeat === undefined ? before.repeat && shifted(before.repeat, shift.daysMs) : repeat;
  if (wanted === null && (repeat === null || before.customRule === null)) {
    replaceProperties(master, ['rrule', 'rdate', 'exdate']);
    removeComponents(object, new Set(object.overrides.map(jcalOf)));
    return place(master, root, placement);
  }
  const plan = wanted ? planRepeat(wanted, before.repeat, old, shift) : planCustom(master, old, shift);
  apply(object, old, plan, { placement, anchorMs, repeat });
}

/** In the hour after the skipped one, two wall times have the same instant. `preferredMs` is used if it is one. */
function wallOf({ zone = UTC }: CalendarTime, instantMs: number, preferredMs: number): number {
  return toInstant(zone, preferredMs) === instantMs ? preferredMs : toWall(zone, instantMs);
}

export function wallOfOccurrence({ timing }: Series, idMs: number): number {
  const { start } = present(timing, 'An event has a start');
  return wallOf(start, idMs, startOfDay(toWall(start.zone ?? UTC, idMs)) + start.wallMs - startOfDay(start.wallMs));
}

function newStart(form: CalendarTime, { startMs, isStartSkipped }: Placement, fromMs: number): CalendarTime {
  const preferredMs = isStartSkipped ? toWall(form.zone ?? UTC, startMs - DAY_MS) + DAY_MS : fromMs;
  return { ...form, wallMs: wallOf(form, startMs, preferredMs) };
}

export function removeComponents({ root }: CalendarObject, removed: ReadonlySet<Jcal>): void {
  jcalOf(root)[2] = jcalOf(root)[2].filter((component) => !removed.has(component));
}

function shifted(repeat: Repeat, daysMs: number): Repeat {
  // 4 January 1970 was a Sunday.
  const weekdays = repeat.weekdays.map((day) => weekdayOf((day + 3) * DAY_MS + daysMs));
  return { ...repeat, weekdays, ...(repeat.until && { until: printWall(parseWall(repeat.until) + daysMs, true) }) };
}

function hasSameDays(one: Repeat, other: Repeat | null): boolean {
  return new Set(one.weekdays).symmetricDifference(new Set(other?.weekdays)).size === 0;
}

function planRepeat(repeat: Repeat, before: Repeat | null, old: Series, shift: Shift): Plan {
  const { fromMs, to, daysMs, hasAnchor } = shift;
  const oldFirstMs = startOfDay(old.timing?.start.wallMs ?? fromMs);
  const firstMs = firstDayOf(repeat, oldFirstMs, startOfDay(fromMs), startOfDay(to.wallMs));
  if (repeat.until !== undefined && !(parseWall(repeat.until) >= firstMs))
    throw invalidEvent('the series ends before its first occurrence. Choose a later end');
  const rule = ruleOf(repeat, to);
  // The start of the week decides which days of a fortnight belong together.
  if (repeat.frequency === 'WEEKLY' && repeat.interval > 1 && repeat.weekdays.length > 1) {
    const hasMoved = !hasSameDays(repeat, before);
    rule['wkst'] = weekdayOf(((old.rules[0]?.rule.weekStart ?? 1) + 3) * DAY_MS + (hasMoved ? daysMs : 0)) + 1;
  }
  const isOneWeekday = repeat.weekdays.length === 1 && before?.weekdays.length === 1;
  const timeMs = to.wallMs - startOfDay(to.wallMs);
  const plan = { startMs: firstMs + timeMs, rules: [rule], dates: [] };
  // An exclusion for a holiday stays when the series only starts some whole periods earlier or later.
  const within = (moved: number, period: number): number => (hasAnchor ? moved : moved % (period * repeat.interval));
  const periodMonths = { DAILY: 0, WEEKLY: 0, MONTHLY: 1, YEARLY: 12 }[repeat.frequency];
  if (periodMonths > 0 && before?.frequency === repeat.frequency) {
    const months = within(monthOf(firstMs) - monthOf(oldFirstMs), periodMonths);
    return { ...plan, follow: (ms) => wallOfDate(0, monthOf(ms) + months, 16) + timeMs, reachMs: 15 * DAY_MS };
  }
  const isWeekly = repeat.frequency === 'WEEKLY' && before?.frequency === 'WEEKLY';
  const movedMs = within(
    isWeekly && isOneWeekday ? firstMs - oldFirstMs : daysMs,
    repeat.frequency === 'DAILY' ? DAY_MS : 7 * DAY_MS,
  );
  // Unless all weekdays move alike, the exceptions on a weekday that remains stay on it.
  const movesAlike = !isWeekly || isOneWeekday || hasSameDays(repeat, shifted(before, daysMs));
  const weeksMs = Math.trunc(movedMs / (7 * DAY_MS)) * 7 * DAY_MS;
  const moveOf = (ms: number): number => (!movesAlike && repeat.weekdays.includes(weekdayOf(ms)) ? weeksMs : movedMs);
  return { ...plan, follow: (ms) => startOfDay(ms) + moveOf(ms) + timeMs, reachMs: 0 };
}

function planCustom(master: Jcal, old: Series, { fromMs, to, daysMs }: Shift): Plan {
  const { start } = present(old.timing, 'An event has a start');
  const follow = (wallMs: number): number => (to.isDate ? startOfDay(wallMs) + daysMs : wallMs + to.wallMs - fromMs);
  const rules = propertiesOf(master, 'rrule').map((property, at) => {
    const parts = property[3] as RuleParts;
    const fixed = Object.keys(parts).filter((name) => name.startsWith('by'));
    const hasFixedTimes = fixed.some((name) => ['byhour', 'byminute', 'bysecond'].includes(name));
    if ((daysMs !== 0 && fixed.length > 0) || (hasFixedTimes && to.wallMs !== fromMs))
      throw invalidEvent('its rule has fixed days or times. Move single occurrences, or choose another repetition');
    const untilMs = old.rules[at]?.rule.untilMs ?? LAST_WALL_MS;
    return untilMs < LAST_WALL_MS ? { ...parts, until: untilValue(to, follow(untilMs)) } : parts;
  });
  const dates = old.dates.slice(0, -1).map((date) => follow(wallOfOccurrence(old, instantOfTime(date.start, UTC))));
  return { startMs: follow(start.wallMs), rules, dates, follow, reachMs: 0 };
}

/** Gives the new wall time of an old occurrence, or undefined if the new series has none for it. */
function successors(plan: Plan, rules: readonly Rule[], { budget }: Series): (wallMs: number) => number | undefined {
  const dates = new Set([plan.startMs, ...plan.dates]);
  return (oldMs) => {
    const wallMs = plan.follow(oldMs);
    if (dates.has(wallMs)) return wallMs;
    const [fromMs, toMs] = [wallMs - plan.reachMs, wallMs + plan.reachMs];
    const near = rules.flatMap((rule) => [...ruleTimes(rule, fromMs, Math.min(toMs, lastTimeOf(rule)), budget)]);
    return near.find((ms) => ms >= fromMs && ms <= toMs);
  };
}

function apply(object: CalendarObject, old: Series, plan: Plan, { placement, anchorMs }: Rescheduling): void {
  const [root, master] = [object.root, jcalOf(present(object.master, 'A series has a master'))];
  const { isDate, zone = UTC } = readTime(placement.model, root);
  const oldTime = ownTimeOf(master, root, UTC);
  const property = (name: string, wallMs: number) => propertyLike(placement.model, root, name, toInstant(zone, wallMs));
  const rrules = plan.rules.map((parts): JcalProperty => ['rrule', {}, 'recur', parts]);
  const rules = rrules.map((rrule) => readRule(rrule, { wallMs: plan.startMs, isDate }, (ms) => toWall(zone, ms)));
  const successor = successors(plan, rules, old);
  const exclusions = propertiesOf(master, 'exdate').flatMap((exdate) =>
    exdate
      .slice(3)
      .flatMap((value) => successor(wallOfOccurrence(old, instantOfTime(old.aligned(exdate, value), UTC))) ?? []),
  );
  const [taken, orphans] = [new Set(exclusions), new Set<Jcal>()];
  for (const [component, idMs] of old.overrideIds) {
    const [override, wallMs] = [jcalOf(component), successor(wallOfOccurrence(old, idMs))];
    if (wallMs === undefined || taken.has(wallMs)) {
      orphans.add(override);
      continue;
    }
    taken.add(wallMs);
    const { startMs, endMs } = ownTimeOf(override, root, UTC);
    const hasUsualTime = startMs === idMs && endMs - startMs === oldTime.endMs - oldTime.startMs;
    if (idMs === anchorMs) place(override, root, placement);
    else if (hasUsualTime) place(override, root, { ...placement, startMs: toInstant(zone, wallMs) });
    const id = property('recurrence-id', wallMs);
    if (old.stretches.has(component)) id[1]['range'] = 'THISANDFUTURE';
    replaceProperties(override, ['recurrence-id'], id);
  }
  removeComponents(object, orphans);
  placeSeries(master, root, placement, plan.startMs);
  const dates = [...plan.dates.map((ms) => property('rdate', ms)), ...exclusions.map((ms) => property('exdate', ms))];
  replaceProperties(master, ['rrule', 'rdate', 'exdate'], ...rrules, ...dates);
}
