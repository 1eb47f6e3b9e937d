/** Meetings that Import-Mailbox brings from another server. tests/life-cycle/meetings generates the combinations. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { unsampledTest as test } from '../../src/base/testing/sample.ts';
import { importItems } from '../../src/dav/transfer/import-file.ts';
import { readFile } from '../../src/dav/transfer/read-file.ts';
import {
  ANNA,
  BO,
  CY,
  EVA,
  imipMail,
  meetingText,
  OLD_SERVER,
  ROOM,
  startMeetings,
  withOldServer,
} from '../life-cycle/start-meetings.ts';
import { FRIEND, SECOND } from '../life-cycle/world/names.ts';

const at = (time: string): string[] => [`DTSTART:${time}`, 'DURATION:PT1H'];
const WEEKLY = [...at('20270104T090000Z'), 'RRULE:FREQ=WEEKLY;COUNT=5'];

/** With a DTSTAMP from before the import. `answers`: by address. */
function oldText(uid: string, organiser: string, answers: Record<string, string>, ...lines: string[]): string {
  const attendees = Object.entries(answers).map(([address, answer]) => `ATTENDEE;PARTSTAT=${answer}:mailto:${address}`);
  return meetingText(uid, organiser, [], ...attendees, ...lines).replace('DTSTAMP:2027', 'DTSTAMP:2020');
}

async function start(t: TestContext) {
  const started = await startMeetings(t, withOldServer);
  const { world, call, targetOf, settle } = started;
  return {
    ...started,
    migrate: (owner: string, ...texts: string[]) =>
      call('importObjects', { ...targetOf(owner), texts, mayReplace: false, isMigration: true }),
    fromOldServer: async (sender: string, to: string, method: string, text: string, envelopeSender = sender) => {
      const client = world.frontEnd.connect('smtp', OLD_SERVER);
      await world.finish(client.replyCodes(envelopeSender, [to], imipMail(sender, method, text)));
      await settle();
    },
    mailEvents: () => world.frontEnd.tracked.length,
  };
}

const ORDERS = [
  [ANNA, CY, ROOM],
  [ANNA, ROOM, CY],
  [CY, ANNA, ROOM],
  [CY, ROOM, ANNA],
  [ROOM, ANNA, CY],
  [ROOM, CY, ANNA],
  [CY, ANNA],
];

test('imported meetings: every order of mailboxes, twice: no mail, all answers, and then one update for everybody', async (t) => {
  const { migrate, mailEvents, answersOf, edit, textOf, subjectsOf, left } = await start(t);
  for (const [number, order] of ORDERS.entries()) {
    const [uid, times] = [`m${number}`, at(`2027020${number + 1}T090000Z`)];
    const unanswered = { [CY]: 'NEEDS-ACTION', [ROOM]: 'NEEDS-ACTION', [FRIEND]: 'NEEDS-ACTION' };
    // Cy has not sent her answer, and has missed a new SEQUENCE that did not concern her.
    const files = new Map([
      [ANNA, oldText(uid, ANNA, { ...unanswered, [ROOM]: 'ACCEPTED', [FRIEND]: 'TENTATIVE' }, 'SEQUENCE:3', ...times)],
      [CY, oldText(uid, ANNA, { ...unanswered, [CY]: 'ACCEPTED' }, 'SEQUENCE:2', 'CATEGORIES:Hers', ...times)],
      [ROOM, oldText(uid, ANNA, { ...unanswered, [ROOM]: 'ACCEPTED' }, 'SEQUENCE:3', 'SUMMARY:Anna', ...times)],
    ] as [string, string][]);
    const before = mailEvents();
    for (const owner of order)
      assert.match(JSON.stringify(await migrate(owner, files.get(owner) ?? '')), /^\["(added|unchanged)"\]$/);
    for (const owner of order) assert.deepEqual(await migrate(owner, files.get(owner) ?? ''), ['unchanged']);
    assert.equal(mailEvents(), before, order.join());
    for (const owner of [ANNA, CY, ROOM])
      assert.deepEqual(
        await answersOf(owner, uid),
        ['cy ACCEPTED, room ACCEPTED, friend TENTATIVE'],
        `${owner} ${order.join()}`,
      );
    await edit(ANNA, uid, 'END:VEVENT', 'LOCATION:Oslo\r\nEND:VEVENT');
    assert.match(await textOf(CY, uid), /(?=.*LOCATION:Oslo)(?=.*CATEGORIES:Hers).*ACCEPTED[^:]*:mailto:cy/s);
    assert.match(await textOf(ROOM, uid), /LOCATION:Oslo/);
    assert.deepEqual([subjectsOf(CY).at(-1), left().at(-1)], Array(2).fill(`Updated invitation: ${uid}`));
  }
});

