import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CalendarObject, parseCalendarObject, printCalendar } from '../calendar-object.ts';
import { occurrences } from '../occurrences.ts';
import { between, calendarText, event, exchangeZone, objectOf, shown } from '../testing/sample-objects.ts';
import { splitCalendarFile } from './ics-file.ts';
import { parseMessageObject } from './ics-message.ts';

/** Floating times are read in Tokyo, so that they differ from those in UTC. */
function spansOf(object: CalendarObject): string {
  const spans = occurrences(object, between('2027-01-01', '2028-01-01'), 'Asia/Tokyo');
  const print = ({ startMs, endMs, isAllDay }: (typeof spans)[number]) =>
    isAllDay ? `${(endMs - startMs) / 864e5} days` : shown(startMs).slice(5);
  return spans.map(print).join();
}

/** The times and the warnings of an import. A message must get the same times. */
function imported(...parts: string[]): string[] {
  const items = [...splitCalendarFile(calendarText(...parts))];
  const spans = items.flatMap((item) => (item.kind === 'object' ? spansOf(parseCalendarObject(item.text)) : []));
  assert.deepEqual([spansOf(parseMessageObject(calendarText('METHOD:REQUEST', ...parts)))], spans);
  return [...spans, ...items.flatMap((item) => ('reason' in item ? item.reason : []))];
}

const noonIn = (tzid: string): string => event(`DTSTART;TZID="${tzid}":20270701T120000`);

test("times: Outlook's labels of zones without a VTIMEZONE: follow summer time, and get a VTIMEZONE", () => {
  const labels = {
    '(UTC+01:00) Amsterdam, Berlin, Bern, Rome, Stockholm, Vienna': '10:00',
    '(UTC+01:00) Bruxelles, Copenhague, Madrid, Paris': '10:00',
    '(GMT+01.00) Sarajevo/Warsaw/Zagreb': '10:00',
    'Amsterdam, Berlin, Bern, Rom, Stockholm, Wien': '10:00',
    '(GMT) Greenwich Mean Time : Dublin, Edinburgh, Lisbon, London': '11:00',
    '(UTC+00:00) Monrovia, Reykjavik': '12:00',
    '(UTC) Coordinated Universal Time': '12:00',
    '(UTC-05:00) Eastern Time (US & Canada)': '16:00',
    '(UTC-05:00) Bogota, Lima, Quito': '17:00',
    'Pacific Time (US & Canada)': '19:00',
    '(UTC-07:00) Arizona': '19:00',
    '(UTC+09:30) Adelaide': '02:30',
    '(UTC+10:00) Canberra, Melbourne, Sydney': '02:00',
  };
  for (const [label, time] of Object.entries(labels)) {
    assert.deepEqual(imported(noonIn(label)), [`07-01T${time}`], label);
    assert.equal(spansOf(objectOf(noonIn(label))), `07-01T${time}`, label);
    assert.match(printCalendar(parseMessageObject(calendarText(noonIn(label))).root), /BEGIN:VTIMEZONE/, label);
  }
  const label = '(UTC+01:00) Berlin';
  assert.deepEqual(imported(exchangeZone(label, '+0300', '+0400'), noonIn(label)), ['07-01T08:00']);
});

test('times: a zone that nothing defines: the import reports how it reads it', () => {
  const doubtful = [
    ['Customized Time Zone', /^07-01T03:00,its time zone "Customized Time Zone" is unknown.*local times$/],
    ['(UTC+01:00) Nowhere', /^07-01T11:00,.*without summer time$/],
    ['(UTC+05:00) Berlin', /^07-01T07:00,.*without summer time$/],
    ['EST', /^07-01T17:00,.*without summer time$/],
    ['GMT+0200', /^07-01T10:00$/],
  ] as const;
  for (const [tzid, expected] of doubtful) assert.match(imported(noonIn(tzid)).join(), expected);
  assert.match(imported('BEGIN:VTIMEZONE|TZID:Empty|END:VTIMEZONE', noonIn('Empty')).join(), /is unknown/);
});

