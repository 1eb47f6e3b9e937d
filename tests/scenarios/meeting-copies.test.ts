/** Imported meetings, second copies, and what a user with a share can do to a meeting that she cannot see. */
import assert from 'node:assert/strict';
import { unsampledTest as test } from '../../src/base/testing/sample.ts';
import { ANNA, BO, CY, imipMail, meetingText, startMeetings } from '../life-cycle/start-meetings.ts';
import { FRIEND } from '../life-cycle/world/names.ts';

const WORK = { kind: 'calendar', name: 'work' } as const;
const NOT_UNIQUE = { code: 'unique-scheduling-object-resource' };
const accepted = (address: string): string => `ATTENDEE;PARTSTAT=ACCEPTED:mailto:${address}`;

test('meetings: both parties have imported it: the answers stay, and changes are sent as usual', async (t) => {
  const { call, targetOf, edit, respond, answersOf, textOf, subjectsOf, left } = await startMeetings(t);
  const text = meetingText('m', ANNA, [], accepted(BO), accepted(FRIEND), 'SEQUENCE:3', 'CATEGORIES:a');
  const texts = [text.replace('DTSTAMP:2027', 'DTSTAMP:2020')];
  for (const each of [ANNA, BO]) {
    await call('importObjects', { ...targetOf(each), texts, mayReplace: false });
    await edit(each, 'm', 'CATEGORIES:a', 'CATEGORIES:b');
  }
  assert.deepEqual([subjectsOf(ANNA), subjectsOf(BO), left()], [[], [], []]);
  await edit(ANNA, 'm', 'END:VEVENT', 'LOCATION:Oslo\r\nEND:VEVENT');
  assert.match(await textOf(BO, 'm'), /ACCEPTED:mailto:bo.*LOCATION:Oslo/s);
  // Bo gets no mail about this, so he answers with an older SEQUENCE.
  await edit(ANNA, 'm', /ATTENDEE.*mailto:friend.*\r\n/, `ATTENDEE:mailto:${CY}\r\n`);
  await respond(BO, 'm', 'TENTATIVE');
  assert.deepEqual(await answersOf(ANNA, 'm'), ['bo TENTATIVE, cy NEEDS-ACTION']);
  assert.deepEqual([subjectsOf(BO), left()], [['Updated invitation: m'], ['Updated invitation: m', 'Cancelled: m']]);
});

test('meetings: an import has added a second copy: only deleting the last one cancels the meeting', async (t) => {
  const { call, targetOf, put, remove, objectsOf, left } = await startMeetings(t);
  await call('createCollection', { ...targetOf(ANNA, ANNA, WORK), properties: {} });
  const texts = ['sent', 'imported'].map((uid) => meetingText(uid, ANNA, [FRIEND]));
  await put(ANNA, meetingText('sent', ANNA, [FRIEND]));
  await call('importObjects', { ...targetOf(ANNA, ANNA, WORK), texts, mayReplace: false });
  await call('importObjects', { ...targetOf(ANNA), texts, mayReplace: false });
  for (const { name } of await objectsOf(ANNA, WORK)) await call('remove', { ...targetOf(ANNA, ANNA, WORK), name });
  assert.deepEqual(left(), ['Invitation: sent']);
  for (const uid of ['sent', 'imported']) await remove(ANNA, uid);
  assert.deepEqual(left(), ['Invitation: sent', 'Cancelled: sent', 'Cancelled: imported']);
});

test("meetings: a user with a share copies a hidden meeting's UID: she neither answers it nor gets its updates", async (t) => {
  const { world, call, targetOf, receive, objectsOf, left } = await startMeetings(t);
  const hidden = targetOf(ANNA, ANNA, WORK);
  await call('createCollection', { ...hidden, properties: {} });
  await call('importObjects', { ...hidden, texts: [meetingText('m', FRIEND, [ANNA])], mayReplace: false });
  await world.finish(world.dav.share(targetOf(ANNA), CY, 'write'));
  const [shared, text] = [targetOf(CY, ANNA), meetingText('m', FRIEND, [], accepted(ANNA))];
  await call('importObjects', { ...shared, texts: [meetingText('m', FRIEND, [ANNA])], mayReplace: false });
  const name = (await objectsOf(ANNA))[0]?.name ?? '';
  await assert.rejects(call('put', { ...shared, name, text }), NOT_UNIQUE);
  await assert.rejects(call('respond', { ...shared, uid: 'm', answer: 'DECLINED' }), { code: 'CollectionNotFound' });
  await receive(
    FRIEND,
    ANNA,
    imipMail(FRIEND, 'REQUEST', meetingText('m', FRIEND, [ANNA], 'SEQUENCE:1', 'LOCATION:X')),
  );
  const [[copy], [original]] = [await objectsOf(ANNA), await objectsOf(ANNA, WORK)];
  assert.deepEqual([copy?.text?.includes('LOCATION:X'), original?.text?.includes('LOCATION:X')], [false, true]);
  await call('remove', { ...shared, name });
  // A 404 would make her client drop the calendar.
  for (const each of [text, text.replace('ORGANIZER', 'ORGANIZER;SCHEDULE-AGENT=CLIENT')])
    await assert.rejects(call('put', { ...shared, name, text: each }), NOT_UNIQUE);
  assert.deepEqual([await objectsOf(ANNA, WORK), left()], [[original], []]);
});

test("meetings: a user with a share reuses a deleted invitation's UID: she does not get its updates", async (t) => {
  const { world, call, targetOf, receive, remove, objectsOf, textOf } = await startMeetings(t);
  const invite = (...lines: string[]) =>
    receive(FRIEND, ANNA, imipMail(FRIEND, 'REQUEST', meetingText('m', FRIEND, [ANNA], ...lines)));
  await call('createCollection', { ...targetOf(ANNA, ANNA, WORK), properties: {} });
  await world.finish(world.dav.share(targetOf(ANNA, ANNA, WORK), CY, 'write'));
  await world.finish(world.dav.share(targetOf(ANNA), CY, 'freeBusy'));
  await invite();
  await remove(ANNA, 'm');
  const [shared, name] = [targetOf(CY, ANNA, WORK), 'm.ics'];
  const assertRefused = async () => {
    for (const text of [meetingText('m', FRIEND, [ANNA]), meetingText('m', FRIEND, [BO])]) {
      await assert.rejects(call('put', { ...shared, name, text }), { code: 'NotPermitted' });
      const outcomes = await call('importObjects', { ...shared, texts: [text], mayReplace: true });
      assert.match(JSON.stringify(outcomes), /it was deleted/);
    }
  };
  await assertRefused();
  await call('put', { ...shared, name, text: meetingText('m', BO, []) });
  await assertRefused();
  await call('remove', { ...shared, name });
  await invite('SEQUENCE:1', 'DTSTART:20270105T090000Z', 'DURATION:PT1H', 'LOCATION:X');
  assert.match(await textOf(ANNA, 'm'), /LOCATION:X/);
  assert.deepEqual(await objectsOf(ANNA, WORK), []);

  await remove(ANNA, 'm');
  await world.finish(world.dav.share(targetOf(ANNA), CY, 'read'));
  await call('put', { ...shared, name, text: meetingText('m', FRIEND, [ANNA]) });
  assert.equal((await objectsOf(ANNA, WORK)).length, 1);
});
