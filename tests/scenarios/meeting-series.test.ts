/** What attendees and rooms get when the webmail changes a part of a series, or asks them again. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DAY_MS } from '../../src/base/units.ts';
import { type CalendarObject, parseCalendarObject } from '../../src/calendar/calendar-object.ts';
import { deleteOccurrences, editEvent, editFollowing } from '../../src/calendar/editing/edit-event.ts';
import { attendeeOf } from '../../src/calendar/editing/read-event.ts';
import { jcalOf, propertiesOf, textOf as textIn } from '../../src/calendar/jcal.ts';
import { occurrences } from '../../src/calendar/occurrences.ts';
import { timesOf } from '../../src/web/server/self-service/contacts/invitation-times.ts';
import { ANNA, BO, CY, meetingText, ROOM, startMeetings } from '../life-cycle/start-meetings.ts';

const MONDAY_MS = Date.UTC(2027, 0, 4, 9);
const THIRD_MS = MONDAY_MS + 14 * DAY_MS;
const WEEKLY = 'RRULE:FREQ=WEEKLY;COUNT=4';
const editor = { owner: { name: '', addresses: [ANNA] }, viewerZone: 'UTC', nowMs: Date.UTC(2027, 0) };

async function start(t: TestContext) {
  const started = await startMeetings(t);
  const { find, put, textOf } = started;
  const change = async (uid: string, edit: (object: CalendarObject) => string | undefined) => {
    const { text = '', etag } = (await find(ANNA, uid)) ?? {};
    await put(ANNA, edit(parseCalendarObject(text)) ?? '', ANNA, { ifMatch: [etag] });
  };
  /** For each date, its notes and the initial of this attendee's answer. */
  const datesOf = async (owner: string, attendee: string) =>
    occurrences(parseCalendarObject(await textOf(owner, 'm')), { startMs: 0, endMs: 2 * MONDAY_MS })
      .map(({ component }) => jcalOf(component))
      .filter((event) => textIn(event, 'status') !== 'CANCELLED')
      .map((event) => {
        const line = propertiesOf(event, 'attendee')
          .map(attendeeOf)
          .find(({ address }) => address === attendee);
        return `${textIn(event, 'description') ?? ''}${line?.answer[0] ?? '-'}`;
      })
      .join(' ');
  return { ...started, change, datesOf };
}

test('series: dates are deleted from one on: the mail says which are cancelled, also for a private meeting', async (t) => {
  const { put, change, subjectsOf, messagesOf, textOf, edit } = await start(t);
  for (const [uid, title, ...lines] of [
    ['m', 'm', WEEKLY],
    ['p', 'Private meeting', 'RRULE:FREQ=WEEKLY', 'CLASS:PRIVATE'],
  ] as const) {
    await put(ANNA, meetingText(uid, ANNA, [BO], ...lines));
    await change(uid, (object) => deleteOccurrences(object, { scope: 'following', recurrenceIdMs: THIRD_MS }, editor));
    assert.match(subjectsOf(BO).at(-1) ?? '', new RegExp(`^Cancelled from Monday,? 18 January 2027: ${title}$`));
    const mail = String(messagesOf(BO).at(-1));
    assert.match(mail, /All dates from Monday,? 18 January 2027 on are cancelled/);
    assert.equal(timesOf(/BEGIN:VCALENDAR.*END:VCALENDAR\r\n/s.exec(mail)?.[0] ?? '', 'UTC').cancelledFromMs, THIRD_MS);
    assert.doesNotMatch(await textOf(BO, uid), /CANCELLED-FROM/);
  }
  await put(ANNA, meetingText('e', ANNA, [BO], WEEKLY));
  await edit(ANNA, 'e', 'T090000Z', 'T080000Z');
  assert.doesNotMatch(String(messagesOf(BO).at(-1)), /cancelled/i, 'an earlier hour cancels nothing');
  await edit(ANNA, 'e', 'COUNT=4', 'COUNT=3\r\nLOCATION:Attic');
  assert.match(String(messagesOf(BO).at(-1)), /Subject: Updated invitation.*25 January 2027 on are cancelled/s);
});

test('series: notes and attendees change from one date on: all answers and the booking stay', async (t) => {
  const { put, respond, change, datesOf } = await start(t);
  await put(ANNA, meetingText('m', ANNA, [BO, ROOM], WEEKLY, 'DESCRIPTION:old'));
  await respond(BO, 'm', 'ACCEPTED');
  await respond(BO, 'm', 'DECLINED', { recurrenceIdMs: THIRD_MS });
  const invite = [{ address: CY, name: '', isRoom: false, isOptional: false }];
  await change('m', (object) => editFollowing(object, THIRD_MS, { notes: 'new', invite }, editor));
  for (const owner of [ANNA, BO]) assert.equal(await datesOf(owner, BO), 'oldA oldA newD newA');
  for (const owner of [ANNA, ROOM]) assert.equal(await datesOf(owner, ROOM), 'oldA oldA newA newA');
  assert.equal(await datesOf(CY, CY), 'newN newN');
  await change('m', (object) => editFollowing(object, THIRD_MS, { uninvite: [BO, ROOM] }, editor));
  for (const attendee of [BO, ROOM]) {
    assert.equal(await datesOf(attendee, attendee), 'oldA oldA');
    assert.equal(await datesOf(ANNA, attendee), 'oldA oldA new- new-');
  }
});

test('series: a room that has declined is asked again: decides anew each time', async (t) => {
  const { put, remove, change, answersOf } = await start(t);
  await put(BO, meetingText('other', BO, [ROOM], 'DTSTART:20270118T090000Z', 'DURATION:PT1H'));
  await put(ANNA, meetingText('m', ANNA, [ROOM], WEEKLY));
  const ask = async () => {
    await change('m', (object) => editEvent(object, { scope: 'series' }, { askAgain: [ROOM] }, editor));
    return await answersOf(ANNA, 'm');
  };
  assert.deepEqual(await ask(), ['room DECLINED']);
  await remove(BO, 'other');
  assert.deepEqual([await ask(), await answersOf(ROOM, 'm')], [['room ACCEPTED'], ['room ACCEPTED']]);
});
