import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textOf } from '../jcal.ts';
import { at, calendarText, event } from '../testing/sample-objects.ts';
import { answerParts, changeAttendeeCopy, replyMessages } from './attendee-copy.ts';
import { applyReply } from './incoming-reply.ts';
import { applyRequest } from './incoming-request.ts';
import { MASTER, Meeting, printMessage } from './meeting.ts';
import { answerIn, sequenceOf, setSequence } from './parts.ts';

const [BO, ALIAS] = ['bo@a.test', 'b@a.test'];
const REFUSED = { code: 'allowed-attendee-scheduling-object-change' };
const NEW_YORK = 'DTSTART;TZID=Eastern Standard Time:20270301T100000|DURATION:PT1H';
const BERLIN = 'DTSTART;TZID=Europe/Berlin:20270301T160000|DTEND;TZID=Europe/Berlin:20270301T170000';
/** New York's summer time begins before the third, and Berlin's before the fifth. */
const WEEKS = ['01T15', '08T15', '15T14', '22T14', '29T14'].map((day) => at(`2027-03-${day}:00`));

const part = (lines: string, answer = 'ACCEPTED'): string =>
  event(`ORGANIZER:mailto:anna@a.test|SUMMARY:Plan|ATTENDEE;PARTSTAT=${answer}:mailto:${BO}|${lines}`);
const meetingOf = (...parts: string[]): Meeting => Meeting.parse(calendarText(...parts));
/** The first letter of her answer for each week, or a dash if the meeting lacks it. */
const answersOf = (meeting: Meeting, ids = WEEKS): string =>
  ids.map((id) => (meeting.at(id) ? answerIn(meeting.at(id), BO)[0] : '-')).join('');

/** Her copy after the PUT, and the organiser's after the reply. Both were `stored` before. */
function put(stored: string[], written: string[]) {
  const [before, organiser] = [meetingOf(...stored), meetingOf(...stored)];
  const attendee = { self: BO, addresses: [BO, ALIAS], nowMs: at('2027-03-05') };
  const after = meetingOf(...written);
  const change = changeAttendeeCopy(before, after, attendee);
  const [reply] = replyMessages(before, change, BO);
  const message = reply && Meeting.parse(printMessage('REPLY', reply.parts, [before])).object;
  if (message) applyReply(organiser, new Meeting(message, organiser), { written: BO, listed: BO, groups: [] });
  const own = Meeting.parse(before.print(change.parts.values(), [after]));
  return { own, organiser: Meeting.parse(organiser.print()), reply };
}

test("attendee: a client respells the time or the rule: her answer counts for the organiser's times", () => {
  const rule = 'RRULE:FREQ=WEEKLY;BYDAY=MO';
  const respelled = [
    [`${NEW_YORK}|${rule}`, `${BERLIN}|${rule};WKST=SU`],
    [`${NEW_YORK}|${rule};COUNT=5`, `DTSTART;TZID=Asia/Tokyo:20270302T000000|${rule};COUNT=5`],
    [`${NEW_YORK}|${rule};UNTIL=20270322T140000Z`, `${BERLIN}|${rule};UNTIL=20270322T140000Z`],
    [`${NEW_YORK}|${rule};COUNT=5`, `DTSTART:20270301T150000Z|${rule};UNTIL=20270329`],
    [`${NEW_YORK}|${rule};COUNT=5`, `DTSTART:20270301T150000Z|${rule};COUNT=9`],
    [`DTSTART:20270301T160000|${rule}`, `${BERLIN}|${rule}`],
    ['DTSTART;VALUE=DATE:20270301', 'DTSTART;TZID=Europe/Berlin:20270301T000000|DURATION:P1D'],
    [NEW_YORK, BERLIN],
  ] as const;
  for (const [stored, written] of respelled) {
    const { own, organiser, reply } = put([part(stored, 'NEEDS-ACTION')], [part(written)]);
    assert.equal(own.print().replace(';SCHEDULE-STATUS=1.1', ''), meetingOf(part(stored)).print(), written);
    assert.deepEqual([reply?.parts.length, answerIn(organiser.master, BO)], [1, 'ACCEPTED'], written);
  }
});

test("attendee: occurrences that the phone's zone puts an hour off: her changes reach the right ones", () => {
  const [stored, series] = [`${NEW_YORK}|RRULE:FREQ=WEEKLY;COUNT=5`, `${BERLIN}|RRULE:FREQ=WEEKLY;COUNT=5`];
  const third = 'RECURRENCE-ID;TZID=Europe/Berlin:20270315T160000|DTSTART;TZID=Europe/Berlin:20270315T160000';
  const cases: [string[], string, string][] = [
    [[part(`${series}|EXDATE;TZID=Europe/Berlin:20270315T160000`)], 'AA-AA', 'AADAA'],
    [[part(series), part(third, 'TENTATIVE')], 'AATAA', 'AATAA'],
    [[part(series), part(`${third}|STATUS:CANCELLED`)], 'AADAA', 'AADAA'],
    [[part('RECURRENCE-ID:20270315T140000Z|DTSTART:20270315T140000Z', 'DECLINED')], 'AADAA', 'AADAA'],
    [[part(`${BERLIN}|RRULE:FREQ=WEEKLY;UNTIL=20270322T145959Z`)], 'AAA--', 'AAADD'],
  ];
  for (const [written, hers, organisers] of cases) {
    const { own, organiser } = put([part(stored)], written);
    assert.deepEqual([answersOf(own), answersOf(organiser)], [hers, organisers], written.join());
  }
});

