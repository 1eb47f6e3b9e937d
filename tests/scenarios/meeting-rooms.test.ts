/** Rooms that answer invitations, with the real hub and commands. */
import assert from 'node:assert/strict';
import { unsampledTest as test } from '../../src/base/testing/sample.ts';
import { eventText } from '../../src/dav/testing/dav-world.ts';
import { ANNA, BO, CY, EVA, imipMail, meetingText, ROOM, startMeetings } from '../life-cycle/start-meetings.ts';
import { FRIEND, STORAGE_GROUPS } from '../life-cycle/world/names.ts';

const [ACCEPTED, DECLINED] = ['room ACCEPTED', 'room DECLINED'];
const at = (time: string): string[] => [`DTSTART:${time}`, 'DURATION:PT1H'];

test('rooms: requests at once, a reschedule and a cancellation: one meeting has the room at a time', async (t) => {
  const { world, run, targetOf, settle, put, edit, remove, answersOf, objectsOf, messagesOf } = await startMeetings(t);
  const flags = ['TRANSP:TRANSPARENT', 'STATUS:TENTATIVE'];
  const book = (user: string) =>
    world.dav.call('put', { ...targetOf(user), name: 'm.ics', text: meetingText(user, user, [ROOM], ...flags) });
  await world.finish(Promise.all([ANNA, BO, CY].map(book)));
  await settle();
  const answers = await Promise.all([ANNA, BO, CY].map(async (user) => (await answersOf(user, user)).join()));
  assert.deepEqual(answers.toSorted(), [ACCEPTED, DECLINED, DECLINED]);
  const [first = '', second = ''] = [ACCEPTED, DECLINED].map((answer) => [ANNA, BO, CY][answers.indexOf(answer)]);
  assert.match(String(messagesOf(second)), /not booked: it is already booked on 2027-01-04 at 09:00 UTC/);
  await edit(first, first, 'T090000Z', 'T093000Z');
  assert.deepEqual(await answersOf(first, first), [ACCEPTED], 'it does not conflict with itself');
  await run('Move-Mailbox', { Identity: [ROOM], TargetDatabase: STORAGE_GROUPS[0] });
  await edit(second, second, 'T090000Z', 'T103000Z');
  await edit(first, first, 'T093000Z', 'T110000Z');
  await put(ANNA, meetingText('freed', ANNA, [ROOM]));
  const states = [await answersOf(second, second), await answersOf(first, first), await answersOf(ANNA, 'freed')];
  assert.deepEqual(states, [[ACCEPTED], [DECLINED], [ACCEPTED]]);
  await remove(second, second);
  await remove(ANNA, 'freed');
  assert.deepEqual([await objectsOf(ROOM), messagesOf(ROOM)], [[], []]);
});

test('rooms: series, all-day and floating times: none overlaps, even beyond the horizon', async (t) => {
  const { put, edit, call, targetOf, answersOf, textOf } = await startMeetings(t);
  await call('changeCollection', { ...targetOf(ROOM), properties: { zoneName: 'Europe/Oslo' } });
  const cases = [
    [ACCEPTED, ...at('20270104T090000Z'), 'RRULE:FREQ=WEEKLY'],
    [DECLINED, ...at('20271227T093000Z')],
    [DECLINED, ...at('20271229T090000Z'), 'RRULE:FREQ=DAILY'],
    [DECLINED, ...at('20270105T090000Z'), 'RRULE:FREQ=YEARLY'],
    [DECLINED, ...at('20300105T090000Z')],
    [DECLINED, 'DTSTART;VALUE=DATE:20270111'],
    [DECLINED, ...at('20270111T100000')],
    [ACCEPTED, ...at('20270111T090000')],
    // In summer it is an hour earlier in UTC.
    [DECLINED, 'DTSTART;TZID=Europe/Oslo:20271101T110000', 'DURATION:PT1H', 'RRULE:FREQ=WEEKLY'],
    [ACCEPTED, ...at('20270105T090000Z'), 'RRULE:FREQ=WEEKLY;COUNT=3'],
  ];
  for (const [index, [answer, ...lines]] of cases.entries()) {
    await put(ANNA, meetingText(`m${index}`, ANNA, [ROOM], ...lines));
    assert.deepEqual(await answersOf(ANNA, `m${index}`), [answer], lines.join(' '));
  }
  const moved = meetingText('m9', ANNA, [ROOM], 'RECURRENCE-ID:20270112T090000Z', ...at('20270111T090000Z'));
  await edit(ANNA, 'm9', 'END:VCALENDAR\r\n', moved.slice(moved.indexOf('BEGIN:VEVENT')));
  assert.deepEqual(await answersOf(ANNA, 'm9'), [ACCEPTED, DECLINED]);
  await edit(ANNA, 'm0', 'RRULE', 'EXDATE:20270118T090000Z\r\nRRULE');
  for (const day of ['12', '18']) {
    await put(BO, meetingText(day, BO, [ROOM], ...at(`202701${day}T090000Z`)));
    assert.deepEqual(await answersOf(BO, day), [ACCEPTED]);
  }
  await put(ANNA, (await textOf(ANNA, 'm0')).replace(/EXDATE.*\r\n/, ''));
  assert.deepEqual(await answersOf(ANNA, 'm0'), [DECLINED], 'the occurrence that came back is taken');
});

