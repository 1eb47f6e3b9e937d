import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../base/random.ts';
import { DAY_MS, HOUR_MS } from '../../base/units.ts';
import { parseCalendarObject } from '../calendar-object.ts';
import { jcalOf, textOf } from '../jcal.ts';
import { occurrences } from '../occurrences.ts';
import { parseWall, printWall } from '../wall-time.ts';
import { toInstant, toWall, vtimezoneOf } from '../zones.ts';
import { blankEvent, deleteOccurrences, editEvent } from './edit-event.ts';
import { knownZone } from './event-times.ts';
import type { EventChanges, Repeat } from './fields.ts';
import { alarmReader, readEvent } from './read-event.ts';

const ZONE = 'Europe/Berlin';
const berlin = knownZone(ZONE);
const editor = { owner: { name: 'Anna', addresses: ['anna@a.test'] }, viewerZone: ZONE, nowMs: Date.UTC(2027, 0) };
const YEARS = { startMs: Date.UTC(2026, 0), endMs: Date.UTC(2040, 0) };

/** `time` is "MM-DDTHH:MM" in 2027. */
const at = (time: string): number => toInstant(berlin, parseWall(`2027-${time}:00`));
const hourAt = (time: string) => ({ startMs: at(time), endMs: at(time) + HOUR_MS, isAllDay: false });
const weekly = (weekdays: number[], more: Partial<Repeat> = {}): Repeat => ({
  frequency: 'WEEKLY',
  interval: 1,
  weekdays,
  by: 'date',
  count: 4,
  ...more,
});

function create(changes: EventChanges): string {
  return editEvent(blankEvent('u', editor.nowMs), { scope: 'series' }, { title: 'A', ...changes }, editor);
}

function edit(text: string, scope: 'occurrence' | 'series', id: string | undefined, changes: EventChanges): string {
  return editEvent(parseCalendarObject(text), { scope, recurrenceIdMs: id ? at(id) : undefined }, changes, editor);
}

function remove(text: string, scope: 'occurrence' | 'following', id: string): string {
  return deleteOccurrences(parseCalendarObject(text), { scope, recurrenceIdMs: at(id) }, editor) ?? 'deleted';
}

function listed(text: string): string[] {
  return occurrences(parseCalendarObject(text), YEARS, ZONE).map(
    ({ startMs, component }) =>
      `${printWall(toWall(berlin, startMs)).slice(5, 16)} ${textOf(jcalOf(component), 'summary')}`,
  );
}

function foreign(...lines: string[]): string {
  const times = ['DTSTART;TZID=W. Europe Standard Time:20270309T100000', 'DURATION:PT1H'];
  const event = ['BEGIN:VEVENT', 'UID:u', 'DTSTAMP:20260101T000000Z', 'SUMMARY:A', ...times, ...lines, 'END:VEVENT'];
  return ['BEGIN:VCALENDAR', 'VERSION:2.0', 'X-ROOT:kept', ...event, 'END:VCALENDAR', ''].join('\r\n');
}

const fieldsOf = (text: string) => readEvent(parseCalendarObject(text), undefined, berlin).whole!;
const unfolded = (text: string): string[] => text.replaceAll('\r\n ', '').split('\r\n');

/** Tuesdays from 16 March, without 23 March, with another title on 30 March, and with 6 April moved. */
function withExceptions(): string {
  let text = remove(create({ time: hourAt('03-16T10:00'), repeat: weekly([2]) }), 'occurrence', '03-23T10:00');
  text = edit(text, 'occurrence', '03-30T10:00', { title: 'B' });
  return edit(text, 'occurrence', '04-06T10:00', { time: hourAt('04-08T15:00') });
}

test('editing: a new weekly meeting: has a VTIMEZONE, keeps its local time in summer, and reads back', () => {
  const room = { address: 'room@a.test', name: 'Room "1"; east', isRoom: true, isOptional: false };
  const fields = { title: 'a,b;\\c', notes: 'x\nEND:VEVENT', isPrivate: true, isFree: true, reminderMinutes: 15 };
  const text = create({ ...fields, time: hourAt('03-23T10:00'), repeat: weekly([2], { count: 2 }), invite: [room] });
  assert.match(text, /BEGIN:VTIMEZONE\r\nTZID:Europe\/Berlin/);
  const starts = occurrences(parseCalendarObject(text), YEARS).map(({ startMs }) => printWall(startMs));
  assert.deepEqual(starts, ['2027-03-23T09:00:00', '2027-03-30T08:00:00']);
  assert.partialDeepStrictEqual(fieldsOf(text), {
    ...fields,
    time: { ...hourAt('03-23T10:00'), zone: ZONE },
    repeat: weekly([2], { count: 2 }),
    organiser: { address: 'anna@a.test', name: 'Anna' },
    attendees: [{ ...room, answer: 'NEEDS-ACTION' }],
  });
});