test('imported meetings: a clash in a room of another storage group: is reported each time, and booked once it is gone', async (t) => {
  const { world, call, settle, targetOf, put, remove, answersOf, objectsOf, mailEvents } = await start(t);
  await put(BO, meetingText('taken', BO, [ROOM], ...at('20270111T090000Z')));
  const past = oldText('past', ANNA, { [ROOM]: 'ACCEPTED' }, ...at('20200106T090000Z'));
  const unknownRoom = 'ATTENDEE;CUTYPE=ROOM;PARTSTAT=ACCEPTED:mailto:attic@a.test';
  const file = Buffer.from(oldText('m', ANNA, { [ROOM]: 'ACCEPTED' }, unknownRoom, ...WEEKLY) + past);
  const report = async () => {
    const before = mailEvents();
    const store = (texts: readonly string[]) =>
      call('importObjects', { ...targetOf(ANNA), texts, mayReplace: false, isMigration: true });
    const { added, unchanged, warnings } = await importItems(readFile(file, 'calendar'), store, async () => undefined);
    assert.equal(mailEvents(), before);
    return [added, unchanged, ...warnings.map(({ name, reason }) => `${name}: ${reason}`)];
  };
  const clash = `m: its room ${ROOM} is not booked: it is already booked on 2027-01-11 at 09:00 UTC`;
  const missing = 'm: its room attic@a.test is not booked: it has no mailbox here';
  assert.deepEqual(await report(), [2, 0, clash, missing]);
  await world.failOver(SECOND);
  await settle();
  assert.deepEqual(await report(), [0, 2, clash, missing]);
  assert.deepEqual(
    [await answersOf(ANNA, 'm'), (await objectsOf(ROOM)).length],
    [['room DECLINED, attic ACCEPTED'], 1],
  );
  await remove(BO, 'taken');
  assert.deepEqual(await report(), [0, 2, missing]);
  for (const owner of [ANNA, ROOM]) assert.deepEqual(await answersOf(owner, 'm'), ['room ACCEPTED, attic ACCEPTED']);
  await remove(ROOM, 'm');
  assert.deepEqual(await report(), [0, 2, missing], 'a booking that a manager has deleted stays deleted');
  assert.deepEqual(await objectsOf(ROOM), []);
});

