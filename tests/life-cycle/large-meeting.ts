/** The life of a meeting with many attendees in the in-process product, as phases whose cost can be compared. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { DAY_MS } from '../../src/base/units.ts';
import { ANNA, imipMail, meetingText, ROOM, startMeetings } from './start-meetings.ts';
import { FRIEND, STORAGE_GROUPS } from './world/names.ts';

const TEAM = 'team@a.test';
const MAX_ROUNDS = 15;
const FIRST_MS = Date.UTC(2027, 0, 4, 9);
const stamp = (ms: number): string => new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '');

/** A daily series whose first `moved` dates are an hour later. */
function seriesText(uid: string, organiser: string, attendees: readonly string[], moved: number): string {
  const textAt = (ms: number, line: string) =>
    meetingText(uid, organiser, attendees, `DTSTART:${stamp(ms)}`, 'DURATION:PT1H', line);
  const overrides = Array.from({ length: moved }, (_, day) => {
    const ms = FIRST_MS + day * DAY_MS;
    return /BEGIN:VEVENT.*END:VEVENT\r\n/s.exec(textAt(ms + DAY_MS / 24, `RECURRENCE-ID:${stamp(ms)}`))?.[0];
  });
  return textAt(FIRST_MS, `RRULE:FREQ=DAILY;COUNT=${moved + 100}`).replace('END:VCALENDAR', `${overrides.join('')}$&`);
}

/** Half of the staff is in the organiser's storage group. */
async function startStaff(t: TestContext, size: number) {
  const started = await startMeetings(t);
  const { world, run } = started;
  const staff = Array.from({ length: size }, (_, at) => `staff${at}@a.test`);
  for (const [at, Identity] of staff.entries())
    await run('New-Mailbox', { Identity, Password: 'password-1', StorageGroup: STORAGE_GROUPS[at % 2] });
  await run('New-DistributionGroup', { Identity: TEAM, Members: staff, StorageGroup: STORAGE_GROUPS[0] });
  const settle = async (): Promise<void> => {
    const isBusy = () =>
      world.groups.some(
        ({ store }) => store.meetingChecks.open.size + store.pendingMessages.mailboxesWithAny().length > 0,
      );
    for (let round = 0; round === 0 || isBusy(); round++) {
      assert.ok(round < MAX_ROUNDS, 'The work ends');
      await world.deliverWaitingMail();
    }
  };
  return { ...started, staff, settle };
}

/** Each phase checks its result. `dropped`: the dates that the organiser cancels. */
export async function startLargeMeeting(t: TestContext, size: number, moved: number, dropped = 2) {
  const started = await startStaff(t, size);
  const { world, run, put, edit, remove, targetOf, textOf, answersOf, staff, settle } = started;
  const last = staff.at(-1) ?? '';
  const accepted = async (owner: string, uid: string) =>
    (await answersOf(owner, uid))[0]?.match(/staff\d+ ACCEPTED/g)?.length ?? 0;
  const answerAll = async (uid: string): Promise<void> => {
    for (const each of staff)
      await world.finish(world.dav.call('respond', { ...targetOf(each), uid, answer: 'ACCEPTED' }));
    await settle();
    assert.equal(await accepted(ANNA, uid), size);
  };
  const expect = async (change: Promise<unknown>, uid: string, pattern: RegExp): Promise<void> => {
    await change;
    await settle();
    assert.match(await textOf(last, uid), pattern);
  };
  const phases: Record<string, () => Promise<unknown>> = {
    invite: () => expect(put(ANNA, seriesText('m', ANNA, [...staff, ROOM], moved)), 'm', /staff0@/),
    answer: () => answerAll('m'),
    rename: () => expect(edit(ANNA, 'm', /SUMMARY:m/g, 'SUMMARY:new'), 'm', /ACCEPTED.*staff0@/),
    'answer over CalDAV': async () => {
      const own = (address: string) => new RegExp(`ACCEPTED(?=.*:mailto:${address})`, 'g');
      for (const each of staff) {
        const { name = '', text = '' } = (await started.find(each, 'm')) ?? {};
        const answer = text.replaceAll('\r\n ', '').replace(own(each), 'TENTATIVE');
        await world.finish(world.dav.call('put', { ...targetOf(each), name, text: answer }));
      }
      await settle();
      assert.equal(await accepted(ANNA, 'm'), 0);
    },
    'free/busy': async () => {
      const range = { startMs: FIRST_MS, endMs: FIRST_MS + 7 * DAY_MS };
      const found = await world.finish(world.dav.freeBusy(started.userAt(ANNA), staff, range));
      assert.ok(found.every((each) => typeof each === 'object' && each.periods[0]?.type === 'BUSY-TENTATIVE'));
    },
    move: () => expect(edit(ANNA, 'm', /PT1H/g, 'PT2H'), 'm', /PT2H/),
    'cancel dates': async () => {
      const dates = Array.from({ length: dropped }, (_, day) => stamp(FIRST_MS + (moved + day) * DAY_MS));
      await expect(edit(ANNA, 'm', 'RRULE', `EXDATE:${dates.join()}\r\nRRULE`), 'm', /STATUS:CANCELLED/);
      assert.equal((await answersOf(last, 'm')).filter((each) => each === 'cancelled').length, dropped);
    },
    'move while locked': async () => {
      await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: true });
      await expect(edit(ANNA, 'm', /PT2H/g, 'PT3H'), 'm', /PT3H/);
      await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: false });
    },
    cancel: () => expect(remove(ANNA, 'm'), 'm', /^(?:(?!END:VEVENT).)*STATUS:CANCELLED/s),
    'invite a group': () => expect(put(ANNA, seriesText('g', ANNA, [TEAM], moved)), 'g', /team@/),
    'answer as members': () => answerAll('g'),
    'move for a group': () => expect(edit(ANNA, 'g', /PT1H/g, 'PT2H'), 'g', /PT2H/),
    'invite from outside': async () => {
      const mail = imipMail(FRIEND, 'REQUEST', seriesText('o', FRIEND, staff, moved));
      for (let from = 0; from < size; from += 100)
        await world.finish(world.frontEnd.connect('smtp').replyCodes(FRIEND, staff.slice(from, from + 100), mail));
      await expect(Promise.resolve(), 'o', /staff0@/);
    },
  };
  return { ...started, phases };
}