test('editing: every zone that a browser may name: is known and has a VTIMEZONE', () => {
  assert.deepEqual(
    Intl.supportedValuesOf('timeZone').filter((name) => vtimezoneOf(name) === undefined),
    [],
  );
  assert.throws(() => create({ time: { ...hourAt('03-23T10:00'), zone: 'Mars/Olympus' } }), { code: 'ZoneUnknown' });
});

test("editing: another program's event: keeps what the form does not know, and loses copies of changed values", () => {
  const kept = [
    'X-CUSTOM;X-P=1:v',
    'ATTACH:https://a.test/f',
    'ATTENDEE;X-NUM=2;PARTSTAT=ACCEPTED:mailto:Ben@a.test',
    'RRULE:FREQ=MONTHLY;BYDAY=MO,TU;BYSETPOS=4',
  ];
  const alarm = ['BEGIN:VALARM', 'ACTION:EMAIL', 'TRIGGER:-P1D', 'END:VALARM'];
  const before = foreign(...kept, 'ORGANIZER:mailto:anna@a.test', 'DESCRIPTION:old', 'X-ALT-DESC:old', ...alarm);
  const lines = unfolded(
    edit(before, 'series', undefined, { notes: 'new', reminderMinutes: null, time: hourAt('03-09T11:00') }),
  );
  const changed = ['DESCRIPTION:new', 'SEQUENCE:1', 'DTSTART;TZID=W. Europe Standard Time:20270309T110000'];
  assert.deepEqual(
    [...kept, ...alarm, 'X-ROOT:kept', ...changed].filter((line) => !lines.includes(line)),
    [],
  );
  assert.doesNotMatch(lines.join(), /old/);
  assert.deepEqual(fieldsOf(before).customRule, { freq: ['MONTHLY'], byday: ['MO', 'TU'], bysetpos: ['4'] });
  assert.throws(() => edit(before, 'series', undefined, { time: hourAt('03-10T10:00') }), /fixed days/);
});

test("editing: Outlook's forms of common rules: are expressed in the form", () => {
  const repeatOf = (rule: string) => fieldsOf(foreign(`RRULE:${rule}`)).repeat;
  assert.partialDeepStrictEqual(repeatOf('FREQ=MONTHLY;BYDAY=TU;BYSETPOS=2'), { frequency: 'MONTHLY', by: 'weekday' });
  assert.partialDeepStrictEqual(repeatOf('FREQ=YEARLY;BYMONTH=3;BYMONTHDAY=9'), { frequency: 'YEARLY', by: 'date' });
  assert.partialDeepStrictEqual(repeatOf('FREQ=DAILY;BYDAY=MO,TU'), { frequency: 'WEEKLY', weekdays: [1, 2] });
  assert.equal(repeatOf('FREQ=WEEKLY;UNTIL=20270330T070000Z')?.until, '2027-03-29');
  for (const rule of [
    'FREQ=YEARLY;BYDAY=2TU',
    'FREQ=MONTHLY;BYDAY=-1TU',
    'FREQ=MONTHLY;BYMONTHDAY=9,10',
    'FREQ=HOURLY',
  ])
    assert.equal(repeatOf(rule), null, rule);
});

test('editing: a series is dragged: exclusions and changed occurrences follow, and a moved one stays', () => {
  const text = withExceptions();
  assert.deepEqual(listed(text), ['03-16T10:00 A', '03-30T10:00 B', '04-08T15:00 A']);
  const moved = edit(text, 'series', '03-30T10:00', { time: hourAt('03-28T09:00'), title: 'C' });
  assert.deepEqual(listed(moved), ['03-14T09:00 C', '03-28T09:00 B', '04-08T15:00 C']);
  const byWeek = edit(text, 'series', '03-30T10:00', { time: hourAt('04-06T10:00') });
  assert.deepEqual(listed(byWeek), ['03-23T10:00 A', '04-06T10:00 B', '04-08T15:00 A']);
  const byMoved = edit(text, 'series', '04-06T10:00', { time: hourAt('04-08T16:00') });
  assert.deepEqual(listed(byMoved), ['03-18T16:00 A', '04-01T16:00 B', '04-08T16:00 A']);
});

test('editing: a series gets another rule or start: exceptions stay where it still has occurrences', () => {
  const change = (changes: EventChanges) => listed(edit(withExceptions(), 'series', undefined, changes));
  assert.deepEqual(change({ repeat: weekly([5]) }), ['03-19T10:00 A', '04-02T10:00 B', '04-08T15:00 A']);
  assert.deepEqual(change({ repeat: weekly([2, 4]) }), ['03-16T10:00 A', '03-18T10:00 A', '03-25T10:00 A']);
  assert.deepEqual(change({ time: hourAt('03-09T10:00') }), ['03-09T10:00 A', '03-16T10:00 A', '03-30T10:00 B']);
  assert.deepEqual(change({ repeat: null }), ['03-16T10:00 A']);
  const allDay = { startMs: at('03-16T00:00'), endMs: at('03-17T00:00'), isAllDay: true };
  assert.deepEqual(change({ time: allDay }), ['03-16T00:00 A', '03-30T00:00 B', '04-08T15:00 A']);
  assert.throws(() => change({ repeat: weekly([2], { count: undefined, until: '2027-03-15' }) }), /ends before/);
});

