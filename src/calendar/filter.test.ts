import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import * as v from 'valibot';
import { runToEnd } from '../base/async/turns.ts';
import { sampled } from '../base/testing/sample.ts';
import { matchesFilter } from './filter.ts';
import { ALL_TIME, type CalendarFilter, calendarFilter, type PropFilter } from './filter-schema.ts';
import { selectData } from './partial-data.ts';
import { preselect, summarise } from './summary.ts';
import { at, between, event, exchangeZone, objectOf, task } from './testing/sample-objects.ts';
import { COLLATIONS, containsText } from './text-match.ts';

const inCalendar = (...comps: CalendarFilter[]): CalendarFilter => ({ name: 'VCALENDAR', comps });
const hoursOf = (start: number, end: number) => ({
  startMs: at('2027-01-04') + start * 3_600_000,
  endMs: at('2027-01-04') + end * 3_600_000,
});
const [NINE, TEN] = ['20270104T090000Z', '20270104T100000Z'];

test('filter: time ranges at the edges: the tables of RFC 4791 9.9', () => {
  // Whether 8–9, 9–10 and 10–11 o'clock match.
  const table = [
    [event(`DTSTART:${NINE}|DTEND:${TEN}`), '-x-'],
    [event(`DTSTART:${NINE}`), '-x-'],
    [event('DTSTART;VALUE=DATE:20270104'), 'xxx'],
    [task(`DTSTART:${NINE}|DURATION:PT1H`), '-xx'],
    [task(`DTSTART:${NINE}|DUE:${TEN}`), '-x-'],
    [task(`DTSTART:${NINE}`), '-x-'],
    [task(`DUE:${NINE}`), 'x--'],
    [task(`COMPLETED:${NINE}`), 'xx-'],
    [task(`CREATED:${NINE}|COMPLETED:${TEN}`), 'xxx'],
    [task(`CREATED:${NINE}`), '-xx'],
    [task('SUMMARY:a'), 'xxx'],
    [`BEGIN:VJOURNAL|UID:a|DTSTART:${TEN}|END:VJOURNAL`, '--x'],
    ['BEGIN:VJOURNAL|UID:a|END:VJOURNAL', '---'],
  ];
  for (const [text = '', expected] of table) {
    const object = objectOf(text);
    const filters = [8, 9, 10].map((hour) =>
      inCalendar({ name: object.componentType, timeRange: hoursOf(hour, hour + 1) }),
    );
    assert.equal(filters.map((filter) => (matchesFilter(object, filter) ? 'x' : '-')).join(''), expected, text);
  }
});

test('filter: alarms of a series that began years ago: match when they ring', () => {
  const table = [
    ['TRIGGER:-PT15M', 'x--'],
    ['TRIGGER;RELATED=END:PT0S', '--x'],
    ['TRIGGER:-PT30M|REPEAT:1|DURATION:PT2H', 'x-x'],
    [`TRIGGER;VALUE=DATE-TIME:${NINE}`, '-x-'],
  ];
  for (const [alarm = '', expected] of table) {
    const object = objectOf(
      event(`DTSTART:20150101T090000Z|DURATION:PT1H|RRULE:FREQ=DAILY|BEGIN:VALARM|${alarm}|END:VALARM`),
    );
    const rings = (hour: number) =>
      matchesFilter(
        object,
        inCalendar({ name: 'VEVENT', comps: [{ name: 'VALARM', timeRange: hoursOf(hour, hour + 1) }] }),
      );
    assert.equal([8, 9, 10].map((hour) => (rings(hour) ? 'x' : '-')).join(''), expected, alarm);
  }
});

