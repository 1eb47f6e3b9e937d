import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { messageOf } from '../../base/problem.ts';
import { type CalendarObject, parseCalendarObject } from '../calendar-object.ts';
import { type Jcal, jcalOf } from '../jcal.ts';
import { calendarLimits } from '../limits.ts';
import { parsePacked } from './packed-attendees.ts';
import { attendeesOf, listedIn, outlineOf, publicPart, setAnswer, snapshotOf } from './parts.ts';

const ADDRESSES = ['bo@a.test', 'cy@a.test', 'eva@b.test'];
const usual = fc.constantFrom(
  'ATTENDEE:mailto:bo@a.test',
  'attendee;cn="Bo, B":MAILTO:Bo@A.test',
  'ATTENDEE;PARTSTAT=ACCEPTED;SCHEDULE-STATUS=2.0;X-HOLDFAST-REPLIED=1:mailto:c\r\n y@a.test',
  `ATTENDEE;MEMBER="mailto:a@a.test","mailto:b@a.test";CN=${'ü'.repeat(50)}:mailto:eva@b.test`,
);
const unusual = fc.constantFrom(
  'ATTENDEE;CN=\x01:mailto:bo@a.test',
  'ATTENDEE;TZID=Nowhere:mailto:cy@a.test',
  'ATTENDEE;VALUE=DATE:mailto:cy@a.test',
  'ATTENDEE;broken',
  'ATTENDEES:none',
  'BEGIN:VALARM\r\nATTENDEE:mailto:bo@a.test\r\nEND:VALARM',
  '',
  'no property',
);
const list = fc.array(fc.oneof({ arbitrary: usual, weight: 12 }, unusual), { maxLength: 8 });

function textOf(lists: readonly string[][]): string {
  const parts = lists.map((lines, at) => [
    'BEGIN:VEVENT',
    'UID:m',
    `RECURRENCE-ID:2027010${at + 1}T090000Z`,
    ...lines,
    'END:VEVENT',
  ]);
  return ['BEGIN:VCALENDAR', ...parts.flat(), 'END:VCALENDAR', ''].join('\r\n');
}

/** What scheduling can observe while it edits the object, or the error. */
function observed(parse: () => CalendarObject, address: string): unknown {
  let parts: Jcal[];
  try {
    parts = parse().components.map(jcalOf);
  } catch (error) {
    // If the input exceeds both limits, the parser's error may name either one.
    return messageOf(error).replace('30 lines', '30 parameters and values');
  }
  const view = () => [
    snapshotOf(parts),
    snapshotOf(parts.map(publicPart)),
    parts.map((part) => listedIn(part).map((each) => each.address)),
  ];
  const before = view();
  for (const part of parts) setAnswer(part, address, 'DECLINED');
  return [before, view(), parts.map((part) => outlineOf(part, address, [])), parts.map(attendeesOf), parts];
}

test('packed attendees: any lists, also invalid or above a limit: the same as parsing each line', async (t) => {
  for (const [name, limit] of Object.entries({ attendees: 6, lines: 30, separators: 30 }))
    t.mock.property(calendarLimits as Record<string, number>, name, limit);
  const check = (first: string[], more: string[], address: string, allowMethod: boolean): void => {
    const text = textOf([first, first, [...first, ...more]]);
    assert.deepEqual(
      observed(() => parsePacked(text, { allowMethod }), address),
      observed(() => parseCalendarObject(text, { allowMethod }), address),
    );
  };
  await fc.assert(
    fc.property(
      list,
      list.map((lines) => lines.slice(0, 2)),
      fc.constantFrom(...ADDRESSES),
      fc.boolean(),
      check,
    ),
    { seed: 1, numRuns: 500 },
  );
});
