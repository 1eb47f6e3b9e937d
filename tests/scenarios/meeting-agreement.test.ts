/** The copies of a meeting agree although mail is refused. tests/life-cycle/meetings generates the combinations. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { ANNA, BO, CY, EVA, imipMail, meetingText, ROOM, startMeetings } from '../life-cycle/start-meetings.ts';
import { FRIEND } from '../life-cycle/world/names.ts';
import { withoutMemoryFields } from '../support/old-meetings.ts';

const WEEKLY = ['DTSTART;TZID=Europe/Berlin:20270104T090000', 'DURATION:PT1H', 'RRULE:FREQ=WEEKLY'];
const ALARM = 'BEGIN:VALARM\r\nACTION:DISPLAY\r\nDESCRIPTION:Hers\r\nTRIGGER:-PT5M\r\nEND:VALARM\r\nEND:VEVENT';

function statusIn(text: string, address: string): string | undefined {
  return new RegExp(`SCHEDULE-STATUS=([\\d.]+).*:mailto:${address}`).exec(text)?.[1];
}

test('guarantee: Attendees and rooms come to agree: a locked organiser moves and renames a series: only the time applies', async (t) => {
  const { run, put, edit, respond, textOf, answersOf, subjectsOf } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [CY, ROOM], ...WEEKLY));
  await respond(CY, 'm', 'ACCEPTED');
  await edit(CY, 'm', 'END:VEVENT', ALARM);
  await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: true });
  await put(
    ANNA,
    (await textOf(ANNA, 'm')).replace('Berlin:20270104T09', 'London:20270104T14').replace('SUMMARY:m', 'SUMMARY:Spam'),
  );
  for (const party of [CY, ROOM]) {
    assert.match(await textOf(party, 'm'), /DTSTART;TZID=Europe\/London:20270104T140000/);
    assert.doesNotMatch(await textOf(party, 'm'), /Spam/);
  }
  assert.match(await textOf(CY, 'm'), /DESCRIPTION:Hers/);
  for (const party of [ANNA, CY, ROOM])
    assert.deepEqual(await answersOf(party, 'm'), ['cy NEEDS-ACTION, room ACCEPTED']);
  assert.deepEqual([subjectsOf(CY), statusIn(await textOf(ANNA, 'm'), CY)], [['Invitation: m'], '5.3']);

  await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: false });
  await edit(ANNA, 'm', 'END:VEVENT', ALARM);
  assert.match(await textOf(CY, 'm'), /SUMMARY:Spam/, 'any save sends the refused update again');
  assert.equal(statusIn(await textOf(ANNA, 'm'), CY), '1.1');
});

test('agreement: a locked attendee deletes an occurrence, and leaves the series: the organiser learns both, and her copy stays', async (t) => {
  const { run, put, edit, respond, textOf, answersOf } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [BO, CY], ...WEEKLY));
  await respond(CY, 'm', 'ACCEPTED');
  await run('Set-Mailbox', { Identity: CY, AccountDisabled: true });
  await edit(CY, 'm', 'RRULE:FREQ=WEEKLY', 'RRULE:FREQ=WEEKLY\r\nEXDATE;TZID=Europe/Berlin:20270111T090000');
  assert.deepEqual(await answersOf(BO, 'm'), ['bo NEEDS-ACTION, cy ACCEPTED', 'bo NEEDS-ACTION, cy DECLINED']);
  assert.equal(statusIn(await textOf(CY, 'm'), ANNA), '1.2');
  await edit(CY, 'm', 'RRULE:FREQ=WEEKLY', 'RRULE:FREQ=WEEKLY;UNTIL=20270120T000000Z');
  await respond(BO, 'm', 'TENTATIVE');
  assert.equal((await answersOf(ANNA, 'm'))[0], 'bo TENTATIVE, cy DECLINED');
  assert.equal((await answersOf(CY, 'm'))[0], 'bo TENTATIVE, cy ACCEPTED');
  for (const hers of [/UNTIL=202701/, /EXDATE;TZID=Europe\/Berlin:20270111/]) assert.match(await textOf(CY, 'm'), hers);
});

test("agreement: another customer's attendee: follows a cancellation, and does not see the answers of others", async (t) => {
  const { run, put, remove, respond, answersOf } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [BO, EVA]));
  await respond(BO, 'm', 'ACCEPTED');
  await respond(EVA, 'm', 'TENTATIVE');
  assert.deepEqual(await answersOf(EVA, 'm'), ['bo NEEDS-ACTION, eva TENTATIVE']);
  await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: true });
  await remove(ANNA, 'm');
  assert.deepEqual(await answersOf(EVA, 'm'), ['cancelled']);
});

test("agreement: a colleague invites from her mail program's own calendar: the meeting stays, also after a recovery", async (t) => {
  const { run, submit, respond, remove, settle, answersOf } = await startMeetings(t);
  await submit(ANNA, CY, imipMail(ANNA, 'REQUEST', meetingText('m', ANNA, [CY])));
  await respond(CY, 'm', 'ACCEPTED');
  await remove(CY, 'm');
  await run('Restore-RecoverableItems', { Identity: CY });
  await settle();
  assert.deepEqual(await answersOf(CY, 'm'), ['cy ACCEPTED']);
});

test('agreement: a mailbox is full, or does not exist: the status says so, and the full one is invited when it has room', async (t) => {
  const { run, put, receive, settle, textOf, subjectsOf } = await startMeetings(t);
  await receive(FRIEND, CY, 'Subject: Filler\r\n\r\n');
  await run('Set-Mailbox', { Identity: CY, MessageLimit: '1' });
  await settle();
  await put(ANNA, meetingText('m', ANNA, [CY, 'nobody@a.test']));
  const statuses = async () => [CY, 'nobody@a.test'].map(statusIn.bind(null, await textOf(ANNA, 'm')));
  assert.deepEqual([await statuses(), await textOf(CY, 'm')], [['5.1', '3.7'], '']);
  await run('Set-Mailbox', { Identity: CY, MessageLimit: 'unlimited' });
  for (let round = 0; round < 2; round++) await settle();
  assert.match(await textOf(CY, 'm'), /SUMMARY:m/);
  assert.deepEqual([await statuses(), subjectsOf(ANNA).length], [['1.1', '3.7'], 1]);
});

test('agreement: a deleted meeting is recovered: outsiders are invited again, and a room that is taken declines', async (t) => {
  const { run, put, remove, settle, answersOf, left } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [FRIEND, ROOM]));
  await remove(ANNA, 'm');
  await put(BO, meetingText('other', BO, [ROOM]));
  await run('Restore-RecoverableItems', { Identity: ANNA });
  await settle();
  assert.deepEqual(left(), ['Invitation: m', 'Cancelled: m', 'Invitation: m']);
  assert.deepEqual(await answersOf(ANNA, 'm'), ['friend NEEDS-ACTION, room DECLINED']);
});

test('removal: warns of future meetings, or cancels them in batches; a hold refuses it before anything is cancelled', async (t) => {
  const { world, run, put, settle, answersOf, left } = await startMeetings(t);
  const uids = Array.from({ length: 27 }, (_, at) => `m${at}`);
  for (const uid of uids) await put(ANNA, meetingText(uid, ANNA, uid === 'm26' ? [CY, FRIEND] : [CY]));
  await run('Remove-Mailbox', { Identity: ANNA });
  assert.match(world.cluster.progress.join(), /Warning: 27 future meetings of anna@a.test stay.*-CancelMeetings/);
  await run('Connect-Mailbox', { Identity: ANNA });
  await run('Set-Mailbox', { Identity: ANNA, LitigationHoldEnabled: true });
  await assert.rejects(run('Remove-Mailbox', { Identity: ANNA, CancelMeetings: true }), { code: 'MailboxOnHold' });
  await settle();
  assert.deepEqual(await answersOf(CY, 'm0'), ['cy NEEDS-ACTION']);
  await run('Set-Mailbox', { Identity: ANNA, LitigationHoldEnabled: false });
  await assert.rejects(world.execute('b.test', 'Remove-Mailbox', { Identity: ANNA, CancelMeetings: true }));
  await world.execute('a.test', 'Remove-Mailbox', { Identity: ANNA, CancelMeetings: true });
  await settle();
  for (const uid of uids) assert.deepEqual(await answersOf(CY, uid), ['cancelled']);
  assert.deepEqual(left(), ['Invitation: m26', 'Cancelled: m26']);
});

test('removal: a locked leaver is erased with -CancelMeetings: her room is free, and the warning names who was not told', async (t) => {
  const { world, run, put, settle, objectsOf } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [ROOM, FRIEND]));
  await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: true });
  await run('Remove-Mailbox', { Identity: ANNA, CancelMeetings: true, Permanent: true });
  await settle();
  assert.deepEqual(await objectsOf(ROOM), []);
  assert.match(world.cluster.progress.join(), /is locked.*outside attendees have not been told/);
});

test('rooms: a manager ends private bookings by what she sees of them, and a mere editor cannot', async (t) => {
  const { world, run, put, call, targetOf, answersOf } = await startMeetings(t);
  await run('Add-MailboxPermission', { Identity: ROOM, User: BO });
  await run('Add-MailboxFolderPermission', { Identity: `${ROOM}:/Calendar`, User: CY, AccessRights: 'Editor' });
  await put(ANNA, meetingText('m', ANNA, [ROOM], 'CLASS:PRIVATE'));
  const target = targetOf(BO, ROOM);
  const { name, etag } = (await world.finish(world.dav.call('query', target))).objects[0] ?? assert.fail();
  await assert.rejects(call('remove', { ...targetOf(CY, ROOM), name }), { code: 'NotPermitted' });
  await assert.rejects(call('remove', { ...target, name, ifMatch: ['other'] }), { code: 'PreconditionFailed' });
  await call('remove', { ...target, name, ifMatch: [etag], isSilent: true });
  await put(ANNA, meetingText('n', ANNA, [ROOM], 'CLASS:PRIVATE'));
  await assert.rejects(call('respond', { ...target, uid: 'n', answer: 'TENTATIVE' }), { code: 'NotPermitted' });
  await call('respond', { ...target, uid: 'n', answer: 'DECLINED' });
  for (const uid of ['m', 'n']) assert.deepEqual(await answersOf(ANNA, uid), ['room DECLINED']);
});

test('agreement: copies of an old release, which do not say how their owners were invited: they converge', async (t) => {
  const { world, run, put, remove, answersOf, objectsOf } = await startMeetings(t);
  await withoutMemoryFields(t, ['invited'], () => put(ANNA, meetingText('m', ANNA, [CY, ROOM])));
  await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: true });
  await remove(ANNA, 'm');
  assert.deepEqual([await answersOf(CY, 'm'), await objectsOf(ROOM)], [['cancelled'], []]);
  assert.equal(world.cluster.hosted(GROUP).store.meetingChecks.open.size, 0);
});
