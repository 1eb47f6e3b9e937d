/** The two parts of a split series, and tasks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CalendarObject, parseCalendarObject } from '../calendar-object.ts';
import { occurrences } from '../occurrences.ts';
import { deleteOccurrences } from './edit-event.ts';
import { knownZone } from './event-times.ts';
import { followingPart, isSuspended, resume, suspend } from './split-series.ts';
import { editTask, readTask } from './tasks.ts';

const YEARS = { startMs: Date.UTC(2027, 0), endMs: Date.UTC(2030, 0) };
const editor = { owner: { name: '', addresses: ['me@a.test'] }, viewerZone: 'Europe/Berlin', nowMs: YEARS.startMs };
const berlin = knownZone('Europe/Berlin');

function objectOf(type: string, ...parts: readonly string[][]): CalendarObject {
  const lines = parts.flatMap((own) => [`BEGIN:${type}`, 'UID:u', 'DTSTAMP:20270101T000000Z', ...own, `END:${type}`]);
  return parseCalendarObject(['BEGIN:VCALENDAR', 'VERSION:2.0', ...lines, 'END:VCALENDAR', ''].join('\r\n'));
}

const spansOf = (object: CalendarObject) => occurrences(object, YEARS).map(({ startMs, endMs }) => [startMs, endMs]);
const zoned = (name: string, time: string): string => `${name};TZID=Europe/Berlin:${time}`;
const hour = (time: string): string[] => [zoned('DTSTART', time), 'DURATION:PT1H'];

test('split series: at each occurrence of various series: the two parts together are the series', () => {
  const series = [
    [[...hour('20270326T023000'), 'RRULE:FREQ=DAILY;COUNT=5']],
    [
      [
        zoned('DTSTART', '20270302T100000'),
        'DTEND:20270302T100000Z',
        'RRULE:FREQ=WEEKLY;INTERVAL=2;BYDAY=TU,FR;COUNT=7',
      ],
    ],
    [['DTSTART;VALUE=DATE:20270131', 'DTEND;VALUE=DATE:20270202', 'RRULE:FREQ=MONTHLY;UNTIL=20271231']],
    [['DTSTART:20270129T090000', 'RRULE:FREQ=MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1;COUNT=4']],
    [[...hour('20270104T090000'), zoned('RDATE', '20270107T110000,20270120T080000')]],
    [
      [...hour('20270104T090000'), 'RRULE:FREQ=WEEKLY;COUNT=6', zoned('EXDATE', '20270111T090000,20270201T090000')],
      [zoned('RECURRENCE-ID', '20270118T090000'), ...hour('20270119T150000')],
    ],
  ];
  for (const parts of series) {
    const read = () => objectOf('VEVENT', ...parts);
    for (const { recurrenceIdMs = 0 } of occurrences(read(), YEARS).slice(1)) {
      const head = deleteOccurrences(read(), { scope: 'following', recurrenceIdMs }, editor) ?? '';
      const tail = followingPart(read(), recurrenceIdMs, 'new', []);
      const where = `${parts.join()} at ${new Date(recurrenceIdMs).toJSON()}`;
      assert.deepEqual([...spansOf(parseCalendarObject(head)), ...spansOf(tail)], spansOf(read()), where);
    }
  }
});

test('split series: an added date that the rule lacks: is refused', () => {
  const object = objectOf('VEVENT', ['DTSTART:20270104T090000Z', 'RRULE:FREQ=WEEKLY', 'RDATE:20270106T090000Z']);
  assert.throws(() => followingPart(object, Date.UTC(2027, 0, 6, 9), 'new', []), /not part of its rule/);
});

test("split series: the later part: has its own UID, only the owner's answer, and its status after resuming", () => {
  const people = ['ATTENDEE;PARTSTAT=ACCEPTED:mailto:me@a.test', 'ATTENDEE;PARTSTAT=DECLINED:mailto:bo@a.test'];
  const object = objectOf('VEVENT', ['DTSTART:20270104T090000Z', 'RRULE:FREQ=DAILY', 'STATUS:TENTATIVE', ...people]);
  const part = followingPart(object, Date.UTC(2027, 0, 6, 9), 'new', editor.owner.addresses);
  const stored = parseCalendarObject(suspend(part));
  assert.deepEqual([isSuspended(stored), stored.master?.getFirstPropertyValue('status')], [true, 'CANCELLED']);
  assert.match(resume(stored), /ACCEPTED:mailto:me.*NEEDS-ACTION.*mailto:bo.*UID:new.*STATUS:TENTATIVE/s);
  assert.ok(!isSuspended(stored));
});

test('tasks: a repeating task is completed: moves on, and is done after its last occurrence', () => {
  let task = objectOf('VTODO', ['DTSTART;VALUE=DATE:20270104', 'DUE;VALUE=DATE:20270105', 'RRULE:FREQ=WEEKLY;COUNT=2']);
  const complete = () => {
    task = parseCalendarObject(editTask(task, { isDone: true }, berlin, YEARS.startMs));
    const { dueDay, isDone } = readTask(task, berlin);
    return [dueDay, isDone];
  };
  assert.deepEqual([...complete(), ...complete()], ['2027-01-12', false, '2027-01-12', true]);
});

test("tasks: another due day: is the viewer's, and keeps the time, the length and other properties", () => {
  const task = objectOf('VTODO', ['DTSTART:20270103T080000Z', 'DUE:20270104T233000Z', 'PRIORITY:1']);
  assert.equal(readTask(task, berlin).dueDay, '2027-01-05');
  const text = editTask(task, { dueDay: '2027-01-02' }, berlin, YEARS.startMs);
  assert.match(text, /DTSTART:20261231T080000Z\r\nDUE:20270101T233000Z\r\nPRIORITY:1/);
});

const alarm = (...lines: string[]): string[] => ['BEGIN:VALARM', 'ACTION:DISPLAY', ...lines, 'END:VALARM'];

test('tasks: alarms of other programs: are read in each form, and a dismissed one does not ring', () => {
  const dated = ['DTSTART:20270104T080000Z', 'DUE:20270106T120000Z'];
  const cases = [
    [alarm('TRIGGER;VALUE=DATE-TIME:20270105T070000Z'), '2027-01-05T07:00Z'],
    [[...dated, ...alarm('TRIGGER:-PT1H')], '2027-01-04T07:00Z'],
    [[...dated, ...alarm('TRIGGER;RELATED=END:-P1D')], '2027-01-05T12:00Z'],
    [['DUE;VALUE=DATE:20270106', ...alarm('TRIGGER:PT8H')], '2027-01-06T07:00Z'],
    [[...dated, ...alarm('TRIGGER:-PT1H', 'ACKNOWLEDGED:20270104T070100Z')], undefined],
    [alarm('TRIGGER:-P1D'), undefined],
  ] as const;
  for (const [lines, time] of cases)
    assert.deepEqual(readTask(objectOf('VTODO', [...lines]), berlin).alarmsMs, time ? [Date.parse(time)] : []);
  const dueAlarmOf = (...lines: string[]) => readTask(objectOf('VTODO', lines), berlin).dueAlarmMs;
  assert.deepEqual(
    [dueAlarmOf(), dueAlarmOf('DUE;VALUE=DATE:20270106'), dueAlarmOf(...dated)],
    [null, Date.UTC(2027, 0, 6, 8), Date.UTC(2027, 0, 6, 12)],
  );
});

test('tasks: a reminder: is set, follows a repeating task into summer time, and is removed', () => {
  let task = objectOf('VTODO', ['DTSTART;VALUE=DATE:20270325', 'DUE;VALUE=DATE:20270326', 'RRULE:FREQ=WEEKLY']);
  const after = (changes: Parameters<typeof editTask>[1]) => {
    const text = editTask(task, changes, berlin, YEARS.startMs);
    assert.doesNotMatch(text, /TRIGGER:/);
    task = parseCalendarObject(text);
    return readTask(task, berlin).reminderMs;
  };
  const reminderMs = Date.UTC(2027, 2, 26, 7);
  assert.deepEqual(
    [after({ reminderMs }), after({ isDone: true }), after({ reminderMs: null })],
    [reminderMs, Date.UTC(2027, 3, 2, 6), null],
  );
});