test('times: a time under VALUE=DATE, or with an offset: is that time, unless it spans whole days', () => {
  const cases = {
    'DTSTART;VALUE=DATE:20270701T090000Z|DTEND;VALUE=DATE:20270701T100000Z': '07-01T09:00',
    'DTSTART;VALUE=DATE;TZID=Europe/Oslo:20270701T090000': '07-01T07:00',
    'DTSTART;VALUE=DATE:20270701T000000Z|DTEND;VALUE=DATE:20270701T010000Z': '07-01T00:00',
    'DTSTART;VALUE=DATE:20270701T000000|DTEND;VALUE=DATE:20270703T000000': '2 days',
    'DTSTART;VALUE=DATE:20270701T000000|DTEND;VALUE=DATE:20270702T235959': '2 days',
    'DTSTART:20270701T090000+0200': '07-01T07:00',
    'DTSTART:20270701T090000-05:00': '07-01T14:00',
    'DTSTART:20270701t090000z': '07-01T09:00',
  };
  for (const [lines, expected] of Object.entries(cases)) assert.deepEqual(imported(event(lines)), [expected], lines);
  assert.equal(spansOf(objectOf(event('DTSTART;VALUE=DATE:20270701T090000Z'))), '07-01T09:00');
});

test('times: X-WR-TIMEZONE: is the zone of floating times only, and a series in UTC is reported', () => {
  const [oslo, rule] = ['X-WR-TIMEZONE:Europe/Oslo', 'RRULE:FREQ=MONTHLY;COUNT=3'];
  const moved = event('RECURRENCE-ID:20270501T090000|DTSTART:20270502T100000');
  assert.deepEqual(imported(oslo, moved, event(`DTSTART:20270301T090000|${rule}|EXDATE:20270401T090000`)), [
    '03-01T08:00,05-02T08:00',
  ]);
  assert.deepEqual(imported(oslo, event('DTSTART:20270701T090000Z')), ['07-01T09:00']);
  assert.deepEqual(imported(oslo, event('DTSTART;VALUE=DATE:20270701')), ['1 days']);
  assert.deepEqual(imported(oslo, noonIn('America/New_York')), ['07-01T16:00']);
  assert.match(imported(oslo, event(`DTSTART:20270301T090000Z|${rule}`)).join(), /05-01T09:00,it repeats in UTC/);
  assert.match(imported('X-WR-TIMEZONE:Nowhere', event('DTSTART:20270701T090000')).join(), /"Nowhere" is unknown/);
});

test('messages: the flaws that an import repairs: are repaired, but a truncated or double message is refused', () => {
  const [label, start] = ['(UTC+01:00) Own', 'DTSTART:20270701T100000Z'];
  const flawed = [
    event(`${start}|X-APPLE-STRUCTURED-LOCATION;VALUE=URI;X-TITLE=Mill Road\nNorthtown:geo:1,2`),
    event(`${start}|DESCRIPTION:first|second line`),
    `${exchangeZone(label)}|${event(`DTSTART;TZID=${label}:20270701T120000`)}`,
    `${exchangeZone('Europe/Oslo').replace('END:STANDARD', '')}|${noonIn('Europe/Oslo')}`,
  ];
  for (const text of flawed) {
    const object = parseMessageObject(calendarText('METHOD:REQUEST', text));
    assert.deepEqual([object.method, spansOf(object)], ['REQUEST', '07-01T10:00'], text);
  }
  const valid = calendarText('METHOD:REQUEST', event(`${start}|SUMMARY:a|own-name:b`));
  assert.match(printCalendar(parseMessageObject(valid).root), /SUMMARY:a\r\nOWN-NAME:b/);
  for (const text of [valid.slice(0, -15), valid.slice(0, -30), valid + valid])
    assert.throws(() => parseMessageObject(text), { code: 'valid-calendar-data' });
});
