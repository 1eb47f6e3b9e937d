/** The offsets of a zone that only its VTIMEZONE describes, such as Outlook's "Customized Time Zone". */
import { hash } from 'node:crypto';
import { BoundedMap } from '../base/bounded-map.ts';
import { SECOND_MS } from '../base/units.ts';
import { Budget, unlessTooMany } from './budget.ts';
import { type Jcal, propertiesOf, propertyOf, refusal, textOf } from './jcal.ts';
import { calendarLimits } from './limits.ts';
import { readRule } from './rule.ts';
import { ruleTimes } from './rule-times.ts';
import { CYCLE_MS, parseWall, wallOfDate } from './wall-time.ts';

/** Exchange's rules begin in 1601. Later years repeat the table's last 400. */
const TABLE_START_MS = wallOfDate(1900, 0);
const TABLE_END_MS = wallOfDate(2100, 0) + CYCLE_MS;

interface Transition {
  readonly atMs: number;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Reads +01:00 or -00:44:30. */
export function parseOffset(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.slice(1).split(':').map(Number);
  return (text.startsWith('+') ? 1 : -1) * (hours * 3600 + minutes * 60 + seconds) * SECOND_MS;
}

function transitionsOf(observance: Jcal): Transition[] {
  const [from, to] = [propertyOf(observance, 'tzoffsetfrom'), propertyOf(observance, 'tzoffsetto')];
  const wallMs = parseWall(textOf(observance, 'dtstart'));
  if (from?.[2] !== 'utc-offset' || to?.[2] !== 'utc-offset' || Number.isNaN(wallMs))
    throw refusal('a VTIMEZONE lacks DTSTART, TZOFFSETFROM or TZOFFSETTO');
  const [fromMs, toMs] = [parseOffset(String(from[3])), parseOffset(String(to[3]))];
  const dates = propertiesOf(observance, 'rdate').flatMap((property) => property.slice(3));
  const onsets = [wallMs, ...dates.map((date) => parseWall([date].flat()[0]))];
  for (const property of propertiesOf(observance, 'rrule')) {
    const rule = readRule(property, { wallMs, isDate: false }, (ms) => ms + fromMs);
    if (rule.months !== 12 || !rule.days.flat().every((parts) => /;BYMONTH=\d+$/.test(parts)))
      throw refusal('a VTIMEZONE has a rule that is not a yearly change');
    const budget = new Budget(calendarLimits.zoneRuleSteps);
    const isCounted = Number.isFinite(rule.count);
    const times = ruleTimes(rule, isCounted ? wallMs : TABLE_START_MS, TABLE_END_MS, budget);
    for (const time of times.take(rule.count - 1)) onsets.push(time);
  }
  return onsets.map((onset) => ({ atMs: onset - fromMs, fromMs, toMs }));
}

const tables = new BoundedMap<string, Transition[]>(calendarLimits.cachedZoneTransitions, {
  weightOf: (table) => table.length + 1,
});

function tableOf(observances: readonly Jcal[]): Transition[] {
  const key = hash('sha256', JSON.stringify(observances));
  const build = () => observances.flatMap(transitionsOf).sort((a, b) => a.atMs - b.atMs);
  const refuse = (): never => {
    throw refusal('a VTIMEZONE has too many changes');
  };
  const table = tables.get(key) ?? unlessTooMany(build, refuse);
  tables.set(key, table);
  return table;
}

/** Undefined for a VTIMEZONE without STANDARD and DAYLIGHT. */
export function customOffsets(vtimezone: Jcal): ((instantMs: number) => number) | undefined {
  const table = tableOf(vtimezone[2].filter(([name]) => name === 'standard' || name === 'daylight'));
  const first = table[0];
  if (first === undefined) return undefined;
  return (instantMs) => {
    const ms = instantMs - Math.max(0, Math.ceil((instantMs - TABLE_END_MS) / CYCLE_MS)) * CYCLE_MS;
    let [low, high] = [0, table.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((table[middle] ?? first).atMs <= ms) low = middle + 1;
      else high = middle;
    }
    return table[low - 1]?.toMs ?? first.fromMs;
  };
}
