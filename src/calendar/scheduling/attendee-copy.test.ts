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

const SERIES = `${NEW_YORK}|RRULE:FREQ=WEEKLY;COUNT=5|EXDATE:20270308T150000Z|ATTENDEE:mailto:cy@a.test|SEQUENCE:3`;
const MOVED = part('RECURRENCE-ID:20270315T140000Z|DTSTART:20270316T140000Z');

test("attendee: a client rewrites what is the organiser's: it is not refused, not stored and not sent", () => {
  const stored = [part(`${SERIES}|DESCRIPTION:One\\n\\ntwo `), MOVED];
  const edits = [
    ['DURATION:PT1H', 'DTEND:20270301T160000Z'],
    ['T100000', 'T100030'],
    ['COUNT=5', 'UNTIL=20270329;BYDAY=MO;WKST=SU'],
    ['EXDATE:20270308T150000Z', 'EXDATE;TZID=Asia/Tokyo:20270309T000000'],
    ['SUMMARY:Plan', 'SUMMARY;LANGUAGE=en:Plan\r\nLOCATION:'],
    ['cy@', 'eva@'],
    ['ATTENDEE:', 'ATTENDEE;PARTSTAT=DECLINED:'],
    ['SEQUENCE:3', 'SEQUENCE:4'],
    ['ORGANIZER:mailto:anna@a.test', 'STATUS:CONFIRMED'],
  ] as const;
  for (const [from, to] of edits) {
    const written = part(`${SERIES}|DESCRIPTION:One\\ntwo|CATEGORIES:Mine`);
    assert.ok(written.includes(from), from);
    const { own, reply } = put(stored, [written.replace(from, to)]);
    assert.deepEqual([reply, textOf(own.main, 'categories'), sequenceOf(own.master)], [undefined, 'Mine', 3], to);
    assert.equal(own.print().replace('CATEGORIES:Mine\r\n', ''), meetingOf(...stored).print(), to);
  }
});

test('attendee: she changes when it takes place: it is refused, whatever her answer', () => {
  const edits = [
    ['T100000', 'T110000'],
    ['Eastern Standard Time', 'Europe/Berlin'],
    ['0301T', '0322T'],
    ['PT1H', 'PT2H'],
    ['WEEKLY', 'DAILY'],
    ['COUNT=5', 'COUNT=6'],
    ['COUNT=5', 'COUNT=5;BYDAY=MO,WE'],
    ['EXDATE:20270308T150000Z', 'RDATE:20270310T150000Z'],
    ['EXDATE:20270308T150000Z', 'COLOR:red'],
  ] as const;
  const elsewhere = [
    part('RECURRENCE-ID:20270315T140000Z|DTSTART:20270315T140000Z'),
    part('RECURRENCE-ID:20270322T140000Z|DTSTART;TZID=Asia/Tokyo:20270323T000000'),
    part('RECURRENCE-ID:20270322T140000Z|DTSTART:20270322T140000Z|DTEND:20270322T143000Z'),
  ];
  const stored = [part(SERIES), MOVED];
  for (const answer of ['ACCEPTED', 'TENTATIVE', 'DECLINED'])
    for (const [from, to] of edits)
      assert.throws(() => put(stored, [part(SERIES, answer).replace(from, to), MOVED]), REFUSED, `${to} ${answer}`);
  for (const override of elsewhere) assert.throws(() => put(stored, [part(SERIES), override]), REFUSED, override);
  const twice = `${BERLIN}|RRULE:FREQ=WEEKLY;BYDAY=MO,WE`;
  assert.throws(() => put([part(twice)], [part(twice.replace(',WE', ''))]), REFUSED);
});

test('attendee: a client respells the end, or redefines a zone: it is no move', () => {
  const day = 'DTSTART;TZID=Europe/Berlin:20270327T120000';
  put([part(`${day}|DURATION:P1D`)], [part(`${day}|DTEND:20270328T100000Z`)]);
  put([part(day)], [part(`${day}|DURATION:PT1H`)]);
  put([part('DTSTART;VALUE=DATE:20270301')], [part('DTSTART;VALUE=DATE:20270301|DTEND;VALUE=DATE:20270302')]);
  const zone = (offset: string) =>
    `BEGIN:VTIMEZONE|TZID:Own|BEGIN:STANDARD|DTSTART:19700101T000000|TZOFFSETFROM:${offset}|TZOFFSETTO:${offset}|END:STANDARD|END:VTIMEZONE`.replaceAll(
      '|',
      '\r\n',
    );
  const meeting = part('DTSTART;TZID=Own:20270301T160000|DURATION:PT1H');
  const { own } = put([zone('+0100'), meeting], [zone('+0200'), meeting]);
  assert.equal(own.print(), meetingOf(zone('+0100'), meeting).print());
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
