/** Our occurrences of seeded series, compared with those of python3-dateutil, which shares no code with ours. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { DAY_MS, MINUTE_MS } from '../../src/base/units.ts';
import { occurrences } from '../../src/calendar/occurrences.ts';
import { summarise } from '../../src/calendar/summary.ts';
import { event, objectOf } from '../../src/calendar/testing/sample-objects.ts';
import { skipWithout } from '../support/skip-without.ts';

const SERIES = 400;
const ZONES = ['UTC', 'Europe/Oslo', 'America/New_York', 'Australia/Lord_Howe', 'Asia/Kolkata', 'America/Santiago'];
const WEEKDAYS = ['MO', 'TU', 'WE', 'TH', 'FR', 'SA', 'SU'];

/**
 * dateutil omits a DTSTART that is off the rule, whereas RFC 5545 3.3.10 counts it as the first occurrence. The script
 * adds it. It also picks the exceptions, because they must be occurrences. With fold=0, zoneinfo follows 3.3.5.
 */
const EXPAND = `
import datetime as d, itertools, json, sys, zoneinfo
from dateutil.rrule import rrulestr
def expand(series):
    start = d.datetime.strptime(series['start'], '%Y%m%dT%H%M%S').replace(tzinfo=zoneinfo.ZoneInfo(series['zone']))
    later = (time for time in rrulestr(series['rule'], dtstart=start) if time > start)
    times = itertools.islice(itertools.chain([start], later), series.get('count'))
    ms = lambda time: int(time.timestamp()) * 1000
    near = itertools.takewhile(lambda time: ms(time) < series['endMs'] + 86400000, times)
    found = sorted({ms(time) for time in near if series['startMs'] <= ms(time) < series['endMs']})
    excluded = found[1::5][:20]
    return {'excluded': excluded, 'starts': [time for time in found if time not in excluded]}
print(json.dumps([expand(series) for series in json.load(sys.stdin)]))
`;

const compact = (ms: number): string => new Date(ms).toISOString().replace(/[-:]|\..*/g, '');

/**
 * Every rule selects something, because dateutil searches until the year 9999. Weeks 52 and 53 are left to a unit test:
 * dateutil miscounts the previous year's weeks, and so puts 2 January 2011 in week 53.
 */
function seededSeries(seed: number) {
  const random = new SeededRandom(seed);
  const pick = <Item>(items: readonly Item[]): Item => items[random.below(items.length)] as Item;
  const several = (make: () => unknown) => [...new Set(Array.from({ length: 1 + random.below(3) }, make))].join();
  const signed = (most: number) => (1 + random.below(most)) * pick([1, 1, -1]);
  const [days, months] = [several(() => pick(WEEKDAYS)), several(() => 1 + random.below(12))];
  const every = `INTERVAL=${pick([1, 1, 2, 3, 5])};WKST=${pick(WEEKDAYS)}`;
  const shape = pick([
    `DAILY;${every}`,
    `DAILY;${every};BYDAY=${days};BYMONTH=${months}`,
    `DAILY;${every};BYHOUR=${several(() => random.below(4))};BYMINUTE=0,30`,
    `HOURLY;INTERVAL=${pick([5, 11, 25])};BYDAY=${days}`,
    `WEEKLY;${every}`,
    `WEEKLY;${every};BYDAY=${days}`,
    `WEEKLY;${every};BYDAY=${days};BYSETPOS=-1`,
    `MONTHLY;${every}`,
    `MONTHLY;${every};BYMONTHDAY=${several(() => signed(31))}`,
    `MONTHLY;${every};BYDAY=${several(() => signed(5) + pick(WEEKDAYS))}`,
    `MONTHLY;${every};BYDAY=${days};BYSETPOS=${several(() => signed(4))}`,
    `MONTHLY;BYDAY=${days};BYMONTHDAY=13,-1`,
    `YEARLY;${every}`,
    `YEARLY;${every};BYMONTH=${months}`,
    `YEARLY;${every};BYMONTH=${months};BYDAY=${signed(4)}${pick(WEEKDAYS)}`,
    `YEARLY;${every};BYDAY=${signed(52)}${pick(WEEKDAYS)}`,
    `YEARLY;${every};BYYEARDAY=${several(() => signed(366))}`,
    `YEARLY;${every};BYWEEKNO=${several(() => pick([1, -1, signed(51)]))};BYDAY=${days}`,
    `YEARLY;${every};BYMONTH=${months};BYDAY=${days};BYHOUR=9,15;BYSETPOS=${several(() => signed(8))}`,
  ]);
  const wallMs = Date.UTC(2008 + random.below(19), 0) + random.below(365 * 48) * 30 * MINUTE_MS;
  const startMs = wallMs + pick([-2, random.below(400), random.below(3000)]) * DAY_MS;
  const endMs = startMs + (shape.startsWith('YEARLY') ? 3000 : 400) * DAY_MS;
  const ending = pick(['none', 'none', 'count', 'until']);
  const until = ending === 'until' ? `;UNTIL=${compact(startMs + (3 + random.below(400)) * DAY_MS)}Z` : '';
  const count = ending === 'count' ? 1 + random.below(300) : undefined;
  return { seed, zone: pick(ZONES), start: compact(wallMs), rule: `FREQ=${shape}${until}`, count, startMs, endMs };
}

test('recurrence: seeded series with zones, exceptions and late windows: the same occurrences as dateutil', {
  // dateutil is unpacked with it.
  skip: skipWithout(['vdirsyncer']),
}, () => {
  const all = Array.from({ length: SERIES }, (_, seed) => seededSeries(seed));
  const options = { input: JSON.stringify(all), encoding: 'utf8', maxBuffer: 1e8 } as const;
  const { stdout, stderr } = spawnSync('/usr/bin/python3', ['-c', EXPAND], options);
  assert.equal(stderr, '');
  const answers = JSON.parse(stdout) as { excluded: number[]; starts: number[] }[];
  const disagreements = all.flatMap((series, index) => {
    const { excluded = [], starts = [] } = answers[index] ?? {};
    const rule = series.count === undefined ? series.rule : `${series.rule};COUNT=${series.count}`;
    const exceptions = excluded.map((ms) => `|EXDATE:${compact(ms)}Z`).join('');
    const object = objectOf(event(`DTSTART;TZID=${series.zone}:${series.start}|RRULE:${rule}${exceptions}`));
    const ours = occurrences(object, series).map(({ startMs }) => startMs);
    const bounds = summarise(object);
    assert.ok(
      ours.every((ms) => ms >= bounds.startMs && ms < bounds.endMs),
      `the summary of seed ${series.seed}`,
    );
    const only = (these: number[], those: number[]) => these.filter((ms) => !those.includes(ms)).map(compact);
    return ours.join() === starts.join() ? [] : [{ ...series, ours: only(ours, starts), theirs: only(starts, ours) }];
  });
  assert.deepEqual(disagreements, []);
  assert.ok(answers.filter(({ starts }) => starts.length > 0).length > SERIES * 0.7);
});