test('filter: open ranges and floating zones: decided exactly', () => {
  const from2030 = inCalendar({ name: 'VEVENT', timeRange: { ...ALL_TIME, startMs: at('2030-01-01') } });
  const matches = (rule: string) => matchesFilter(objectOf(event(`DTSTART:${NINE}|RRULE:FREQ=${rule}`)), from2030);
  assert.deepEqual(['HOURLY', 'DAILY;COUNT=900', 'DAILY;BYMONTH=2;BYMONTHDAY=30'].map(matches), [true, false, false]);
  const [floating, eight] = [objectOf(event('DTSTART:20270104T090000')), hoursOf(8, 9)];
  const inZone = (zone: string) => matchesFilter(floating, inCalendar({ name: 'VEVENT', timeRange: eight }), zone);
  assert.deepEqual(['UTC', 'Europe/Oslo'].map(inZone), [false, true]);
});

test('filter: properties, parameters and collations: RFC 4791 9.7', () => {
  const attendees = 'ATTENDEE;PARTSTAT=ACCEPTED:mailto:a@b.test|ATTENDEE:mailto:c@b.test';
  const object = objectOf(event(`DTSTART:${NINE}|SUMMARY:Café\\, Lunch|${attendees}`));
  const accepted = [{ name: 'PARTSTAT', textMatch: { text: 'accepted' } }];
  const table: [PropFilter, boolean][] = [
    [{ name: 'summary', textMatch: { text: 'é, LUNCH' } }, true],
    [{ name: 'SUMMARY', textMatch: { text: 'CAFÉ' } }, false],
    [{ name: 'SUMMARY', textMatch: { text: 'CAFÉ', collation: 'i;unicode-casemap' } }, true],
    [{ name: 'SUMMARY', textMatch: { text: 'lunch', collation: 'i;octet' } }, false],
    [{ name: 'SUMMARY', textMatch: { text: 'dinner', negate: true } }, true],
    [{ name: 'STATUS', textMatch: { text: 'CANCELLED', negate: true } }, false],
    [{ name: 'STATUS', isNotDefined: true }, true],
    [{ name: 'ATTENDEE', textMatch: { text: 'a@b' }, params: accepted }, true],
    [{ name: 'ATTENDEE', textMatch: { text: 'c@b' }, params: accepted }, false],
    [{ name: 'ATTENDEE', textMatch: { text: 'c@b' }, params: [{ name: 'PARTSTAT', isNotDefined: true }] }, true],
    [{ name: 'DTSTART', textMatch: { text: '20270104T' }, timeRange: hoursOf(9, 10) }, true],
    [{ name: 'DTSTART', timeRange: hoursOf(8, 9) }, false],
  ];
  for (const [prop, expected] of table)
    assert.equal(matchesFilter(object, inCalendar({ name: 'VEVENT', props: [prop] })), expected, JSON.stringify(prop));
  assert.ok(matchesFilter(object, inCalendar({ name: 'VTODO', isNotDefined: true })));
});

test('filter: long keys in repetitive text: the same answer as includes', async () => {
  const text = (most: number) => fc.array(fc.constantFrom('a'.repeat(9), 'a', 'b'), { maxLength: most });
  const agrees = fc.property(text(40), text(6), (pieces, keyPieces) => {
    const [whole, key] = [pieces.join(''), keyPieces.join('')];
    return containsText(whole, key) === whole.includes(key);
  });
  await fc.assert(agrees, { seed: 1, numRuns: sampled(3_000) });
  const accented = 'xé̱'.repeat(100);
  assert.equal(COLLATIONS['i;unicode-casemap'](accented), accented.toUpperCase().normalize('NFKD'));
});

test('filter: too deep or too wide: the schema refuses it', () => {
  const wide = inCalendar(...Array.from({ length: 20 }, () => ({ name: 'VEVENT', props: [{ name: 'UID' }] })));
  const deep = [1, 2, 3, 4, 5].reduce((inner) => inCalendar(inner), inCalendar());
  assert.deepEqual(
    [inCalendar(), wide, deep].map((filter) => v.is(calendarFilter, filter)),
    [true, false, false],
  );
});