test('rooms: no manager has set a zone: a day is that of the zone in which the room is booked', async (t) => {
  const inZone = (tzid: string, time: string) => [`DTSTART;TZID=${tzid}:202702${time}0000`, 'DURATION:PT1H'];
  const allDay = (day: string) => [`DTSTART;VALUE=DATE:202702${day}`];
  for (const [tzid, hour, nextDay] of [
    ['Australia/Sydney', '09', 1],
    ['"Pacific Standard Time"', '20', -1],
  ] as const) {
    const { put, answersOf, call, targetOf } = await startMeetings(t);
    const cases = [
      [ACCEPTED, ...allDay('10')],
      [DECLINED, ...inZone(tzid, `10T${hour}`)],
      [ACCEPTED, ...inZone(tzid, `${String(10 + nextDay).padStart(2, '0')}T${hour}`)],
      [ACCEPTED, ...inZone(tzid, `20T${hour}`)],
      [DECLINED, ...allDay('20')],
      [ACCEPTED, ...allDay(String(20 - nextDay))],
      // A visitor's zone does not move the room.
      [DECLINED, ...inZone('Europe/London', nextDay > 0 ? '09T22' : '11T04')],
    ];
    for (const [index, [answer, ...lines]] of cases.entries()) {
      await put(ANNA, meetingText(`m${index}`, ANNA, [ROOM], ...lines));
      assert.deepEqual(await answersOf(ANNA, `m${index}`), [answer], lines.join(' '));
    }
    const range = { startMs: Date.UTC(2027, 1, 10, 12), endMs: Date.UTC(2027, 1, 11, 12) };
    const { collection: _, ...access } = targetOf(ANNA, ROOM);
    const [day] = await call('freeBusy', { ...access, range });
    assert.equal(day?.endMs, nextDay > 0 ? Date.UTC(2027, 1, 10, 13) : Date.UTC(2027, 1, 11, 8));
  }
});

test('rooms: a manager writes, moves and imports: a second booking is refused', async (t) => {
  const { run, put, call, targetOf, answersOf, textOf } = await startMeetings(t);
  await run('Add-MailboxPermission', { Identity: ROOM, User: BO });
  const other = { kind: 'calendar', name: 'other' } as const;
  await call('createCollection', {
    ...targetOf(BO, ROOM, other),
    properties: { transparent: 'true', zoneName: 'Europe/Oslo' },
  });
  await put(ANNA, meetingText('m', ANNA, [ROOM]));
  await put(ROOM, (await textOf(ROOM, 'm')).replace('OPAQUE', 'TRANSPARENT'), BO);
  await assert.rejects(put(ROOM, eventText('x'), BO), { code: 'RoomBooked' });
  await put(ROOM, eventText('x', ...at('20270104T100000')), BO);
  const to = { collection: other, name: 'x.ics', mayOverwrite: false };
  await assert.rejects(call('move', { ...targetOf(BO, ROOM), name: 'x.ics', to }), { code: 'RoomBooked' });
  const texts = ['y', 'z'].map((uid) => eventText(uid, ...at('20270105T090000Z')));
  const outcomes = await call('importObjects', { ...targetOf(BO, ROOM, other), texts, mayReplace: false });
  assert.match(JSON.stringify(outcomes), /^\["added",.*already booked/);
  await put(ANNA, meetingText('n', ANNA, [ROOM], ...at('20270105T090000Z')));
  assert.deepEqual(await answersOf(ANNA, 'n'), [DECLINED]);
});

test('rooms: outsiders, other customers and a full organiser: get no answer, and the room no report', async (t) => {
  const { run, put, receive, objectsOf, subjectsOf, messagesOf, left } = await startMeetings(t);
  await receive(FRIEND, ROOM, imipMail(FRIEND, 'REQUEST', meetingText('f', FRIEND, [ROOM])));
  await receive(ANNA, ROOM, imipMail(ANNA, 'REQUEST', meetingText('a', ANNA, [ROOM])));
  await put(EVA, meetingText('e', EVA, [ROOM]));
  assert.deepEqual([await objectsOf(ROOM), left(), subjectsOf(EVA), subjectsOf(ANNA)], [[], [], [], []]);
  await run('Set-Mailbox', { Identity: ANNA, MessageLimit: '2' });
  await put(ANNA, meetingText('m', ANNA, [ROOM]));
  assert.deepEqual([(await objectsOf(ROOM)).length, subjectsOf(ANNA), messagesOf(ROOM)], [1, [], []]);
});

test('rooms: the commands: create, convert and show one, also for a customer', async (t) => {
  const { world, run } = await startMeetings(t);
  const typeOf = async (Identity: string) => (await run('Get-Mailbox', { Identity }))[0]?.['RecipientTypeDetails'];
  await world.execute('b.test', 'New-Mailbox', { Identity: 'hall@b.test', Room: true });
  assert.equal(await typeOf('hall@b.test'), 'RoomMailbox');
  for (const Type of ['Room', 'Shared', 'Room', 'Regular']) {
    await world.execute('a.test', 'Set-Mailbox', { Identity: BO, Type });
    assert.equal(await typeOf(BO), `${Type.replace('Regular', 'User')}Mailbox`);
  }
  await assert.rejects(run('New-Mailbox', { Identity: 'x@a.test', Room: true, Password: 'password-1' }), /no password/);
});
