import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DAY_MS } from '../base/units.ts';
import type { CalendarObject } from './calendar-object.ts';
import { ALL_TIME } from './filter-schema.ts';
import { occurrenceAt, occurrences, overrideFor } from './occurrences.ts';
import { at, between, event, objectOf, shown, task } from './testing/sample-objects.ts';

const OSLO = 'TZID=Europe/Oslo';
const DAILY = `DTSTART;${OSLO}:20270326T090000|DTEND;${OSLO}:20270326T100000|RRULE:FREQ=DAILY;COUNT=4`;

/** Month, day and time in UTC. */
function starts(object: CalendarObject, range = ALL_TIME): string[] {
  return occurrences(object, range).map(({ startMs }) => shown(startMs).slice(5));
}

const hours = (object: CalendarObject, zone = 'UTC'): number[] =>
  occurrences(object, ALL_TIME, zone).map(({ startMs, endMs }) => ((endMs - startMs) * 24) / DAY_MS);

test('occurrences: a series across the change to summer time: keeps its wall time', () => {
  assert.deepEqual(starts(objectOf(event(DAILY))), ['03-26T08:00', '03-27T08:00', '03-28T07:00', '03-29T07:00']);
});

test('occurrences: a time in the missing hour: moves forward, and appears once', () => {
  const nightly = objectOf(event(`DTSTART;${OSLO}:20270327T023000|RRULE:FREQ=DAILY;COUNT=3`));
  assert.deepEqual(starts(nightly), ['03-27T01:30', '03-28T01:30', '03-29T00:30']);
  const hourly = objectOf(event(`DTSTART;${OSLO}:20270328T010000|RRULE:FREQ=HOURLY;COUNT=4`));
  assert.deepEqual(starts(hourly), ['03-28T00:00', '03-28T01:00', '03-28T02:00']);
});

test('occurrences: DTSTART off the rule: counts as the first', () => {
  const object = objectOf(event('DTSTART:20270101T090000Z|RRULE:FREQ=WEEKLY;BYDAY=MO;COUNT=2'));
  assert.deepEqual(starts(object), ['01-01T09:00', '01-04T09:00']);
});

test('occurrences: a rule that never matches: only DTSTART, even in an open range', () => {
  for (const frequency of ['SECONDLY', 'DAILY', 'YEARLY']) {
    const object = objectOf(event(`DTSTART:20270101T090000Z|RRULE:FREQ=${frequency};BYMONTH=2;BYMONTHDAY=30`));
    assert.deepEqual(starts(object), ['01-01T09:00']);
  }
});

test('occurrences: an hourly series from the year 1: a late day is within the budget, and all time is refused', () => {
  const object = objectOf(event('DTSTART:00010101T000000Z|RRULE:FREQ=HOURLY'));
  assert.equal(starts(object, between('9000-01-01', '9000-01-02')).length, 24);
  assert.throws(() => starts(object), { code: 'max-instances' });
});

test('occurrences: weeks 52 and 53: each Thursday is in the week that its day of the year gives', () => {
  for (const week of [52, 53]) {
    const object = objectOf(event(`DTSTART:19990101|RRULE:FREQ=YEARLY;BYWEEKNO=${week};BYDAY=SU`));
    const expected: number[] = [];
    for (let thursday = at('2000-01-06'); thursday < at('2040-06-01'); thursday += 7 * DAY_MS) {
      const day = (thursday - Date.UTC(new Date(thursday).getUTCFullYear(), 0)) / DAY_MS;
      if (Math.floor(day / 7) + 1 === week) expected.push(thursday + 3 * DAY_MS);
    }
    const found = occurrences(object, between('2000-06-01', '2040-06-01')).map(({ startMs }) => startMs);
    assert.deepEqual(found, expected);
  }
});

test('occurrences: UNTIL as a date, in UTC or floating: includes its own day or time', () => {
  for (const until of ['20270328', '20270328T070000Z', '20270328T090000'])
    assert.equal(starts(objectOf(event(DAILY.replace('COUNT=4', `UNTIL=${until}`)))).at(-1), '03-28T07:00');
});

test('occurrences: lengths across the change: days follow the clock, hours and DTEND are exact', () => {
  const lasting = (end: string) => objectOf(event(`DTSTART;${OSLO}:20270326T120000|${end}|RRULE:FREQ=DAILY;COUNT=2`));
  assert.deepEqual(hours(lasting('DURATION:P1D')), [24, 23]);
  assert.deepEqual(hours(lasting('DURATION:PT24H')), [24, 24]);
  assert.deepEqual(hours(lasting(`DTEND;${OSLO}:20270327T120000`)), [24, 24]);
  assert.deepEqual(hours(objectOf(event('DTSTART;VALUE=DATE:20270328')), 'Europe/Oslo'), [23]);
});

