import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { sampled } from '../base/testing/sample.ts';
import { parseCalendarObject, printCalendar } from './calendar-object.ts';
import { calendarLimits } from './limits.ts';
import { calendarText, event, exchangeZone, objectOf, task } from './testing/sample-objects.ts';

const START = 'DTSTART:20270104T090000Z';
const [DATA, RESOURCE] = ['valid-calendar-data', 'valid-calendar-object-resource'];
const withLines = (lines: string): string => calendarText(event(`${START}|${lines}`));
const many = (count: number, make: (index: number) => string, separator = '|'): string =>
  Array.from({ length: count }, (_, index) => make(index)).join(separator);
const inZone = (zone: string): string => calendarText(zone, event('DTSTART;TZID=Own:20270104T090000'));

test('calendar object: what real clients write: accepted', () => {
  const texts = [
    `\ufeff${withLines('SUMMARY:a').replaceAll('\r\n', '\n')}\n\n`,
    withLines('SUMMARY:a').trimEnd().toLowerCase().replace('t090000z', 'T090000Z'),
    calendarText(event('DTSTART;TZID=Nowhere:20270104T090000')),
    calendarText(event('DTSTART:20270104|RRULE:freq=weekly;byday=MO, TU;|EXDATE:')),
    calendarText(event(`RECURRENCE-ID:20270104T090000Z|${START}`)),
    calendarText(event(START, 'u'.repeat(1_000))),
    calendarText(task('SUMMARY:undated')),
    withLines('CREATED:0|ATTENDEE;CN=Doe, "Jo";MEMBER="mailto:a@b.test","mailto:c@b.test":mailto:jo@b.test'),
    withLines('RRULE:FREQ=SECONDLY;COUNT=100'),
    withLines('RRULE:FREQ=SECONDLY;UNTIL=20270104T091000Z'),
    withLines('RRULE:FREQ=DAILY;COUNT=999999'),
  ];
  for (const text of texts) assert.equal(parseCalendarObject(text).components.length, 1, text);
});

const REFUSED: readonly (readonly [situation: string, text: () => string, code: string, cause: RegExp])[] = [
  ['no iCalendar', () => 'hello', DATA, /line 1 is not a valid property/],
  ['two VCALENDARs', () => withLines('').repeat(2), DATA, /exactly one/],
  ['a truncated end', () => withLines('').slice(0, -15), DATA, /END:VCALENDAR is missing/],
  ['a wrong END', () => withLines('BEGIN:VALARM|END:VTODO'), DATA, /has no BEGIN/],
  ['deep nesting', () => withLines(many(10_000, () => 'BEGIN:X')), DATA, /nested too deeply/],
  ['a control character', () => withLines('SUMMARY:a\0'), DATA, /line 7 has a control/],
  ['thousands of parameters', () => withLines(`X${';A=b'.repeat(9_000)}:`), DATA, /line 7/],
  ['parameters behind odd quotes', () => withLines(`X;A="a",";B=":${'\\;C=d'.repeat(9_000)}":`), DATA, /line 7/],
  ['30 February', () => calendarText(event('DTSTART;VALUE=DATE:20270230')), DATA, /invalid DTSTART/],
  ['no DTSTART', () => calendarText(event('SUMMARY:a')), DATA, /no DTSTART/],
  ['no UID', () => calendarText(event(START, '')), DATA, /no UID/],
  ['an endless UID', () => calendarText(event(START, 'u'.repeat(5_000))), DATA, /UID has more/],
  ['two organisers', () => withLines('ORGANIZER:mailto:a@b.test|ORGANIZER:mailto:c@b.test'), DATA, /ORGANIZER/],
  ['a rule without FREQ', () => withLines('RRULE:COUNT=2'), DATA, /FREQ/],
  ['a lunar rule', () => withLines('RRULE:RSCALE=CHINESE;FREQ=YEARLY'), DATA, /RSCALE/],
  ['a zone that changes daily', () => inZone(exchangeZone('Own').replace('YEARLY', 'DAILY')), DATA, /VTIMEZONE/],
  ['a zone with many changes', () => inZone(exchangeZone('Own').replace('-1SU', 'SU,MO,TU,WE')), DATA, /VTIMEZONE/],
  ['METHOD', () => calendarText('METHOD:PUBLISH', event(START)), RESOURCE, /METHOD/],
  ['two UIDs', () => calendarText(event(START), event(START, 'two')), RESOURCE, /different UIDs/],
  ['two masters', () => calendarText(event(START), event(START)), RESOURCE, /no RECURRENCE-ID/],
  ['an event and a task', () => calendarText(event(START), task(START)), RESOURCE, /both/],
  [
    'one RECURRENCE-ID in two zones',
    () =>
      calendarText(event('RECURRENCE-ID:20270104T090000Z'), event('RECURRENCE-ID;TZID=Europe/Oslo:20270104T100000')),
    RESOURCE,
    /same RECURRENCE-ID/,
  ],
  ['VFREEBUSY', () => calendarText('BEGIN:VFREEBUSY|END:VFREEBUSY'), 'supported-calendar-component', /VFREEBUSY/],
  ['too many bytes', () => withLines(`X:${'é'.repeat(calendarLimits.objectBytes / 2)}`), 'max-resource-size', /bytes/],
  ['too many lines', () => withLines(many(30_000, () => 'X:')), 'max-resource-size', /lines/],
  ['too many values', () => withLines(`CATEGORIES:${','.repeat(100_000)}`), 'max-resource-size', /values/],
  ['a rule for every second', () => withLines('RRULE:FREQ=SECONDLY'), 'max-instances', /too often/],
  ['every second for a year', () => withLines('RRULE:FREQ=SECONDLY;UNTIL=20280101'), 'max-instances', /too often/],
  [
    'a daily rule for every minute',
    () => withLines(`RRULE:FREQ=DAILY;BYHOUR=${many(24, String, ',')};BYMINUTE=${many(60, String, ',')}`),
    'max-instances',
    /too often/,
  ],
  ['hours that never come', () => withLines('RRULE:FREQ=HOURLY;INTERVAL=2;BYHOUR=4'), 'max-instances', /no occurrence/],
  ['too many dates', () => withLines(many(7_000, () => 'RDATE:20270105T090000Z')), 'max-instances', /dates/],
  ['too many attendees', () => withLines(many(1_001, () => 'ATTENDEE:a')), 'max-attendees-per-instance', /attendees/],
];

