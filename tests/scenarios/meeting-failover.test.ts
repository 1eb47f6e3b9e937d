/** Scheduling while the log ends, the store refuses writes, no hub is reachable, or the mailbox moves. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { present } from '../../src/base/assert.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { temporaryProblem } from '../../src/base/problem.ts';
import { unsampledTest as test } from '../../src/base/testing/sample.ts';
import { schedulingLimits } from '../../src/dav/scheduling/limits.ts';
import { SCHEDULING_INBOX } from '../../src/mail/collection-names.ts';
import { Collections } from '../../src/store/collections/collections.ts';
import { Queries } from '../../src/store/queries.ts';
import { planAfterDataLoss } from '../../src/store/submissions/submissions.ts';
import { MemoryJournal } from '../../src/store/testing/memory-journal.ts';
import { ANNA, BO, CY, imipMail, meetingText, ROOM, startMeetings } from '../life-cycle/start-meetings.ts';
import { replayed } from '../life-cycle/world/hosted-group.ts';
import { FRIEND, SECOND } from '../life-cycle/world/names.ts';
import { replace } from '../life-cycle/world/replace.ts';
import type { World } from '../life-cycle/world/world.ts';

/**
 * Runs `step` with a failover after its first record, then with one after its second, and so on. The records behind
 * that one are lost, also within one change. Returns the number of failovers.
 */
async function atEveryRecord(t: TestContext, world: World, step: (round: number) => Promise<void>): Promise<number> {
  const armed: { records: number; done?: Promise<unknown> | undefined } = { records: 0 };
  const strike = (journal: MemoryJournal, kept: number): void => {
    const group = present(
      world.groups.find(({ log }) => log.at(-1) === journal.records.at(-1)),
      'It has the journal',
    );
    journal.records.splice(kept);
    armed.done = group.failOver();
  };
  const undo = replace(
    MemoryJournal.prototype,
    'append',
    (append) =>
      function (this: MemoryJournal, kind, payload) {
        const kept = this.records.length + 1;
        if (--armed.records === 0) queueMicrotask(() => strike(this, kept));
        return append.call(this, kind, payload);
      },
  );
  t.after(undo);
  for (let round = 1; ; round++) {
    Object.assign(armed, { records: round, done: undefined });
    await step(round);
    if (armed.done === undefined) return round - 1;
    await armed.done;
  }
}

const count = (subjects: readonly string[], wanted: string): number =>
  subjects.filter((each) => each === wanted).length;

test('meetings: a failover after every record of an invitation and its answer: each is sent and applied once', async (t) => {
  const { world, put, settle, answersOf, objectsOf, subjectsOf, left } = await startMeetings(t);
  // The first one creates the folders.
  await put(ANNA, meetingText('m0', ANNA, [CY, ROOM], 'DTSTART:20270601T090000Z'));
  const failovers = await atEveryRecord(t, world, async (round) => {
    const uid = `m${round}`;
    await put(
      ANNA,
      meetingText(
        uid,
        ANNA,
        [CY, ROOM, FRIEND],
        `DTSTART:${20270100 + (round % 28) + 1}T0${round >> 4}0000Z`,
        'DURATION:PT1H',
      ),
    );
    await settle();
    const invitations = [subjectsOf(CY), left()].map((subjects) => count(subjects, `Invitation: ${uid}`));
    assert.deepEqual([...invitations, count(subjectsOf(ANNA), `Accepted: ${uid}`)], [1, 1, 1], uid);
    assert.deepEqual(await answersOf(ANNA, uid), ['cy NEEDS-ACTION, room ACCEPTED, friend NEEDS-ACTION']);
    const lists = [await objectsOf(CY), await objectsOf(ROOM), await objectsOf(CY, SCHEDULING_INBOX)];
    assert.deepEqual(
      lists.map(({ length }) => length),
      Array(3).fill(round + 1),
      uid,
    );
    assert.equal(subjectsOf(ANNA).length, round + 1, 'she gets no report');
  });
  assert.ok(failovers > 15, `${failovers} failovers`);
});