test('occurrences: EXDATE in any form, RDATE and PERIOD: the set of RFC 5545', () => {
  const exceptions = 'EXDATE:20270326T080000Z,20270327T090000|EXDATE;VALUE=DATE:20270328';
  const additions = 'RDATE:20270329T070000Z|RDATE;VALUE=PERIOD:20270401T100000Z/PT3H,20270402T100000Z/20270402T120000Z';
  const object = objectOf(event(`${DAILY}|${exceptions}|${additions}`));
  assert.deepEqual(starts(object), ['03-29T07:00', '04-01T10:00', '04-02T10:00']);
  assert.deepEqual(hours(object), [1, 3, 2]);
});

test('occurrences: an override whose RECURRENCE-ID is in another zone: replaces its occurrence', () => {
  const moved = event('RECURRENCE-ID;TZID=America/New_York:20270327T040000|DTSTART:20270601T120000Z');
  const object = objectOf(moved, event(DAILY));
  assert.deepEqual(starts(object, between('2027-03-27', '2027-03-28')), []);
  assert.deepEqual(starts(object, between('2027-06-01', '2027-06-02')), ['06-01T12:00']);
  assert.equal(overrideFor(object, at('2027-03-27T08:00')), object.overrides[0]);
  assert.deepEqual(starts(objectOf(moved)), ['06-01T12:00']);
});

test("occurrences: Exchange's midnight as the RECURRENCE-ID of an all-day series: names that day for everyone", () => {
  for (const id of [`;${OSLO}:20270102T000000`, ':20270101T230000Z', ':20270102T050000Z']) {
    const object = objectOf(
      event('DTSTART:20270101|RRULE:FREQ=DAILY;COUNT=2'),
      event(`RECURRENCE-ID${id}|DTSTART:20270109`),
    );
    assert.deepEqual(starts(object), ['01-01T00:00', '01-09T00:00']);
    assert.equal(occurrences(object, ALL_TIME, 'Asia/Tokyo')[1]?.recurrenceIdMs, at('2027-01-02'));
  }
});

test('occurrences: THISANDFUTURE: moves and changes the later ones, except those with their own override', () => {
  const object = objectOf(
    event(DAILY),
    event(`RECURRENCE-ID;RANGE=THISANDFUTURE;${OSLO}:20270327T090000|DTSTART;${OSLO}:20270427T110000|DURATION:PT2H`),
    event(`RECURRENCE-ID;${OSLO}:20270328T090000|DTSTART:20270328T200000Z`),
  );
  assert.deepEqual(starts(object), ['03-26T08:00', '03-28T20:00', '04-27T09:00', '04-29T09:00']);
  assert.deepEqual(starts(object, between('2027-04-29T10:30', '2027-05-01')), ['04-29T09:00']);
  assert.match(String(overrideFor(object, at('2027-03-29T07:00'))), /ID;TZID=Europe\/Oslo:20270329T09.*0429T11.*PT2H/s);
});

test('occurrences: a new override: has the form of its master and leaves the series as it was', () => {
  const cases = [
    [event(DAILY), '2027-03-28T07:00', `RECURRENCE-ID;${OSLO}:20270328T090000`, `DTEND;${OSLO}:20270328T100000`],
    [event('DTSTART:20270101|DTEND:20270103|RRULE:FREQ=YEARLY'), '2028-01-01', 'DTEND;VALUE=DATE:20280103'],
    [event('DTSTART:20270101T090000|RRULE:FREQ=DAILY'), '2027-01-02T09:00', 'RECURRENCE-ID:20270102T090000'],
    [task('DUE:20270101T090000Z|RRULE:FREQ=DAILY'), '2027-01-02T09:00', 'DUE:20270102T090000Z'],
  ];
  for (const [text = '', id = '', ...expected] of cases) {
    const object = objectOf(text);
    const lines = String(overrideFor(object, at(id))).split('\r\n');
    for (const line of expected) assert.ok(lines.includes(line), `${line} in ${lines.join('|')}`);
    assert.ok(!lines.some((line) => line.startsWith('RRULE')));
    const range = between('2027-01-01', '2028-02-01');
    assert.deepEqual(starts(objectOf(text, lines.join('|')), range), starts(object, range));
  }
});

test('occurrences: an id that is excluded, off the rule or after the end: not found', () => {
  const object = objectOf(event(`${DAILY}|EXDATE:20270327T080000Z`));
  for (const id of ['2027-03-27T08:00', '2027-03-28T08:00', '2027-03-30T07:00']) {
    assert.equal(occurrenceAt(object, at(id)), undefined);
    assert.throws(() => overrideFor(object, at(id)), { code: 'no-such-occurrence' });
  }
});
