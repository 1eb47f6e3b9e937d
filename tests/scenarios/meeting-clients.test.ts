/** What real clients send for meetings: a move by PUT and DELETE, a silent write, and a second invitation. */
import assert from 'node:assert/strict';
import { unsampledTest as test } from '../../src/base/testing/sample.ts';
import { ANNA, BO, CY, imipMail, meetingText, ROOM, startMeetings } from '../life-cycle/start-meetings.ts';
import { FRIEND } from '../life-cycle/world/names.ts';

const WORK = { kind: 'calendar', name: 'work' } as const;
const silent = (text: string): string => text.replace(/^(ORGANIZER|ATTENDEE)/gm, '$1;SCHEDULE-AGENT=CLIENT');

test('meetings: moved by PUT and DELETE: each is at its new URL only, and nothing is sent', async (t) => {
  const { call, targetOf, put, respond, find, textOf, objectsOf, subjectsOf } = await startMeetings(t);
  for (const owner of [ANNA, BO]) await call('createCollection', { ...targetOf(owner, owner, WORK), properties: {} });
  for (const [uid, spell] of Object.entries({ plain: String, silent })) {
    await put(ANNA, meetingText(uid, ANNA, [BO], 'RRULE:FREQ=WEEKLY;COUNT=3'));
    await respond(BO, uid, 'ACCEPTED');
    await respond(BO, uid, 'DECLINED', { recurrenceIdMs: Date.UTC(2027, 0, 11, 9) });
    const sent = [subjectsOf(ANNA), subjectsOf(BO)];
    for (const owner of [BO, ANNA]) {
      const [name = '', whole] = [(await find(owner, uid))?.name, await textOf(owner, uid)];
      const text = spell(whole.replace(/END:VEVENT.*END:VEVENT/s, 'END:VEVENT'));
      const target = { ...targetOf(owner, owner, WORK), name: uid };
      await call('put', { ...target, text, mayMove: true });
      await call('remove', { ...targetOf(owner), name });
      await assert.rejects(call('remove', { ...targetOf(owner), name: 'other' }), { code: 'ObjectNotFound' });
      const [moved] = await call('get', { ...target, names: [uid], data: {} });
      assert.equal(
        moved?.text
          ?.replaceAll('\r\n ', '')
          .match(/PARTSTAT=\w+/g)
          ?.join(),
        'PARTSTAT=ACCEPTED,PARTSTAT=DECLINED',
      );
      assert.deepEqual(await objectsOf(owner), []);
    }
    assert.deepEqual([subjectsOf(ANNA), subjectsOf(BO)], sent);
    await call('remove', { ...targetOf(ANNA, ANNA, WORK), name: uid });
    assert.match((await objectsOf(BO, WORK)).at(-1)?.text ?? '', /STATUS:CANCELLED/);
  }
});

test("meetings: the organiser's silent write, and her old version in another calendar: cancel and undo nothing", async (t) => {
  const { call, targetOf, put, edit, textOf, subjectsOf } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [BO]));
  await put(ANNA, silent(await textOf(ANNA, 'm')));
  await edit(ANNA, 'm', 'T090000Z', 'T100000Z');
  await call('createCollection', { ...targetOf(ANNA, ANNA, WORK), properties: {} });
  const old = { ...targetOf(ANNA, ANNA, WORK), name: 'm', text: meetingText('m', ANNA, [BO]), mayMove: true };
  await assert.rejects(call('put', old), { code: 'unique-scheduling-object-resource' });
  assert.deepEqual(subjectsOf(BO), ['Invitation: m', 'Updated invitation: m']);
});

test('meetings: the organiser takes back an answer: only that attendee is asked again, and only once', async (t) => {
  const { put, edit, remove, respond, find, answersOf, subjectsOf } = await startMeetings(t);
  const text = (line: string, ...more: string[]) => meetingText('m', ANNA, [CY, ROOM], `${line}:mailto:${BO}`, ...more);
  const open = 'ATTENDEE;PARTSTAT=NEEDS-ACTION';
  const answers = async (owner: string = ANNA) => /bo (\S+)/.exec(String(await answersOf(owner, 'm')))?.[1];
  await put(ANNA, text(open));
  await respond(CY, 'm', 'ACCEPTED');
  const ways = [
    () => edit(ANNA, 'm', 'PARTSTAT=DECLINED', 'PARTSTAT=NEEDS-ACTION'),
    () => put(ANNA, text(`${open};SCHEDULE-FORCE-SEND=REQUEST`)),
    async () => put(ANNA, text(open), ANNA, { ifMatch: [(await find(ANNA, 'm'))?.etag] }),
  ];
  for (const [at, askAgain] of ways.entries()) {
    await (at === 1 ? respond(BO, 'm', 'DECLINED') : remove(BO, 'm'));
    await put(ANNA, text(open));
    assert.equal(await answers(), 'DECLINED', 'a client that has not seen the reply takes back nothing');
    await askAgain();
    assert.deepEqual([await answers(), await answers(BO)], ['NEEDS-ACTION', 'NEEDS-ACTION']);
  }
  assert.deepEqual(subjectsOf(CY), ['Invitation: m']);
  await respond(BO, 'm', 'ACCEPTED');
  await put(ANNA, text(open, 'LOCATION:Oslo'));
  for (const owner of [ANNA, BO])
    assert.deepEqual(await answersOf(owner, 'm'), ['cy ACCEPTED, room ACCEPTED, bo ACCEPTED']);
});

test('meetings: an outside organiser invites again: what she has declined is open, and what she has accepted stays', async (t) => {
  const { receive, remove, respond, answersOf } = await startMeetings(t);
  const invite = async (sequence: number) => {
    const text = meetingText('m', FRIEND, [], `ATTENDEE;PARTSTAT=NEEDS-ACTION:mailto:${BO}`, `SEQUENCE:${sequence}`);
    await receive(FRIEND, BO, imipMail(FRIEND, 'REQUEST', text));
    return String(await answersOf(BO, 'm'));
  };
  await invite(0);
  await remove(BO, 'm');
  assert.deepEqual([await invite(0), await invite(1)], ['', 'bo NEEDS-ACTION']);
  await respond(BO, 'm', 'DECLINED');
  assert.equal(await invite(2), 'bo NEEDS-ACTION');
  await respond(BO, 'm', 'ACCEPTED');
  assert.equal(await invite(3), 'bo ACCEPTED');
});