for (const [situation, text, code, message] of REFUSED) {
  test(`calendar object: ${situation}: refused with ${code}`, () => {
    assert.throws(() => parseCalendarObject(text()), { code, message });
  });
}

test('calendar object: a reply without DTSTART and with a control character: accepted as a message', () => {
  const reply = parseCalendarObject(calendarText('METHOD:reply', event('COMMENT:a\vb')), { allowMethod: true });
  assert.equal(reply.method, 'REPLY');
  assert.equal(reply.master?.getFirstPropertyValue('comment'), 'a b');
});

test('calendar object: any text in a value and a parameter: printed within 75 octets and read back', async () => {
  const text = fc.string({ unit: fc.constantFrom('😀', ...'a é€\\;:,"^\n'.split('')), size: 'large', maxLength: 200 });
  const property = fc.property(text, (value) => {
    const { root, master } = objectOf(event(START));
    master?.addPropertyWithValue('summary', value).setParameter('x-note', value);
    const printed = printCalendar(root);
    assert.ok(printed.split('\r\n').every((line) => Buffer.byteLength(line) <= 75 && line.isWellFormed()));
    const summary = parseCalendarObject(printed).master?.getFirstProperty('summary');
    assert.deepEqual([summary?.getFirstValue(), summary?.getParameter('x-note')], [value, value]);
  });
  await fc.assert(property, { seed: 1, numRuns: sampled(300) });
});

test('calendar object: a long list as the last parameter: the value begins after it', () => {
  const members = many(10, (index) => `"mailto:g${index}@b.test"`, ',');
  const { master } = objectOf(event(`${START}|ATTENDEE;CN=Doe\\, Jo;MEMBER=${members}:mailto:jo@b.test`));
  const attendee = master?.getFirstProperty('attendee');
  assert.deepEqual([attendee?.getFirstValue(), attendee?.getParameter('cn')], ['mailto:jo@b.test', 'Doe, Jo']);
  assert.equal(attendee?.getParameter('member').length, 10);
});

test('calendar object: a line break in a value without escapes: cannot add a property', () => {
  const { root, master } = objectOf(event(START));
  master?.addPropertyWithValue('url', 'https://a.test/\r\nATTENDEE:mailto:x@b.test');
  assert.equal(parseCalendarObject(printCalendar(root)).master?.hasProperty('attendee'), false);
});
