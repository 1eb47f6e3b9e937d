import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCalendarObject } from '../calendar-object.ts';
import { summarise } from '../summary.ts';
import { calendarText, event, exchangeZone, shown } from '../testing/sample-objects.ts';
import { joinCalendar, splitCalendarFile } from './ics-file.ts';

const START = 'DTSTART:20270104T090000Z';
const CUSTOM = 'DTSTART;TZID=Customized Time Zone:20270104T090000';

function imported(text: string) {
  const items = [...splitCalendarFile(text)];
  return {
    details: items.find((item) => item.kind === 'calendar'),
    texts: items.flatMap((item) => (item.kind === 'object' ? [item.text] : [])),
    objects: items.flatMap((item) => (item.kind === 'object' ? [parseCalendarObject(item.text)] : [])),
    skips: items.flatMap((item) => (item.kind === 'skipped' ? [`${item.line} ${item.summary}: ${item.reason}`] : [])),
  };
}

const startsOf = (text: string) => imported(text).objects.map((object) => shown(summarise(object).startMs).slice(11));

test('import: overrides far from their master, in several VCALENDARs: one object for each UID, with its zones', () => {
  const header = 'METHOD:PUBLISH|X-WR-CALNAME:Work\\, mine|X-APPLE-CALENDAR-COLOR:#1badf8FF';
  const override = event('RECURRENCE-ID:20270105T080000Z|DTSTART;TZID=Europe/Oslo:20270105T120000');
  const first = calendarText(header, override, event(START, 'two'), exchangeZone('Unused'));
  const { details, objects, texts, skips } = imported(
    `${first}\ufeff${calendarText(event(`${CUSTOM}|RRULE:FREQ=DAILY`), exchangeZone())}`,
  );
  assert.deepEqual(details, { kind: 'calendar', name: 'Work, mine', colour: '#1BADF8' });
  assert.deepEqual(
    objects.map(({ uid, components }) => `${uid} ${components.length}`),
    ['one 2', 'two 1'],
  );
  assert.deepEqual(
    texts.map((text) => text.match(/^TZID:.*/gm)),
    [['TZID:Customized Time Zone', 'TZID:Europe/Oslo'], null],
  );
  assert.deepEqual(skips, []);
});

test('import: bad events and a truncated end: each is reported, and the others are imported', () => {
  const text = calendarText(
    event('SUMMARY:Bad date|DTSTART:20270230', 'a'),
    'BEGIN:VEVENT|SUMMARY:No end',
    event(`${START}|RRULE:FREQ=DAILY`),
    event('SUMMARY:Bad override|RECURRENCE-ID:20270105T090000Z|DTSTART:soon'),
    event(`SUMMARY:Huge|${START}|X:${'a'.repeat(3_000_000)}`, 'b'),
    event(`SUMMARY:Dense|${START}|RRULE:FREQ=SECONDLY`, 'c'),
    'BEGIN:VFREEBUSY|END:VFREEBUSY',
    event(`SUMMARY:Cut|${START}`, 'd'),
  );
  const { objects, skips } = imported(text.slice(0, -35));
  assert.deepEqual(
    objects.map(({ uid }) => uid),
    ['one'],
  );
  assert.deepEqual(skips, [
    '9 No end: END:VEVENT is missing',
    '22 Huge: it is too large',
    '34 : a calendar cannot hold a VFREEBUSY',
    '36 Cut: the file ends inside it',
    '4 Bad date: a line has an invalid DTSTART',
    '16 Bad override: a line has an invalid DTSTART',
    '28 Dense: its RRULE repeats too often',
  ]);
});

test('import: missing and duplicate UIDs: no event is lost, and a later export gives the same UIDs', () => {
  const file = (stamp: string) =>
    calendarText(
      `BEGIN:VEVENT|DTSTAMP:${stamp}|${START}|END:VEVENT`,
      event(`DTSTAMP:${stamp}|${START}|SUMMARY:a`, 'shared'),
      event(`DTSTAMP:${stamp}|${START}|SUMMARY:b`, 'shared'),
      event(`${START}|SUMMARY:new|SEQUENCE:2`),
      event(`${START}|SUMMARY:old|SEQUENCE:1`),
    );
  const [first, second] = [imported(file('20270101T000000Z')), imported(file('20270202T000000Z'))];
  const uids = first.objects.map(({ uid }) => uid);
  assert.equal(new Set(uids).size, 4);
  assert.deepEqual(
    second.objects.map(({ uid }) => uid),
    uids,
  );
  assert.match(first.skips.join(), /^\d+ old: [^,]*, or has a newer version of it$/);
});