test('meetings: a failover after every record of a private invitation: the mail and the details arrive once', async (t) => {
  const { world, put, settle, textOf, messagesOf } = await startMeetings(t);
  const invite = (uid: string) => put(ANNA, meetingText(uid, ANNA, [CY], 'CLASS:PRIVATE', 'SUMMARY:secret'));
  await invite('m0');
  const failovers = await atEveryRecord(t, world, async (round) => {
    await invite(`m${round}`);
    await settle();
    assert.match(await textOf(CY, `m${round}`), /secret/);
    assert.equal(messagesOf(CY).length, round + 1);
    assert.doesNotMatch([...messagesOf(CY), ...messagesOf(ANNA, 'Sent')].join(), /secret/);
  });
  assert.ok(failovers > 8, `${failovers} failovers`);
});

test('meetings: a failover after every record of a deletion: the cancellation is sent once', async (t) => {
  const { world, call, targetOf, settle, objectsOf, left } = await startMeetings(t);
  const uids = Array.from({ length: 20 }, (_, index) => `m${index + 1}`);
  const texts = uids.map((uid) => meetingText(uid, ANNA, [FRIEND]));
  await call('importObjects', { ...targetOf(ANNA), texts, mayReplace: false });
  const names = (await objectsOf(ANNA)).map(({ name }) => name);
  const failovers = await atEveryRecord(t, world, async (round) => {
    await call('remove', { ...targetOf(ANNA), name: present(names[round - 1], 'There are enough meetings') });
    await settle();
    assert.deepEqual(
      left(),
      uids.slice(0, round).map((uid) => `Cancelled: ${uid}`),
    );
    assert.equal((await objectsOf(ANNA)).length, uids.length - round);
  });
  assert.ok(failovers > 5, `${failovers} failovers`);
});

test('meetings: the log ends before the event, and the client gives up: no invitation leaves', async (t) => {
  const { world, put, targetOf, settle, objectsOf, subjectsOf, left } = await startMeetings(t);
  await put(ANNA, meetingText('first', ANNA, []));
  const group = present(world.groups[0], 'There are two');
  world.frontEnd.cutOffHub(true);
  const before = group.log.length;
  await world.finish(world.dav.call('put', { ...targetOf(ANNA), name: 'm', text: meetingText('m', ANNA, [FRIEND]) }));
  group.loseLastRecords(group.log.length - before - 1);
  await world.failOver(group.name);
  world.frontEnd.cutOffHub(false);
  await settle();
  assert.deepEqual(
    [(await objectsOf(ANNA)).length, left(), subjectsOf(ANNA), group.store.submissions.nextDue(1)],
    [1, [], [], []],
  );
});

test('meetings: pending messages: wait for a store that refuses writes, and move with their mailbox', async (t) => {
  const { world, run, put, receive, settle, userAt, answersOf } = await startMeetings(t);
  const { store } = present(world.groups[0], 'There are two');
  const wake = store.pendingMessages.onAdded;
  store.pendingMessages.onAdded = undefined;
  await put(CY, meetingText('m', CY, [ANNA, BO]));
  await receive(FRIEND, BO, imipMail(FRIEND, 'REQUEST', 'BEGIN:VCALENDAR\r\nVERSION:2.0\r\nEND:VEVENT\r\n'));
  await put(CY, meetingText('n', CY, [BO]));
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND });
  const undo = replace(
    MemoryJournal.prototype,
    'admit',
    (admit) =>
      function (this: MemoryJournal) {
        admit.call(Object.assign(new MemoryJournal(), { isBusy: true }));
      },
  );
  wake?.(store.recipients.withGuid(userAt(BO).guid)?.id ?? 0);
  await settle();
  undo();
  assert.deepEqual(await answersOf(BO, 'm'), []);
  await settle();
  const lengths = [await answersOf(ANNA, 'm'), await answersOf(BO, 'm'), await answersOf(BO, 'n')].map(
    ({ length }) => length,
  );
  assert.deepEqual(
    [lengths, store.pendingMessages.mailboxesWithAny().flatMap((id) => store.mailboxById(id) ?? [])],
    [[1, 1, 1], []],
  );
});

test('meetings: no hub is reachable: the invitation waits, moves with its mailbox, and is stopped by a lock', async (t) => {
  const { world, run, put, settle, subjectsOf, left } = await startMeetings(t);
  world.frontEnd.cutOffHub(true);
  await put(ANNA, meetingText('moved', ANNA, [CY, FRIEND]));
  await put(BO, meetingText('locked', BO, [CY, FRIEND]));
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND });
  await run('Set-Mailbox', { Identity: BO, AccountDisabled: true });
  world.frontEnd.cutOffHub(false);
  for (let round = 0; round < 3; round++) await settle();
  assert.deepEqual([subjectsOf(CY), left(), subjectsOf(BO).length], [['Invitation: moved'], ['Invitation: moved'], 1]);
});

