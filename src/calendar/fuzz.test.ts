/** Seeded mutations of valid objects: each is refused by name, or works in every function with consistent answers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runToEnd } from '../base/async/turns.ts';
import { isProblem } from '../base/problem.ts';
import { SeededRandom } from '../base/random.ts';
import { sampled } from '../base/testing/sample.ts';
import { DAY_MS } from '../base/units.ts';
import { unlessTooMany } from './budget.ts';
import { type CalendarObject, parseCalendarObject, printCalendar } from './calendar-object.ts';
import { splitCalendarFile } from './files/ics-file.ts';
import { matchesFilter } from './filter.ts';
import { ALL_TIME, type CalendarFilter, type TimeRange } from './filter-schema.ts';
import { busyPeriods } from './free-busy.ts';
import { occurrenceAt, occurrences, overrideFor } from './occurrences.ts';
import { selectData } from './partial-data.ts';
import { maskPrivate } from './privacy.ts';
import { summarise } from './summary.ts';
import { at, calendarText, event, exchangeZone, task } from './testing/sample-objects.ts';

const RUNS = sampled(800);
const BASES = [
  calendarText(
    exchangeZone('Own'),
    event(
      'DTSTART;TZID=Own:20270320T023000|DURATION:P1D|RRULE:FREQ=DAILY;COUNT=30|BEGIN:VALARM|TRIGGER:-P1D|END:VALARM',
    ),
    event('RECURRENCE-ID;RANGE=THISANDFUTURE:20270325T013000Z|DTSTART;TZID=Asia/Tokyo:20270322T090000'),
  ),
  calendarText(event('DTSTART;TZID=Europe/Oslo:20270328T010000|DTEND;TZID=Europe/Oslo:20270328T040000|SUMMARY:a')),
  calendarText(event('DTSTART;VALUE=DATE:20270327|RRULE:FREQ=WEEKLY;BYDAY=MO,SA;UNTIL=20270601|EXDATE:20270329')),
  calendarText(task('DTSTART:20270327T090000|DUE:20270328T090000|RDATE;VALUE=PERIOD:20270401T100000Z/PT3H')),
];
const NAMES = 'DTSTART DTEND DUE DURATION RRULE EXRULE RDATE EXDATE RECURRENCE-ID UID CLASS STATUS GEO TRIGGER REPEAT'
  .concat(' CREATED CATEGORIES REQUEST-STATUS FREEBUSY ATTENDEE TZID TZOFFSETTO X-A constructor __proto__')
  .split(' ');
const PARAMETERS = ['DATE', 'DATE-TIME', 'PERIOD', 'RECUR', 'TEXT', 'DURATION', 'UTC-OFFSET', 'BINARY', 'toString']
  .map((type) => `;VALUE=${type}`)
  .concat(';TZID=Own', ';TZID=Pacific/Apia', ';TZID=', ';MEMBER="a","b";MEMBER="c","d"', ';__proto__=a', ';A="');
const VALUES = '20270326 20270326T240000 20270330T090000 20270402T090000Z 00000101T000000 99991231T235959Z P9999999D'
  .concat(' -PT1H 20270326T090000/20270101T090000 20270326/P1D a\\;b;c,d +0100 9e99 FREQ=HOURLY;INTERVAL=7;BYSETPOS=-1')
  .concat(' FREQ=YEARLY;BYWEEKNO=-53;BYDAY=+1MO FREQ=MONTHLY;BYDAY=-53SU FREQ=MONTHLY;INTERVAL=99999999999999999999')
  .concat(' FREQ=YEARLY;BYYEARDAY=-366,90 FREQ=DAILY;BYSECOND=60;COUNT=-1 FREQ=DAILY;UNTIL=1 FREQ=WEEKLY;BYMONTH=0 ')
  .split(' ');

function mutated(random: SeededRandom): string {
  const pick = (items: readonly string[]): string => items[random.below(items.length)] ?? '';
  const lines = pick(BASES).split('\r\n');
  for (let count = 1 + random.below(3); count > 0; count--) {
    const index = 4 + random.below(lines.length - 6);
    const line = lines[index] ?? '';
    const rest = `${random.below(2) ? pick(PARAMETERS) : ''}:${pick(VALUES)}`;
    const cut = random.below(line.length + 1);
    const zone = pick(['', ';TZID=Own', ';TZID=Pacific/Apia', ';TZID=Pacific/Honolulu', ';RANGE=THISANDFUTURE']);
    const time = `${zone}:202703${18 + random.below(14)}${pick(['', 'T000000', 'T023000', 'T013000Z', 'T230000Z'])}`;
    const changes = [
      line.replace(/^(DT\w+|DUE|RECURRENCE-ID|EXDATE).*/, `$1${time}`),
      `${line}\r\n${pick(['RDATE', 'EXDATE', 'DTEND', 'RECURRENCE-ID'])}${time}`,
      `${line}\r\nRRULE:${pick(VALUES.filter((value) => value.startsWith('FREQ')))}`,
      `${line}\r\n${pick(NAMES)}${rest}`,
      `${line}\r\n${pick(NAMES.slice(0, 9))}${rest}`,
      line.replace(/[;:].*/, rest),
      line.slice(0, cut) + pick([...'019;:,="\\Z-'.split(''), '']) + line.slice(cut + 1),
      '',
    ];
    lines[index] = pick(/^(BEGIN|END)/.test(line) && random.below(10) > 0 ? [line] : changes);
  }
  return lines.join('\r\n');
}

