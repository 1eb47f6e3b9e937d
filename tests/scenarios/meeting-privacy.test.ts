/** What delegates can read of private meetings, and the quota of what scheduling keeps out of sight. */
import assert from 'node:assert/strict';
import { unsampledTest as test } from '../../src/base/testing/sample.ts';
import { findCalendarPart } from '../../src/mail/message/calendar-part.ts';
import { decodeTransferEncoding } from '../../src/mail/message/encoding/transfer-encoding.ts';
import { parseMessage } from '../../src/mail/message/mime.ts';
import { ANNA, BO, CY, EVA, imipMail, meetingText, ROOM, startMeetings } from '../life-cycle/start-meetings.ts';
import { FRIEND, SECOND, STRANGER } from '../life-cycle/world/names.ts';

const DETAILS = ['SUMMARY:secret title', 'LOCATION:secret place', `DESCRIPTION:${'secret '.repeat(30)}`, 'X-A:secret'];

function calendarIn(mail: Buffer): string {
  const part = findCalendarPart(parseMessage(mail));
  return part ? decodeTransferEncoding(mail.subarray(part.bodyStart, part.bodyEnd), part.encoding).toString() : '';
}

const reveals = (mail: Buffer): boolean => `${String(mail)}${calendarIn(mail)}`.includes('secret');

test('private meetings: from the invitation to the cancellation: only calendars and outsiders get the details', async (t) => {
  const { world, run, put, edit, remove, respond, call, targetOf, textOf, answersOf, messagesOf } =
    await startMeetings(t);
  await run('New-DistributionGroup', { Identity: 'all@a.test', Members: [CY, FRIEND] });
  const kinds = { plain: ['CLASS:PRIVATE'], encoded: ['CLASS:CONFIDENTIAL', 'COMMENT:secret in Köln'] };
  for (const [uid, lines] of Object.entries(kinds)) {
    await put(ANNA, meetingText(uid, ANNA, [BO, 'all@a.test', EVA, ROOM, 'nobody@a.test'], ...DETAILS, ...lines));
    assert.ok(reveals(world.frontEnd.left.get(FRIEND)?.at(-1) ?? Buffer.alloc(0)));
    const text = calendarIn(messagesOf(BO).at(-1) ?? assert.fail());
    assert.partialDeepStrictEqual(await call('invitation', { ...targetOf(BO), text }), {
      summary: 'secret title',
      canRespond: true,
    });
    await respond(BO, uid, 'ACCEPTED', { text });
    assert.match((await answersOf(ANNA, uid)).join(), /bo ACCEPTED.*room ACCEPTED/);
    await edit(ANNA, uid, 'secret place', 'secret room');
    for (const user of [BO, CY, EVA]) assert.match(await textOf(user, uid), /secret title.*secret room/s);
    await remove(EVA, uid);
    await remove(ANNA, uid);
    assert.deepEqual(await answersOf(BO, uid), ['cancelled']);
  }
  const mails = [ANNA, BO, CY, EVA].flatMap((user) => [...messagesOf(user), ...messagesOf(user, 'Sent')]);
  assert.deepEqual([messagesOf(ANNA, 'Sent').length, messagesOf(BO).length, messagesOf(CY).length], [6, 6, 6]);
  assert.deepEqual(mails.filter(reveals).map(String), []);
  for (const { store } of world.groups)
    for (const { id } of [ANNA, ROOM].flatMap((address) => store.mailboxByAddress(address) ?? [])) {
      const restorable = store.deletedItems.list(id, 100, true).map(({ bodyId }) => store.body(bodyId));
      assert.deepEqual(restorable.filter((each) => each.includes('Message-ID') && reveals(each)).map(String), []);
    }
});

test("private meetings: an outsider's mail claims to be one: the mail stays whole", async (t) => {
  const { receive, messagesOf } = await startMeetings(t);
  const mail = imipMail(FRIEND, 'REQUEST', meetingText('m', FRIEND, [BO], ...DETAILS, 'CLASS:PRIVATE'));
  await receive(FRIEND, BO, mail.replace('Subject', 'X-Holdfast-Private: details\r\n$&'));
  assert.deepEqual(messagesOf(BO).map(reveals), [true]);
});

test('private meetings: a user or a room becomes a shared mailbox, and moves: its delegates see only their times', async (t) => {
  const { run, put, call, targetOf } = await startMeetings(t);
  await put(BO, meetingText('m', BO, [ROOM], ...DETAILS, 'CLASS:PRIVATE'));
  for (const Identity of [BO, ROOM]) {
    await run('Set-Mailbox', { Identity, Type: 'Shared' });
    await run('Move-Mailbox', { Identity: [Identity], TargetDatabase: SECOND });
    await run('Add-MailboxPermission', { Identity, User: ANNA });
    const found = JSON.stringify(await call('query', { ...targetOf(Identity), user: targetOf(ANNA).user, data: {} }));
    assert.deepEqual([found.includes('BEGIN:VEVENT'), found.includes('secret')], [true, false], Identity);
  }
});

test('quota: the scheduling inbox, outlines and notes of senders: do not count', async (t) => {
  const { world, receive, remove, messagesOf } = await startMeetings(t);
  const { store } = world.groups[0]!;
  const id = store.mailboxByAddress(BO)?.id ?? 0;
  for (const from of [FRIEND, STRANGER])
    await receive(from, BO, imipMail(from, 'REQUEST', meetingText(from, FRIEND, [BO], ...DETAILS)));
  await remove(BO, FRIEND, true);
  const hidden = store.collections.of(id).filter(({ folder }) => folder.messageCount > 0);
  assert.equal(hidden.length, 3);
  assert.partialDeepStrictEqual(store.settings.quota(id), {
    usedMessages: 2,
    usedBytes: Buffer.concat(messagesOf(BO)).length,
  });
});