test('import: broken folding, control characters and a broken VTIMEZONE: repaired', () => {
  const long = 'a'.repeat(66);
  const text = `SUMMARY:${long}|b\vc|DESCRIPTION:first|second line|https://a.test/|LOCATION:Ro|| om`;
  const zone = exchangeZone('Europe/Oslo').replace('END:STANDARD', '');
  const [object] = imported(calendarText(zone, event(`DTSTART;TZID=Europe/Oslo:20270104T090000|${text}`))).objects;
  const values = ['summary', 'description', 'location'].map((name) => object?.master?.getFirstPropertyValue(name));
  assert.deepEqual(values, [`${long}b c`, 'first\nsecond line\nhttps://a.test/', 'Room']);
});

test('import: a blank at the end of every line: the times and the status are read', () => {
  const text = calendarText(exchangeZone(), event(`${CUSTOM}|DURATION:PT1H|STATUS:CANCELLED`)).replaceAll('\r', ' \r');
  assert.deepEqual(startsOf(text), ['08:00']);
  assert.equal(imported(text).objects[0]?.master?.getFirstPropertyValue('status'), 'CANCELLED');
});

test('import: a TZID with a colon and without quotes, as Exchange writes it: the zone applies', () => {
  const name = '(UTC+01:00) Own\\, Other';
  const lines = `DTSTART;TZID=${name}:20270704T090000|DTEND;TZID=${name}:20270704T100000`;
  assert.deepEqual(startsOf(calendarText(exchangeZone(name), event(lines))), ['07:00']);
});

test("import: a raw line break in Apple's structured location: only that line is left out, and reported", () => {
  const place = 'X-APPLE-STRUCTURED-LOCATION;VALUE=URI;X-TITLE=1 Main St|USA:geo:1,2';
  const text = calendarText(event(`SUMMARY:Lunch|${START}|${place}`));
  assert.equal(imported(text).objects.length, 1);
  const warning = { kind: 'warning', line: 4, summary: 'Lunch', reason: 'a damaged X- property is left out' };
  assert.deepEqual([...splitCalendarFile(text)][0], warning);
});

test("import: Outlook's overrides omit what did not change: they get the title and place of their series", () => {
  const series = [
    event(`${START}|RRULE:FREQ=DAILY|SUMMARY;LANGUAGE=en:Usual|LOCATION:Room`),
    event('RECURRENCE-ID:20270105T090000Z|DTSTART:20270105T120000Z'),
    event('RECURRENCE-ID:20270106T090000Z|DTSTART:20270106T090000Z|SUMMARY:Own|LOCATION:'),
  ];
  const textsOf = (product: string) =>
    imported(calendarText(...series).replace('PRODID:test', `PRODID:${product}`)).objects[0]?.overrides.map((one) =>
      ['summary', 'location'].map((name) => one.getFirstPropertyValue(name)).join(),
    );
  assert.deepEqual(textsOf('-//Microsoft Corporation//Outlook 16.0 MIMEDIR//EN'), ['Usual,Room', 'Own,']);
  assert.deepEqual(textsOf('other'), [',', 'Own,']);
});

test('import: no iCalendar is refused, and a long file without events proceeds in steps', () => {
  for (const text of ['Name,Date\n', 'BEGIN:VCALENDAR\nVERSION:1.0\nEND:VCALENDAR'])
    assert.throws(() => imported(text), { code: 'valid-calendar-data' });
  assert.ok([...splitCalendarFile(calendarText('\n'.repeat(50_000)))].length > 10);
});

test('export: shared zones and two zones with one name: each is written once, and every time survives', async () => {
  const other = exchangeZone('Customized Time Zone', '+0500', '+0600');
  const zones = [exchangeZone(), other, exchangeZone(), other];
  const objects = zones.map((zone, index) => calendarText(zone, event(CUSTOM, `u${index}`)).replaceAll('\r', ''));
  const file = (await Array.fromAsync(joinCalendar(objects, { name: 'A, b\nEND:VCALENDAR', colour: '#112233' }))).join(
    '',
  );
  assert.equal(file.match(/BEGIN:VTIMEZONE\r\n/g)?.length, 2);
  assert.deepEqual(imported(file).details, { kind: 'calendar', name: 'A, b END:VCALENDAR', colour: '#112233' });
  for (const text of [file, objects.join('')]) assert.deepEqual(startsOf(text), ['08:00', '04:00', '08:00', '04:00']);
});

test("export: an event with another user's alarm: has only the owner's", async () => {
  const alarms = 'BEGIN:VALARM|TRIGGER:-PT5M|END:VALARM|BEGIN:VALARM|TRIGGER:-PT9M|X-HOLDFAST-USER:ab|END:VALARM';
  const file = (await Array.fromAsync(joinCalendar([calendarText(event(`${START}|${alarms}`))]))).join('');
  assert.deepEqual(file.match(/TRIGGER.*/g), ['TRIGGER:-PT5M']);
});