test('attendee: she cuts a series short: the rest is declined, also after the next update', () => {
  const cuts = [
    [';COUNT=5', `${NEW_YORK}|RRULE:FREQ=WEEKLY;COUNT=3`, 'AAA--', 'AAADD'],
    [';COUNT=5', NEW_YORK, 'A----', 'ADDDD'],
    [';COUNT=5', `${NEW_YORK.replace('0301', '0315')}|RRULE:FREQ=WEEKLY;COUNT=3`, '--AAA', 'DDAAA'],
    // The first week is over.
    ['', `${NEW_YORK}|RRULE:FREQ=WEEKLY;UNTIL=20270321`, 'AAA--', 'DAADD'],
    [';COUNT=500', `${NEW_YORK}|RRULE:FREQ=WEEKLY;COUNT=3`, 'AAA--', 'DAADD'],
  ] as const;
  for (const [end, written, hers, organisers] of cuts) {
    const { own, organiser } = put([part(`${NEW_YORK}|RRULE:FREQ=WEEKLY${end}`)], [part(written)]);
    assert.deepEqual([answersOf(own), answersOf(organiser)], [hers, organisers], written);
    for (const each of organiser.parts.values()) setSequence(each, 1);
    const updated = Meeting.parse(organiser.print(applyRequest(own, organiser, BO).parts.values()));
    assert.equal(answersOf(updated), organisers, written);
  }
});

test('attendee: she has left an endless series: a later answer to its earlier part does not bring her back', () => {
  const { own } = put([part(`${NEW_YORK}|RRULE:FREQ=WEEKLY`)], [part(`${NEW_YORK}|RRULE:FREQ=WEEKLY;COUNT=3`)]);
  const [reply] = replyMessages(
    own,
    { parts: own.parts, answered: answerParts(own.parts.values(), BO, 'TENTATIVE') },
    BO,
  );
  assert.deepEqual(
    reply?.parts.map((each) => answerIn(each, BO)),
    ['DECLINED', 'TENTATIVE', 'TENTATIVE'],
  );
});

test("attendee: changes of what is the organiser's: are not refused, not stored and not sent", () => {
  const series = `${NEW_YORK}|RRULE:FREQ=WEEKLY;COUNT=5|EXDATE:20270308T150000Z|ATTENDEE:mailto:cy@a.test|SEQUENCE:3`;
  const stored = [part(series), part('RECURRENCE-ID:20270315T140000Z|DTSTART:20270316T140000Z')];
  const edits = [
    ['T100000', 'T110000'],
    ['0301T', '0308T'],
    ['PT1H', 'PT2H'],
    ['WEEKLY', 'DAILY'],
    ['Plan', 'Play'],
    ['cy@', 'eva@'],
    ['ATTENDEE:', 'ATTENDEE;PARTSTAT=DECLINED:'],
    ['|EXDATE:20270308T150000Z', ''],
    ['SEQUENCE:3', 'SEQUENCE:4'],
    ['ORGANIZER:mailto:anna@a.test|', ''],
  ] as const;
  for (const [from, to] of edits) {
    const { own, reply } = put(stored, [part(`${series}|CATEGORIES:Mine`).replace(from, to)]);
    assert.deepEqual([reply, textOf(own.main, 'categories'), sequenceOf(own.master)], [undefined, 'Mine', 3], to);
    assert.equal(own.print().replace('CATEGORIES:Mine\r\n', ''), meetingOf(...stored).print(), to);
  }
});

test('attendee: an answer under another address of hers: counts for the invited one', () => {
  const written = part(`${NEW_YORK}|ATTENDEE;PARTSTAT=TENTATIVE:mailto:${ALIAS}`, 'NEEDS-ACTION');
  const { own, organiser } = put([part(NEW_YORK, 'NEEDS-ACTION')], [written]);
  assert.deepEqual([own.attendees, answersOf(organiser, [MASTER])], [[BO], 'T']);
});

test('attendee: an acceptance of another time, or another organiser: would mislead, and is refused', () => {
  const stored = [part(`${NEW_YORK}|RRULE:FREQ=WEEKLY`, 'NEEDS-ACTION')];
  const moved = part('RECURRENCE-ID:20270308T150000Z|DTSTART:20270308T160000Z');
  assert.throws(() => put(stored, [part(`${BERLIN.replace('T16', 'T10')}|RRULE:FREQ=WEEKLY`)]), REFUSED);
  assert.throws(() => put(stored, [...stored, moved]), REFUSED);
  assert.throws(() => put(stored, [part(NEW_YORK).replace('anna@', 'bo@')]), REFUSED);
});
