import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCalendarObject } from '../calendar-object.ts';
import { busyPeriods } from '../free-busy.ts';
import { occurrences } from '../occurrences.ts';
import { splitCalendarFile } from './ics-file.ts';
import { type PublishedView, printPublished } from './published-event.ts';

const OWNER = 'anna@a.test';
const NOW_MS = Date.UTC(2027, 0, 1);
const YEAR = { startMs: NOW_MS, endMs: Date.UTC(2028, 0, 1) };
const START = 'DTSTART;TZID=Europe/Berlin:20270301T090000';
const WEEKLY = [START, 'DURATION:PT1H', 'RRULE:FREQ=WEEKLY;COUNT=6'];
const answered = (answer: string) => ['ORGANIZER:mailto:bo@a.test', `ATTENDEE;PARTSTAT=${answer}:mailto:${OWNER}`];
const override = (day: string, ...lines: string[]) => [
  `RECURRENCE-ID;TZID=Europe/Berlin:202703${day}T090000`,
  `DTSTART;TZID=Europe/Berlin:202703${day}T110000`,
  'DURATION:PT1H',
  ...lines,
];
const onward = (day: string, ...lines: string[]) =>
  override(day, ...lines).map((line) => line.replace('RECURRENCE-ID', '$&;RANGE=THISANDFUTURE'));

function objectOf(...events: string[][]) {
  const lines = events.flatMap((each) => ['BEGIN:VEVENT', 'UID:merger@corp.test', ...each, 'END:VEVENT']);
  return parseCalendarObject(['BEGIN:VCALENDAR', 'VERSION:2.0', ...lines, 'END:VCALENDAR', ''].join('\r\n'));
}

function published(detail: PublishedView['detail'], ...events: string[][]): string {
  const view = { detail, ownAddresses: [OWNER], salt: 'salt', modifiedMs: NOW_MS, nowMs: NOW_MS };
  return printPublished(objectOf(...events), view)?.replaceAll('\r\n ', '') ?? '';
}

const EVERYTHING = [
  'DTSTART;X-NOTE=hidden;TZID=Europe/Berlin:20270301T090000',
  'SUMMARY:Board',
  'DESCRIPTION:Agenda',
  'LOCATION:Attic',
  'ATTACH;FMTTYPE=text/plain:https://files.test/a',
  'ATTACH;ENCODING=BASE64;VALUE=BINARY:QUJD',
  'ORGANIZER;SENT-BY="mailto:hidden@a.test":mailto:bo@a.test',
  'ATTENDEE;CN=Cy;SCHEDULE-STATUS=1.2;X-TOKEN=hidden:mailto:cy@a.test',
  'X-HOLDFAST-NOTE:hidden',
  'COMMENT:hidden',
  'REQUEST-STATUS:2.0;hidden',
  'BEGIN:VALARM',
  'ACTION:DISPLAY',
  'DESCRIPTION:hidden',
  'TRIGGER:-PT5M',
  'END:VALARM',
];

test('published event: full details: has the text and the parties, but no alarm and nothing internal', () => {
  const text = published('full', EVERYTHING);
  for (const line of [
    'UID:merger@corp.test',
    'DTSTAMP:20270101T000000Z',
    START,
    'SUMMARY:Board',
    'DESCRIPTION:Agenda',
    'ATTENDEE;CN=Cy:mailto:cy@a.test',
    'ATTACH;ENCODING=BASE64;VALUE=BINARY:QUJD',
    'TZID:Europe/Berlin',
  ])
    assert.ok(text.includes(`\r\n${line}\r\n`), line);
  assert.doesNotMatch(text, /hidden|VALARM|SCHEDULE-/i);
});

test('published event: private, or free/busy only: has its time and a label, and not even its UID', () => {
  const cases = [
    ['full', 'CLASS:PRIVATE', 'Private'],
    ['full', 'CLASS:CONFIDENTIAL', 'Private'],
    ['freeBusy', 'CLASS:PUBLIC', 'Busy'],
    ['freeBusy', 'CLASS:PRIVATE', 'Busy'],
  ] as const;
  for (const [detail, line, label] of cases) {
    const event = /BEGIN:VEVENT\r\nUID:[0-9a-f]{32}\r\n(.*)\r\nEND:VEVENT/s.exec(
      published(detail, [line, ...EVERYTHING]),
    );
    assert.deepEqual(event?.[1]?.split('\r\n'), [
      'DTSTAMP:20270101T000000Z',
      START,
      'TRANSP:OPAQUE',
      `SUMMARY:${label}`,
    ]);
  }
});

test('published event: private parts of a series: hide themselves, and the overrides that they govern', () => {
  const summaries = (...events: string[][]) => published('full', ...events).match(/(?<=^SUMMARY:).*/gm);
  const [master, secret] = [
    [...WEEKLY, 'SUMMARY:Team'],
    ['SUMMARY:Doctor', 'CLASS:PRIVATE'],
  ];
  const repeated = override('22', 'SUMMARY:Doctor');
  assert.deepEqual(summaries(master, override('08', ...secret), override('15', 'SUMMARY:Late')), [
    'Team',
    'Private',
    'Late',
  ]);
  assert.deepEqual(summaries([...WEEKLY, ...secret], repeated), ['Private', 'Private']);
  assert.deepEqual(summaries(master, onward('08', ...secret), repeated), Array(6).fill('Private'));
  assert.deepEqual(summaries(override('08', ...secret), repeated), ['Private', 'Private']);
});

