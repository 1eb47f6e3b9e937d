/**
 * python3-caldav invites a colleague and a room in another storage group to two meetings: one just before the kill, and
 * one while no node is active.
 */
import assert from 'node:assert/strict';
import { newDavAccount } from '../../support/dav/dav-account.ts';
import { PythonCaldav } from '../../support/dav/python-caldav.ts';
import { MEETING_DAY, type Meeting, meetingAt, meetingText } from '../../support/dav/sample-objects.ts';
import { waitFor, waitForEqual } from '../../support/wait.ts';
import type { Feature } from './feature.ts';

const [ORGANISER, COLLEAGUE, ROOM] = ['organiser@example.test', 'colleague@example.test', 'room@example.test'];
const [BEFORE, DURING] = [meetingAt('before', 10), meetingAt('during', 14)];
const MEETINGS = [BEFORE, DURING];

/** It needs the storage group that the feature `rules` creates. */
export const scheduling: Feature = async ({ t, demo }) => {
  await demo.cmdlet('New-Mailbox', { Identity: ROOM, Room: true, StorageGroup: 'Second' });
  const hers = await newDavAccount(demo, ORGANISER);
  const his = await newDavAccount(demo, COLLEAGUE, { StorageGroup: 'Second' });
  const [organiser, colleague] = await Promise.all([PythonCaldav.discover(t, hers), PythonCaldav.discover(t, his)]);
  const invite = (meeting: Meeting) => organiser.call('invite', meetingText(meeting), [COLLEAGUE, ROOM]);
  const invitations = async () => (await colleague.call('inbox')).filter((item) => item.startsWith('REQUEST'));
  const checkOnce = async (): Promise<void> => {
    assert.deepEqual(await invitations(), ['REQUEST before', 'REQUEST during']);
    const events = await colleague.call('events');
    assert.deepEqual(
      events.map(({ uid }) => uid),
      ['before', 'during'],
    );
  };

  return {
    beforeKill: async () => void (await invite(BEFORE)),
    duringFailover: async () => void (await waitFor('the meeting is saved', () => invite(DURING))),
    afterFailover: async () => {
      await waitFor('both invitations arrive', async () => new Set(await invitations()).size === 2 || undefined);
      await checkOnce();
      await colleague.call('acceptInInbox', BEFORE.uid);
      await colleague.call('acceptInCalendar', DURING.uid);
      const answers = { [COLLEAGUE]: 'ACCEPTED', [ROOM]: 'ACCEPTED' };
      const answered = MEETINGS.map(({ uid }) => ({ uid, answers }));
      await waitForEqual('the organiser sees all answers', () => organiser.call('events'), answered);
      const busy = MEETINGS.map(({ start, end }) => `${start}/${end}`);
      assert.deepEqual(await colleague.call('ownBusyTimes', MEETING_DAY), busy);
      const others = await organiser.call('busyTimes', MEETING_DAY, [COLLEAGUE, ROOM, 'user1@example.test']);
      assert.deepEqual(others, { [COLLEAGUE]: busy, [ROOM]: busy, 'user1@example.test': [] });
      for (const { statuses } of [organiser, colleague]) assert.ok(!statuses.has(401));
    },
    afterRestart: checkOnce,
  };
};
