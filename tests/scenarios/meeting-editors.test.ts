/** Meetings that an editor's client stores in a shared calendar, with her as their organiser. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { putFromClient } from '../../src/dav/front/editor-meetings.ts';
import { ANNA, BO, CY, meetingText, ROOM, startMeetings } from '../life-cycle/start-meetings.ts';
import { FRIEND } from '../life-cycle/world/names.ts';

/** Cy edits Anna's calendar from another storage group. */
async function start(t: TestContext) {
  const started = await startMeetings(t);
  const { world, targetOf, call, find } = started;
  await world.finish(world.dav.share(targetOf(ANNA), CY, 'write'));
  const store = async (uid: string, text: string) => {
    const name = (await find(ANNA, uid))?.name ?? `${uid}.ics`;
    return await putFromClient({ call }, { ...targetOf(CY, ANNA), name, text }, world.clock.wallMs());
  };
  return { ...started, store };
}

test('editors: her client names her as organiser: all are invited, answer, and follow her changes', async (t) => {
  const { run, store, call, targetOf, respond, answersOf, textOf, left } = await start(t);
  await run('Set-Mailbox', { Identity: CY, EmailAddresses: ['cyril@a.test'] });
  const text = meetingText('m', 'Cyril@a.test', [BO, CY, ROOM, FRIEND]);
  assert.partialDeepStrictEqual(await store('m', text), { isRewritten: true });
  await respond(BO, 'm', 'ACCEPTED');
  const answers = ['bo ACCEPTED, cy NEEDS-ACTION, room ACCEPTED, friend NEEDS-ACTION'];
  assert.match(await textOf(BO, 'm'), /ORGANIZER;SENT-BY="mailto:cy@a.test".*:mailto:anna/);
  // Her client has not read the meeting again.
  await store('m', text.replace('SUMMARY:m', 'SUMMARY:new'));
  assert.match(await textOf(BO, 'm'), /SUMMARY:new/);
  assert.deepEqual([await answersOf(ANNA, 'm'), await answersOf(CY, 'm')], [answers, answers]);
  await call('remove', { ...targetOf(CY, ANNA), name: 'm.ics' });
  assert.deepEqual([await answersOf(BO, 'm'), await answersOf(ROOM, 'm')], [['cancelled'], []]);
  assert.deepEqual(left(), ['Invitation: m', 'Updated invitation: new', 'Cancelled: new']);
});

test('editors: the owner is listed, or nobody was invited at first: the attendees are invited', async (t) => {
  const { store, put, subjectsOf } = await start(t);
  await store('listed', meetingText('listed', CY, [ANNA, BO]));
  await put(ANNA, meetingText('earlier', CY, [BO]), CY);
  await store('earlier', meetingText('earlier', CY, [BO], 'LOCATION:Oslo'));
  assert.deepEqual(subjectsOf(BO), ['Invitation: listed', 'Invitation: earlier']);
});

test("editors: a meeting of her own calendar: is not moved, and the owner's invitation can be answered", async (t) => {
  const { store, put, remove, textOf, answersOf } = await start(t);
  const own = meetingText('own', CY, [BO]);
  await put(CY, own);
  await assert.rejects(store('own', own), { code: 'unique-scheduling-object-resource' });
  await remove(CY, 'own');
  await assert.rejects(store('own', own), { code: 'unique-scheduling-object-resource' });
  await put(CY, meetingText('m', CY, [ANNA]));
  await store('m', (await textOf(ANNA, 'm')).replace('NEEDS-ACTION', 'ACCEPTED'));
  assert.deepEqual(await answersOf(CY, 'm'), ['anna ACCEPTED']);
  await put(ANNA, meetingText('annas', ANNA, [BO]));
  const taking = store('annas', meetingText('annas', CY, [BO]));
  await assert.rejects(taking, { code: 'allowed-organizer-scheduling-object-change' });
});

test("editors: a past meeting, another's, or one that her client sends: is stored as written", async (t) => {
  const { store, textOf, subjectsOf } = await start(t);
  const texts = {
    past: meetingText('past', CY, [BO], 'DTSTART:20010101T090000Z', 'DURATION:PT1H'),
    foreign: meetingText('foreign', FRIEND, [BO, CY]),
    sent: meetingText('sent', CY, [BO]).replace('ATTENDEE', '$&;SCHEDULE-AGENT=CLIENT'),
  };
  for (const [uid, text] of Object.entries(texts)) {
    await store(uid, text);
    assert.equal(await textOf(ANNA, uid), text);
  }
  assert.deepEqual(subjectsOf(BO), []);
});