test('published event: free/busy of series with free, cancelled and declined parts: is exactly the busy time', () => {
  const free = [['TRANSP:TRANSPARENT'], ['STATUS:CANCELLED'], answered('DECLINED')];
  for (const lines of free) {
    assert.equal(published('freeBusy', [...WEEKLY, ...lines]), '');
    for (const events of [
      [WEEKLY, override('08', ...lines), override('29')],
      [[...WEEKLY, ...lines], override('08'), override('15'), override('22', ...lines)],
      [WEEKLY, onward('15', ...lines), override('29')],
      [[...WEEKLY, ...lines], onward('15')],
      [override('08'), override('15', ...lines), ['RECURRENCE-ID:20270322T080000Z', 'DURATION:PT1H']],
      [
        ['DTSTART;VALUE=DATE:20270301', 'RRULE:FREQ=DAILY;COUNT=3'],
        ['RECURRENCE-ID;VALUE=DATE:20270302', ...lines],
      ],
    ]) {
      const text = published('freeBusy', ...events);
      const objects = [...splitCalendarFile(text)].flatMap((item) => (item.kind === 'object' ? item.text : []));
      const seen = objects.flatMap((each) => busyPeriods(parseCalendarObject(each), YEAR));
      assert.deepEqual(seen, busyPeriods(objectOf(...events), YEAR, { ownAddresses: [OWNER] }), text);
      assert.doesNotMatch(text, /TRANSPARENT|CANCELLED|mailto|merger/);
    }
  }
  assert.match(published('freeBusy', WEEKLY, override('08', 'STATUS:CANCELLED')), /^RRULE:FREQ=WEEKLY;COUNT=6/m);
  assert.match(published('freeBusy', [START, ...answered('NEEDS-ACTION')]), /^SUMMARY:Tentative/m);
});

const datesIn = (...objects: ReturnType<typeof objectOf>[]) =>
  objects
    .flatMap((object) => occurrences(object, { startMs: 0, endMs: YEAR.endMs }))
    .map(({ startMs, endMs, isAllDay, component }) =>
      [startMs, endMs, isAllDay, component.getFirstPropertyValue('summary')].join(),
    )
    .sort();
const objectsIn = (text: string) =>
  [...splitCalendarFile(text)].flatMap((item) => (item.kind === 'object' ? parseCalendarObject(item.text) : []));

test('published event: forms that Outlook or Google misread: become single events with the same dates', () => {
  const listed = [
    'RDATE;TZID=Europe/Berlin:20270308T090000,20270315T090000',
    'RDATE;VALUE=PERIOD:20190401T070000Z/PT3H',
  ];
  for (const events of [
    [[...EVERYTHING.slice(0, 2), 'DURATION:PT1H', ...listed]],
    [[START, 'DURATION:PT1H', ...listed, 'EXDATE:20270315T080000Z'], override('08', 'SUMMARY:Late')],
    [['DTSTART;VALUE=DATE:20270301', 'RDATE;VALUE=DATE:20270310']],
    [['DTSTART:20270301T090000', 'DTEND:20270301T100000', 'RDATE:20270310T120000']],
    [[...WEEKLY, 'SUMMARY:Team'], onward('15', 'SUMMARY:Later'), override('22', 'SUMMARY:Once')],
    [[START, 'DURATION:PT1H', 'RRULE:FREQ=WEEKLY'], onward('08'), onward('22', 'SUMMARY:Last')],
  ]) {
    const text = published('full', ...events);
    assert.doesNotMatch(text.replace(/BEGIN:VTIMEZONE.*END:VTIMEZONE/s, ''), /RDATE|RANGE|RECURRENCE-ID|hidden/);
    assert.deepEqual(datesIn(...objectsIn(text)), datesIn(objectOf(...events)));
  }
  assert.match(published('full', [...WEEKLY, ...listed]), /^RRULE:FREQ=WEEKLY;COUNT=6/m);
});

test('published event: a long or large series of such a form: has its coming dates, in a bounded file', () => {
  const large = [`DESCRIPTION:${'x'.repeat(200_000)}`, 'SUMMARY:Daily'];
  const since = (year: number) => [`DTSTART;TZID=Europe/Berlin:${year}0301T090000`, 'RRULE:FREQ=DAILY', ...large];
  for (const year of [2020, 1980]) {
    const text = published('full', since(year), onward('08', ...large));
    assert.ok(text.length < 2_000_000);
    const starts: string[] = text.match(/(?<=^DTSTART;TZID=Europe\/Berlin:)\d{8}/gm) ?? [];
    assert.equal(text.match(/^SUMMARY:Daily/gm)?.length, starts.length);
    assert.deepEqual([starts[0], starts.includes('20271231'), starts.length <= 500], ['20261201', true, true]);
  }
});

test('published event: zones without a VTIMEZONE: get one, or the time becomes floating', () => {
  const inZone = (tzid: string) => published('full', [`DTSTART;TZID="${tzid}":20270301T090000`]);
  assert.match(inZone('W. Europe Standard Time'), /TZID:W. Europe Standard Time.*TZOFFSETTO:\+0200/s);
  assert.match(inZone('GMT-0330'), /TZID:GMT-0330.*TZOFFSETTO:-0330\r/s);
  assert.match(inZone('Nowhere'), /^DTSTART:20270301T090000\r/m);
  assert.doesNotMatch(inZone('Nowhere'), /VTIMEZONE/);
});