function checkQueries(object: CalendarObject, range: TimeRange, zone: string): void {
  const matches = (comp: Partial<CalendarFilter>) =>
    matchesFilter(object, { name: 'VCALENDAR', comps: [{ name: object.componentType, ...comp }] }, zone);
  const [summary, isMatch] = [summarise(object), matches({ timeRange: range })];
  const isCandidate = summary.startMs < range.endMs && summary.endMs > range.startMs;
  assert.ok(summary.isExact ? isMatch === isCandidate : isCandidate || !isMatch, 'the summary disagrees');
  matches({ timeRange: ALL_TIME, comps: [{ name: 'VALARM', timeRange: ALL_TIME }] });
  for (const name of NAMES) matches({ props: [{ name, textMatch: { text: '' }, timeRange: range }] });
  busyPeriods(object, range, { floatingZone: zone });
  const found = occurrences(object, range, zone);
  if (object.componentType === 'VEVENT') assert.equal(isMatch, found.length > 0);
  assert.equal(
    runToEnd(selectData(object, { expand: range }, zone)).includes(`BEGIN:${object.componentType}`),
    isMatch,
  );
  parseCalendarObject(runToEnd(selectData(object, { limitRecurrenceSet: ALL_TIME }, zone)));
  for (const occurrence of found.slice(0, 2)) {
    if (occurrence.recurrenceIdMs === undefined) continue;
    assert.deepEqual(occurrenceAt(object, occurrence.recurrenceIdMs, zone), occurrence);
    printCalendar(overrideFor(object, occurrence.recurrenceIdMs));
  }
}

/** Whether the text was accepted. */
function check(text: string, random: SeededRandom): boolean {
  for (const item of splitCalendarFile(text)) if (item.kind === 'object') parseCalendarObject(item.text);
  let object: CalendarObject;
  try {
    object = parseCalendarObject(text);
  } catch (error) {
    if (isProblem(error) && /^(valid|max|supported)-/.test(error.code)) return false;
    throw error;
  }
  const summary = summarise(object);
  assert.deepEqual(summarise(parseCalendarObject(printCalendar(object.root))), summary);
  assert.deepEqual(summarise(parseCalendarObject(maskPrivate(object))), { ...summary, isPrivate: true });
  const startMs = at('2027-03-18') + (random.below(80) * DAY_MS) / 4;
  const range = { startMs, endMs: startMs + ((1 + random.below(12)) * DAY_MS) / 4 };
  const zone = ['UTC', 'Pacific/Kiritimati', 'Pacific/Pago_Pago'][random.below(3)] ?? 'UTC';
  unlessTooMany(
    () => checkQueries(object, range, zone),
    () => undefined,
  );
  return true;
}

test('iCalendar: mutated objects: refused by name, or usable everywhere', () => {
  let accepted = 0;
  for (let seed = 0; seed < RUNS; seed++) {
    const random = new SeededRandom(seed);
    const text = mutated(random);
    try {
      if (check(text, random)) accepted++;
    } catch (cause) {
      throw new Error(`seed ${seed}:\n${text}`, { cause });
    }
  }
  assert.ok(accepted > RUNS / 4 && accepted < RUNS, `${accepted} accepted`);
});