test('summary: a single event, a series and a private override: what the index can decide', () => {
  const single = summarise(objectOf(event(`DTSTART:${NINE}|DTEND:${TEN}|CLASS:PUBLIC`)));
  assert.deepEqual(single, { uid: 'one', component: 'VEVENT', ...hoursOf(9, 10), isExact: true, isPrivate: false });
  const master = event(`DTSTART:${NINE}|RRULE:FREQ=DAILY;COUNT=3`);
  const series = summarise(objectOf(master, event(`RECURRENCE-ID:${NINE}|CLASS:X-SECRET`)));
  assert.deepEqual([series.isExact, series.isPrivate, series.endMs], [false, true, at('2027-01-07T09:00')]);
  const [timeRange, props] = [hoursOf(9, 10), [{ name: 'UID' }]];
  const expected = { component: 'VEVENT', range: timeRange, isComplete: true };
  assert.deepEqual(preselect(inCalendar({ name: 'vevent', timeRange })), expected);
  assert.deepEqual(preselect(inCalendar({ name: 'VEVENT', timeRange, props })), { ...expected, isComplete: false });
  assert.deepEqual(preselect(inCalendar({ name: 'VEVENT', isNotDefined: true })), { isComplete: false });
});

const SERIES = objectOf(
  exchangeZone('Own'),
  event('SUMMARY:Usual|DTSTART;TZID=Own:20270327T090000|DURATION:PT1H|RRULE:FREQ=DAILY'),
  event('SUMMARY:Moved|RECURRENCE-ID;TZID=Own:20270329T090000|DTSTART;TZID=Own:20270601T120000'),
);

test('calendar data: expand: single occurrences in UTC, without rules and zones', () => {
  const lines = runToEnd(selectData(SERIES, { expand: between('2027-03-27', '2027-03-30') })).split('\r\n');
  const times = (day: string, hour: number) =>
    `DTSTART:202703${day}T0${hour}0000Z|DTEND:202703${day}T0${hour + 1}0000Z|RECURRENCE-ID:202703${day}T0${hour}0000Z`;
  const expected = [times('27', 8), times('28', 7)].map((own) => event(`SUMMARY:Usual|${own}`));
  assert.equal(lines.slice(3, -2).join('|'), expected.join('|'));
  const allDay = objectOf(event('DTSTART:20270101|RRULE:FREQ=YEARLY'));
  const text = runToEnd(selectData(allDay, { expand: between('2028-01-01', '2028-01-02') }, 'Asia/Tokyo'));
  assert.match(text, /DTSTART;VALUE=DATE:20280101\r\nDTEND;VALUE=DATE:20280102\r\nRECURRENCE-ID;VALUE=DATE:20280101/);
});

test('calendar data: expanding a large event many times: refused', () => {
  const object = objectOf(event(`DTSTART:${NINE}|RRULE:FREQ=DAILY|DESCRIPTION:${'a'.repeat(100_000)}`));
  assert.throws(() => runToEnd(selectData(object, { expand: between('2027-01-01', '2028-01-01') })), {
    code: 'max-instances',
  });
});

test('calendar data: limit-recurrence-set: keeps an override for its old and its new time', () => {
  const keeps = (day: string) =>
    runToEnd(selectData(SERIES, { limitRecurrenceSet: between(day, `${day}T23:00`) })).includes('Moved');
  assert.deepEqual(['2027-03-28', '2027-03-29', '2027-06-01'].map(keeps), [false, true, true]);
});

test('calendar data: chosen components and properties: nothing else', () => {
  const props = [{ name: 'summary' }, { name: 'UID', noValue: true }];
  const text = runToEnd(
    selectData(SERIES, { comp: { name: 'VCALENDAR', props: [], comps: [{ name: 'VEVENT', props }] } }),
  );
  const expected = ['BEGIN:VCALENDAR', event('SUMMARY:Usual', ''), event('SUMMARY:Moved', ''), 'END:VCALENDAR|'];
  assert.equal(text.replaceAll('\r\n', '|'), expected.join('|'));
});