test('editing: a monthly series is dragged: its rule follows, and its exclusion stays in its month', () => {
  const repeat = weekly([], { frequency: 'MONTHLY', by: 'weekday' });
  const text = remove(create({ time: hourAt('08-10T10:00'), repeat }), 'occurrence', '09-14T10:00');
  const moved = edit(text, 'series', '08-10T10:00', { time: hourAt('08-11T10:00') });
  assert.deepEqual(listed(moved), ['08-11T10:00 A', '10-13T10:00 A', '11-10T10:00 A']);
  const late = edit(text, 'series', undefined, { time: hourAt('08-31T10:00') });
  assert.deepEqual(listed(late), ['08-31T10:00 A', '10-26T10:00 A', '11-30T10:00 A']);
});

test('editing: random daily and weekly series are dragged: every occurrence moves alike', () => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = new SeededRandom(seed);
    const below = (limit: number): number => random.bytes(2).readUInt16BE() % limit;
    const end = below(2) ? { count: 8 } : { count: undefined, until: '2027-05-20' };
    const repeat = weekly([2, below(7), below(7)], {
      frequency: below(4) ? 'WEEKLY' : 'DAILY',
      interval: 1 + below(3),
      ...end,
    });
    const text = create({ time: hourAt('03-16T10:00'), repeat });
    const walls = (one: string) => listed(one).map((line) => parseWall(`2027-${line.slice(0, 11)}:00`));
    const [before, shiftMs] = [walls(text), (below(21) - 10) * DAY_MS + (below(9) - 4) * HOUR_MS];
    const name = (wallMs: number) => printWall(wallMs).slice(5, 16);
    const anchorMs = before[below(before.length)]!;
    const moved = edit(text, 'series', name(anchorMs), { time: hourAt(name(anchorMs + shiftMs)) });
    assert.deepEqual(
      walls(moved).map(name),
      before.map((ms) => name(ms + shiftMs)),
      `seed ${seed}`,
    );
  }
});

test("editing: a series is moved to begin in spring's skipped hour: only that occurrence is an hour later", () => {
  const text = create({ time: hourAt('03-27T10:00'), repeat: weekly([6], { count: 2 }) });
  const expected = ['03-28T03:30 A', '04-04T02:30 A'];
  const moved = edit(text, 'series', '04-03T10:00', { time: hourAt('04-04T02:30') });
  assert.deepEqual(listed(moved), expected);
  assert.match(moved, /DTSTART;TZID=Europe\/Berlin:20270328T023000\r\nDURATION:PT3600S/);
  const time = hourAt('03-28T03:30');
  assert.partialDeepStrictEqual(fieldsOf(moved).time, time);
  assert.deepEqual(listed(edit(text, 'series', undefined, { time: { ...time, isStartSkipped: true } })), expected);
  assert.deepEqual(listed(edit(text, 'series', undefined, { time })), ['03-28T03:30 A', '04-04T03:30 A']);
  assert.deepEqual(listed(edit(moved, 'series', undefined, { repeat: weekly([0], { count: 2 }) })), expected);
  const longer = { ...time, endMs: time.endMs + HOUR_MS };
  assert.deepEqual(listed(edit(moved, 'series', '03-28T03:30', { time: longer })), expected);
  assert.deepEqual(listed(remove(moved, 'occurrence', '03-28T03:30')), ['04-04T02:30 A']);
});

test("editing: a custom series is moved: an occurrence that was deleted in spring's skipped hour stays deleted", () => {
  const text = foreign('RRULE:FREQ=HOURLY;INTERVAL=456;COUNT=3', 'EXDATE:20270328T080000Z');
  const early = edit(text, 'series', undefined, { time: hourAt('03-09T02:30') });
  const late = edit(early, 'series', undefined, { time: hourAt('03-09T11:00') });
  assert.deepEqual(listed(late), ['03-09T11:00 A', '04-16T11:00 A']);
});

test('editing: an all-day event on the day with 23 hours: is one date', () => {
  const time = { startMs: at('03-28T00:00'), endMs: at('03-29T00:00'), isAllDay: true };
  const text = create({ time });
  assert.match(text, /DTSTART;VALUE=DATE:20270328\r\nDTEND;VALUE=DATE:20270329/);
  assert.deepEqual(fieldsOf(text).time, time);
});