test('meetings: access is revoked while an invitation waits: it is listed and stopped, and the user gets a report', async (t) => {
  const { world, run, put, settle, subjectsOf, messagesOf, left } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [CY]));
  world.frontEnd.cutOffHub(true);
  await put(ANNA, meetingText('m', ANNA, [CY, FRIEND], 'LOCATION:Oslo'));
  const listed = JSON.stringify(await run('Get-MailboxAccess', { Identity: ANNA }));
  assert.match(listed, /HeldMessage.*"cy@a.test"/);
  await run('Revoke-MailboxAccess', { Identity: ANNA });
  world.frontEnd.cutOffHub(false);
  for (let round = 0; round < 3; round++) await settle();
  assert.deepEqual([subjectsOf(CY), left()], [['Invitation: m'], []]);
  assert.match(String(messagesOf(ANNA)), /cy@a.test\s+550 5.7.1 Access to the account was revoked/);
});

test('meetings: a pending message keeps failing: the log says so, and in the end the next one is applied', async (t) => {
  const { world, receive, settle, answersOf } = await startMeetings(t);
  const logs = [t.mock.method(silentLogger, 'warn'), t.mock.method(silentLogger, 'error')];
  const logged = () =>
    logs.map(({ mock }) => mock.calls.filter((each) => /scheduling:/.test(each.arguments[1])).length);
  const undo = replace(
    Collections.prototype,
    'change',
    (change) =>
      function (this: Collections, index, planned) {
        if (planned.writes.some(({ next }) => next?.uid === 'stuck')) throw temporaryProblem('Busy', 'It never ends.');
        return change.call(this, index, planned);
      },
  );
  t.after(undo);
  for (const uid of ['stuck', 'next'])
    await receive(FRIEND, BO, imipMail(FRIEND, 'REQUEST', meetingText(uid, FRIEND, [BO])));
  world.clock.skip(schedulingLimits.warnAfterMs);
  await settle();
  assert.deepEqual([logged(), await answersOf(BO, 'next')], [[1, 0], []]);
  world.clock.skip(schedulingLimits.giveUpAfterMs);
  await settle();
  assert.deepEqual([logged()[1], await answersOf(BO, 'next')], [1, ['bo NEEDS-ACTION']]);
});

test('meetings: the mailbox leaves while a pending message is being applied: the target applies it', async (t) => {
  const { run, receive, settle, answersOf } = await startMeetings(t);
  const moved = Promise.withResolvers<void>();
  const undo = replace(
    Collections.prototype,
    'change',
    (change) =>
      async function (this: Collections, index, planned) {
        undo();
        await moved.promise;
        return await change.call(this, index, planned);
      },
  );
  t.after(undo);
  await receive(FRIEND, BO, imipMail(FRIEND, 'REQUEST', meetingText('m', FRIEND, [BO])));
  await run('Move-Mailbox', { Identity: [BO], TargetDatabase: SECOND });
  moved.resolve();
  await settle();
  assert.deepEqual(await answersOf(BO, 'm'), ['bo NEEDS-ACTION']);
});

test('meetings: the store is restored with a waiting invitation: it is not sent, and the organiser gets a report', async (t) => {
  const { world, put, settle, messagesOf, left } = await startMeetings(t);
  const group = present(world.groups[0], 'There are two');
  world.frontEnd.cutOffHub(true);
  await put(ANNA, meetingText('m', ANNA, [FRIEND]));
  const { database } = replayed(group.log);
  const plan = (isRestored: boolean) => planAfterDataLoss(new Queries(database), isRestored, world.clock.wallMs());
  assert.deepEqual(plan(false), [], 'after a lossy failover, a recent one is offered again under its delivery id');
  group.appendUnapplied(plan(true));
  database.close();
  await world.failOver(group.name);
  world.frontEnd.cutOffHub(false);
  for (let round = 0; round < 3; round++) await settle();
  assert.deepEqual([left(), group.store.submissions.nextDue(1)], [[], []]);
  assert.match(String(messagesOf(ANNA)), /554 5.3.0 The server was restored/);
});