test("imported meetings: a room's file lacks one date of a series, and has another meeting then: both are booked", async (t) => {
  const { migrate, answersOf, textOf, mailEvents } = await start(t);
  const series = oldText('m', ANNA, { [ROOM]: 'ACCEPTED' }, ...WEEKLY);
  const [other, third] = ['n', 'o'].map((uid) => oldText(uid, BO, { [ROOM]: 'ACCEPTED' }, ...at('20270111T090000Z')));
  const outcomes = await migrate(
    ROOM,
    series.replace('RRULE', 'EXDATE:20270111T090000Z\r\nRRULE'),
    other ?? '',
    third ?? '',
  );
  assert.match(JSON.stringify(outcomes), /^\["added","added",.*already booked/);
  assert.deepEqual(await migrate(ANNA, series), ['added']);
  assert.deepEqual(await answersOf(ANNA, 'm'), ['room ACCEPTED', 'room DECLINED']);
  assert.match(await textOf(ROOM, 'm'), /EXDATE:20270111T090000Z/);
  assert.equal(mailEvents(), 0);
});

test('imported meetings: the organiser is still on the old server: its mail applies until she has moved', async (t) => {
  const { migrate, fromOldServer, receive, respond, answersOf, textOf, objectsOf } = await start(t);
  const version = (sequence: number, hour: string, answer = 'NEEDS-ACTION') =>
    oldText(
      'm',
      ANNA,
      { [CY]: answer, [ROOM]: answer, [BO]: 'NEEDS-ACTION' },
      `SEQUENCE:${sequence}`,
      ...at(`20270104T${hour}0000Z`),
    );
  for (const owner of [CY, ROOM])
    await migrate(owner, version(0, '09', 'ACCEPTED'), version(0, '15', 'ACCEPTED').replace('UID:m', 'UID:n'));
  await receive(ANNA, CY, imipMail(ANNA, 'REQUEST', version(1, '20')));
  await fromOldServer(ANNA, CY, 'REQUEST', version(1, '21'), 'list-bounces@a.test');
  await fromOldServer(BO, CY, 'REQUEST', version(1, '22'));
  assert.match(await textOf(CY, 'm'), /ACCEPTED:mailto:cy.*DTSTART:20270104T09/s, 'nobody else speaks for her');
  for (const to of [CY, ROOM]) {
    await fromOldServer(ANNA, to, 'REQUEST', version(1, '11'));
    await fromOldServer(ANNA, to, 'CANCEL', version(1, '15').replace('UID:m', 'UID:n\r\nSTATUS:CANCELLED'));
    assert.match(await textOf(to, 'm'), /DTSTART:20270104T11/);
  }
  assert.deepEqual([await answersOf(CY, 'n'), (await objectsOf(ROOM)).length], [['cancelled'], 1]);
  await respond(CY, 'm', 'TENTATIVE');
  await migrate(ANNA, version(1, '11'));
  await fromOldServer(BO, ANNA, 'REPLY', oldText('m', ANNA, { [BO]: 'DECLINED' }, 'SEQUENCE:1'));
  assert.deepEqual(await answersOf(ANNA, 'm'), ['cy TENTATIVE, room ACCEPTED, bo DECLINED']);
  await fromOldServer(ANNA, CY, 'REQUEST', version(2, '13').replace('SUMMARY:m', 'SUMMARY:Late'));
  assert.doesNotMatch(await textOf(CY, 'm'), /Late/);
});

test('imported meetings: mail has come before the file: its cancellations and changes stay, and her answer is added', async (t) => {
  const { migrate, fromOldServer, answersOf, textOf } = await start(t);
  const file = (uid: string) => oldText(uid, ANNA, { [CY]: 'ACCEPTED' }, ...WEEKLY);
  const mail = (uid: string, ...lines: string[]) =>
    meetingText(uid, ANNA, [CY], 'SEQUENCE:1', ...lines).replace('DTSTAMP:2027', 'DTSTAMP:2021');
  await fromOldServer(ANNA, CY, 'CANCEL', mail('ended', 'STATUS:CANCELLED', ...WEEKLY));
  await fromOldServer(
    ANNA,
    CY,
    'CANCEL',
    mail('shorter', 'STATUS:CANCELLED', 'RECURRENCE-ID:20270111T090000Z', ...at('20270111T090000Z')),
  );
  await fromOldServer(ANNA, CY, 'REQUEST', mail('moved', 'RECURRENCE-ID:20270111T090000Z', ...at('20270112T090000Z')));
  await fromOldServer(ANNA, CY, 'REQUEST', mail('renamed', 'SUMMARY:New', ...WEEKLY));
  assert.deepEqual(await migrate(CY, ...['ended', 'shorter', 'moved', 'renamed'].map(file)), [
    { refusal: 'Cannot import the meeting: it has been cancelled, declined or deleted here.' },
    'added',
    'updated',
    { outcome: 'unchanged', warnings: ['the mailbox has a newer version of it, which is kept'] },
  ]);
  assert.deepEqual(await answersOf(CY, 'shorter'), ['cy ACCEPTED', 'cancelled']);
  assert.deepEqual(await answersOf(CY, 'moved'), ['cy ACCEPTED', 'cy NEEDS-ACTION']);
  assert.match(await textOf(CY, 'renamed'), /ACCEPTED:mailto:cy.*SUMMARY:New/s);
});

test("imported meetings: a copy from the old server's mail is away during the import: follows the organiser on its return", async (t) => {
  const { run, migrate, fromOldServer, remove, settle, textOf } = await start(t);
  const absences = {
    mailbox: [() => run('Remove-Mailbox', { Identity: CY }), 'Connect-Mailbox'],
    copy: [() => remove(CY, 'copy', true), 'Restore-RecoverableItems'],
  } as const;
  for (const [uid, [leave, command]] of Object.entries(absences)) {
    const version = (sequence: number, hour: string) =>
      oldText(uid, ANNA, { [CY]: 'NEEDS-ACTION' }, `SEQUENCE:${sequence}`, ...at(`20270104T${hour}0000Z`));
    await fromOldServer(ANNA, CY, 'REQUEST', version(0, '09'));
    await leave();
    await migrate(ANNA, version(1, '11'));
    await run(command, { Identity: CY });
    await settle();
    assert.match(await textOf(CY, uid), /DTSTART:20270104T11/, uid);
  }
});

test("imported meetings: a later export of the organiser's: moves the other copies, until she has sent anything herself", async (t) => {
  const { migrate, edit, remove, textOf, objectsOf, mailEvents } = await start(t);
  const version = (sequence: number, hour: string) =>
    oldText(
      'm',
      ANNA,
      { [CY]: 'ACCEPTED', [ROOM]: 'ACCEPTED' },
      `SEQUENCE:${sequence}`,
      ...at(`20270104T${hour}0000Z`),
    );
  for (const owner of [ANNA, CY]) await migrate(owner, version(0, '09'));
  assert.deepEqual(await migrate(ANNA, version(1, '11')), ['updated']);
  for (const owner of [CY, ROOM])
    assert.match(await textOf(owner, 'm'), /(?=.*DTSTART:20270104T11).*ACCEPTED[^:]*:mailto:cy/s);
  assert.equal(mailEvents(), 0);
  await edit(ANNA, 'm', 'SUMMARY:m', 'SUMMARY:Hers');
  assert.match(JSON.stringify(await migrate(ANNA, version(2, '13'))), /another version of it, which is kept/);
  await remove(ANNA, 'm');
  assert.match(JSON.stringify(await migrate(ANNA, version(1, '11'))), /cancelled, declined or deleted here/);
  assert.deepEqual([await objectsOf(ANNA), await objectsOf(ROOM)], [[], []]);
});

test('imported meetings: an attendee is listed by her alias, and the file has added her too: one line has her answer', async (t) => {
  const { run, migrate, answersOf } = await start(t);
  await run('Set-Mailbox', { Identity: CY, EmailAddresses: [CY, 'cynthia@a.test'] });
  const added = `ATTENDEE;PARTSTAT=ACCEPTED;X-HOLDFAST-INDIRECT=TRUE:mailto:${CY}`;
  await migrate(CY, oldText('m', ANNA, { 'cynthia@a.test': 'NEEDS-ACTION' }, added));
  await migrate(ANNA, oldText('m', ANNA, { 'cynthia@a.test': 'NEEDS-ACTION' }));
  for (const owner of [CY, ANNA]) assert.deepEqual(await answersOf(owner, 'm'), ['cynthia ACCEPTED']);
});

test("imported meetings: a user's own import, a delegate's and another customer's: book no room, and answer for nobody", async (t) => {
  const { world, call, targetOf, migrate, put, objectsOf, answersOf, textOf } = await start(t);
  const answers = { [ROOM]: 'ACCEPTED', [CY]: 'ACCEPTED' };
  await call('importObjects', { ...targetOf(ANNA), texts: [oldText('own', ANNA, answers)], mayReplace: true });
  await world.finish(world.dav.share(targetOf(ANNA), BO, 'write'));
  await call('importObjects', {
    ...targetOf(BO, ANNA),
    texts: [oldText('shared', ANNA, answers)],
    mayReplace: true,
    isMigration: true,
  });
  await migrate(EVA, oldText('foreign', EVA, answers));
  assert.deepEqual([await objectsOf(ROOM), await objectsOf(CY)], [[], []]);
  await put(BO, meetingText('his', BO, [ROOM]));
  const outcomes = await migrate(ANNA, oldText('his', ANNA, answers, ...at('20270105T090000Z')));
  assert.match(JSON.stringify(outcomes), /is not booked: it has another event with this UID/);
  assert.match(await textOf(ROOM, 'his'), /DTSTART:20270104.*ORGANIZER[^:]*:mailto:bo/s);
  assert.deepEqual(await answersOf(BO, 'his'), ['room ACCEPTED']);
});