test('editing: occurrences are deleted: the rest stays, and the last one takes the object along', () => {
  const text = withExceptions();
  assert.deepEqual(listed(remove(text, 'occurrence', '03-30T10:00')), ['03-16T10:00 A', '04-08T15:00 A']);
  const ended = remove(text, 'following', '03-30T10:00');
  assert.deepEqual(listed(ended), ['03-16T10:00 A']);
  assert.deepEqual(
    [remove(ended, 'occurrence', '03-16T10:00'), remove(text, 'following', '03-16T10:00')],
    ['deleted', 'deleted'],
  );
  const dated = foreign('RDATE:20270310T090000Z,20270312T090000Z');
  assert.deepEqual(listed(remove(dated, 'following', '03-12T10:00')), ['03-09T10:00 A', '03-10T10:00 A']);
});

test('editing: a guest is invited to one occurrence: the series gets the organiser but not the guest', () => {
  const invite = [{ address: 'ben@a.test', name: '', isRoom: false, isOptional: true }];
  const text = edit(withExceptions(), 'occurrence', '03-16T10:00', { invite });
  assert.deepEqual([text.match(/^ORGANIZER/gm)?.length, text.match(/ben@/g)?.length], [4, 1]);
  assert.doesNotMatch(edit(text, 'series', undefined, { uninvite: ['Ben@a.test'] }), /ben@/);
});

test("editing: a guest is added to somebody else's event: is refused, because no invitation would be sent", () => {
  const invite = [{ address: 'ben@a.test', name: '', isRoom: false, isOptional: false }];
  const ticket = foreign('ORGANIZER:mailto:shop@c.test');
  assert.throws(() => edit(ticket, 'series', undefined, { invite }), /only its organiser/);
});

test('editing: alarms: count days by the clock, and those that another client has dismissed are omitted', () => {
  const alarm = (...lines: string[]) => ['BEGIN:VALARM', 'ACTION:DISPLAY', ...lines, 'END:VALARM'];
  const alarms = [
    alarm('TRIGGER:-P1D'),
    alarm('TRIGGER;RELATED=END:PT0S'),
    alarm('TRIGGER:-PT5M', 'ACKNOWLEDGED:20270328T075600Z'),
  ];
  const event = jcalOf(parseCalendarObject(foreign(...alarms.flat())).master!);
  assert.deepEqual(alarmReader(event, berlin)(hourAt('03-28T10:00')), [at('03-27T10:00'), at('03-28T11:00')]);
});

test('editing: a start on which the series would not take place: is refused instead of dropped', () => {
  const text = create({ time: hourAt('03-01T10:00'), repeat: weekly([1, 3]) });
  const lastFriday = weekly([], { frequency: 'MONTHLY', by: 'lastWeekday' });
  for (const repeat of [weekly([1, 3]), lastFriday]) {
    const changes = { time: hourAt('03-02T10:00'), repeat };
    assert.throws(() => edit(text, 'series', '03-01T10:00', changes), /not one of the days/);
    assert.throws(() => create(changes), /not one of the days/);
  }
});

test('editing: one of two weekdays changes: the exceptions on both follow their days', () => {
  let text = create({ time: hourAt('03-01T10:00'), repeat: weekly([1, 3], { count: 6 }) });
  text = edit(remove(text, 'occurrence', '03-10T10:00'), 'occurrence', '03-15T10:00', { title: 'B' });
  text = edit(text, 'series', undefined, { time: hourAt('03-02T10:00'), repeat: weekly([2, 3], { count: 6 }) });
  assert.deepEqual(listed(text), ['03-02T10:00 A', '03-03T10:00 A', '03-09T10:00 A', '03-16T10:00 B', '03-17T10:00 A']);
});

test('editing: a series gets a new time at a moved occurrence: all keep their days', () => {
  const repeat = weekly([1, 3], { count: 3 });
  const text = edit(create({ time: hourAt('03-01T10:00'), repeat }), 'occurrence', '03-03T10:00', {
    time: hourAt('03-04T10:00'),
  });
  for (const more of [{}, { repeat }]) {
    const changed = edit(text, 'series', '03-03T10:00', {
      time: { ...hourAt('03-04T12:00'), keepsDays: true },
      ...more,
    });
    assert.deepEqual(listed(changed), ['03-01T12:00 A', '03-04T12:00 A', '03-08T12:00 A']);
  }
});

test("editing: a series in another zone: is read with its start on that zone's clock", () => {
  const ruleStart = { wallTime: '2027-03-09T10:00', zone: 'Europe/Berlin' };
  assert.deepEqual(fieldsOf(foreign('RRULE:FREQ=WEEKLY')).ruleStart, ruleStart);
  assert.equal(fieldsOf(foreign()).ruleStart, undefined);
});
