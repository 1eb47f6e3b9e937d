/** The webmail's actions for events and collections, on two storage groups in memory. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Problem } from '../../../../base/problem.ts';
import { DAY_MS, HOUR_MS } from '../../../../base/units.ts';
import { labelLimits } from '../../../../dav/front/labels.ts';
import { eventText, readAll, targetOf } from '../../../../dav/testing/dav-world.ts';
import { DEFAULT_CALENDAR } from '../../../../mail/collection-names.ts';
import { startActionWorld } from '../testing/action-world.ts';
import { collectionActions } from './collection-actions.ts';
import { eventActions as actions } from './event-actions.ts';
import { labelActions } from './label-actions.ts';
import { calendarActionLimits as limits } from './limits.ts';

const MONDAY_MS = Date.UTC(2027, 0, 4, 9);
const range = { startMs: Date.UTC(2027, 0), endMs: Date.UTC(2027, 1) };
const keyOf = (word: string): string => word.padEnd(16, '-');
const hourAt = (startMs: number) => ({ startMs, endMs: startMs + HOUR_MS, isAllDay: false });
const repeat = { frequency: 'WEEKLY', interval: 1, weekdays: [1], by: 'date', count: 2 };

async function start(t: TestContext) {
  const started = await startActionWorld(t);
  const { world, anna, run } = started;
  const calendar = { collection: { ...DEFAULT_CALENDAR, owner: anna.user.guid }, zone: 'Europe/Berlin' };
  const put = (name: string, ...lines: string[]) =>
    world.client.call('put', { ...targetOf(anna), name, text: eventText(name, ...lines) });
  const list = (user = anna, collection: object = calendar.collection) =>
    run(user, actions.events, { ...calendar, collection, range });
  const event = { ...calendar, name: 'new.ics', scope: 'series' };
  const save = (key: string, version: string | null, more: object) =>
    run(anna, actions['save-event'], { ...event, key: keyOf(key), version, ...more });
  const twice = async <T>(work: () => Promise<T>): Promise<T> => {
    await work();
    world.failOver();
    return await work();
  };
  return { ...started, calendar, event, put, list, save, twice };
}

test('event actions: each write is repeated after a failover: takes effect once', async (t) => {
  const { world, anna, run, calendar, event, list, save, twice } = await start(t);
  const other = { ...calendar.collection, name: 'other' };
  await twice(() => run(anna, collectionActions['create-collection'], { collection: other, displayName: 'Other' }));
  const created = await twice(() => save('a', null, { changes: { time: hourAt(MONDAY_MS), repeat } }));
  const drag = { recurrenceIdMs: MONDAY_MS + 7 * DAY_MS, changes: { time: hourAt(MONDAY_MS + 8 * DAY_MS) } };
  const dragged = await twice(() => save('b', created.version, drag));
  const { version } = await twice(() => save('c', dragged.version, { changes: {}, moveTo: 'other' }));
  const starts = async () => (await list(anna, other)).events.map(({ startMs }) => (startMs - MONDAY_MS) / DAY_MS);
  assert.deepEqual([await starts(), await readAll(world, targetOf(anna))], [[1, 8], []]);
  const one = { ...event, collection: other, scope: 'occurrence', recurrenceIdMs: MONDAY_MS + DAY_MS, version };
  await twice(() => run(anna, actions['delete-event'], { ...one, key: keyOf('d') }));
  assert.deepEqual(await starts(), [8]);
  await twice(() => run(anna, collectionActions['delete-collection'], { collection: other }));
  const { collections } = await run(anna, collectionActions.collections, {});
  assert.deepEqual(
    collections.map(({ displayName }) => displayName),
    ['Calendar', 'Contacts'],
  );
});

test('event actions: two edits of one version: the second is refused', async (t) => {
  const { list, save } = await start(t);
  const { version } = await save('a', null, { changes: { time: hourAt(MONDAY_MS) } });
  const outcomes = await Promise.allSettled(['b', 'c'].map((title) => save(title, version, { changes: { title } })));
  assert.deepEqual(
    outcomes.map((each) => (each.status === 'rejected' ? each.reason.code : 'saved')),
    ['saved', 'EventChanged'],
  );
  assert.equal((await list()).events[0]?.title, 'b');
});

test('event actions: a series that is too dense: is cut, and the other events are shown', async (t) => {
  const { put, list } = await start(t);
  await put('dense', 'RRULE:FREQ=MINUTELY;INTERVAL=20');
  await put('plain');
  const { events, isComplete } = await list();
  assert.deepEqual([events.length, events.at(-1)?.name, isComplete], [limits.occurrencesOfSeries + 1, 'plain', false]);
});

test("event actions: another user's calendar: shows what is shared, and nothing of a private event", async (t) => {
  const { world, anna, ben, eve, run, calendar, event, put, list, disabledProtocols } = await start(t);
  await put('open', 'SUMMARY:Lunch');
  await put('new.ics', 'SUMMARY:secret', 'LOCATION:secret', 'CLASS:PRIVATE');
  for (const user of [ben, eve]) await assert.rejects(list(user), /Cannot/);
  await world.client.share(targetOf(anna), ben.user.address, 'write');
  const [{ events }, details] = [await list(ben), await run(ben, actions.event, { ...calendar, name: event.name })];
  assert.deepEqual(
    events.map(({ title, isMasked }) => [title, isMasked]),
    [
      ['Lunch', false],
      ['Private', true],
    ],
  );
  assert.doesNotMatch(JSON.stringify([events, details]), /secret/);
  const change = { ...event, key: keyOf('a'), version: events[1]?.version, changes: { title: 'x' } };
  await assert.rejects(run(ben, actions['save-event'], change), { code: 'NotPermitted' });
  const asked = { addresses: [anna.user.address], range };
  assert.equal((await run(ben, actions.availability, asked))[0]?.periods[0]?.startMs, MONDAY_MS);
  assert.deepEqual(await run(eve, actions.availability, asked), [null]);
  disabledProtocols.push('JMAP');
  await assert.rejects(list(), { code: 'PermissionDenied' });
});

test('event actions: an attendee sets her reminder and answers, each twice: the meeting has both once', async (t) => {
  const { anna, run, calendar, event, put, list, save, twice } = await start(t);
  await put(
    event.name,
    'RRULE:FREQ=WEEKLY;COUNT=2',
    'ORGANIZER:mailto:mara@c.test',
    `ATTENDEE:mailto:${anna.user.address}`,
  );
  const { version } = (await list()).events[0]!;
  await twice(() => save('a', version, { changes: { reminderMinutes: 60 } }));
  const { collection } = calendar;
  const answer = { collection, name: event.name, key: keyOf('b'), answer: 'DECLINED', recurrenceIdMs: MONDAY_MS };
  await twice(() => run(anna, actions['answer-event'], answer));
  const shown = (await list()).events.map(({ state, startMs, alarmsMs }) => [
    state,
    alarmsMs.map((ms) => startMs - ms),
  ]);
  assert.deepEqual(shown, [
    ['declined', [HOUR_MS]],
    ['unanswered', [HOUR_MS]],
  ]);
});

test('event actions: a meeting names the user with a tagged address: it is an invitation', async (t) => {
  const { put, list } = await start(t);
  await put('m', 'ORGANIZER:mailto:mara@c.test', 'ATTENDEE:mailto:anna+club@a.test');
  assert.partialDeepStrictEqual((await list()).events, [{ isInvitation: true, state: 'unanswered' }]);
});

test("event actions: an attendee's changes of a meeting or a task: each is kept or refused", async (t) => {
  const { world, anna, run, calendar, put, list, save } = await start(t);
  const { address } = anna.user;
  const parties = ['ORGANIZER:mailto:far@else.test', `ATTENDEE:mailto:${address}`, 'ATTENDEE:mailto:cy@else.test'];
  await put('new.ics', ...parties);
  const version = (await list()).events[0]?.version ?? '';
  const refused = { code: 'allowed-attendee-scheduling-object-change' };
  await assert.rejects(save('a', version, { changes: { time: hourAt(MONDAY_MS + HOUR_MS) } }), refused);
  await assert.rejects(save('b', version, { changes: { uninvite: ['cy@else.test'] } }), /only its organiser/);
  await save('c', version, { changes: { title: 'Mine' } });
  assert.equal((await list()).events[0]?.title, 'Mine');
  const text = eventText('task', ...parties, 'DTSTART:20270104T090000Z', 'DUE:20270105T090000Z');
  await world.client.call('put', { ...targetOf(anna), name: 'task', text: text.replaceAll('VEVENT', 'VTODO') });
  const read = async () => (await run(anna, actions.tasks, calendar)).tasks[0];
  const task = { ...calendar, name: 'task', version: (await read())?.version, key: keyOf('d') };
  await assert.rejects(run(anna, actions['save-task'], { ...task, changes: { dueDay: '2027-01-06' } }), refused);
  await run(anna, actions['save-task'], { ...task, changes: { notes: 'Mine', isDone: true } });
  assert.partialDeepStrictEqual(await read(), { isAssigned: true, notes: 'Mine', isDone: true, dueDay: '2027-01-05' });
});

test('event actions: this and following, stopped after each write and repeated: leaves two series', async (t) => {
  for (const writes of [1, 2, 3]) {
    const { world, anna, run, event, list, save } = await start(t);
    const { version } = await save('a', null, {
      changes: { time: hourAt(MONDAY_MS), repeat: { ...repeat, count: 4 } },
    });
    const recurrenceIdMs = MONDAY_MS + 14 * DAY_MS;
    const changes = { time: hourAt(recurrenceIdMs + HOUR_MS) };
    const request = { ...event, scope: 'following', key: keyOf('b'), version, recurrenceIdMs, changes };
    let left = writes;
    const call: typeof world.client.call = async (name, given) => {
      const response = await world.client.call(name, given);
      if (name === 'put' && --left === 0) throw new Error('The front end has stopped.');
      return response;
    };
    await assert.rejects(
      run(anna, actions['save-event'], request, { dav: { call, freeBusy: async () => [] } }),
      /stopped/,
    );
    await run(anna, actions['save-event'], request);
    const found = (await list()).events.map(({ startMs, state }) => `${(startMs - MONDAY_MS) / HOUR_MS} ${state}`);
    assert.deepEqual(found.toSorted(), ['0 confirmed', '168 confirmed', '337 confirmed', '505 confirmed']);
    await assert.rejects(run(anna, actions['save-event'], { ...request, key: keyOf('c') }), { code: 'EventChanged' });
    assert.equal((await readAll(world, targetOf(anna))).length, 2);
  }
});

test('event actions: this and following, and the later part is refused: the series is whole again', async (t) => {
  const { world, anna, run, event, list, save } = await start(t);
  const { version } = await save('a', null, { changes: { time: hourAt(MONDAY_MS), repeat } });
  const following = { scope: 'following', recurrenceIdMs: MONDAY_MS + 7 * DAY_MS, changes: { title: 'New' } };
  let puts = 0;
  const call: typeof world.client.call = async (name, given) => {
    if (name === 'put' && ++puts === 3) throw new Problem('RoomBooked', 'Cannot book the room.');
    return await world.client.call(name, given);
  };
  const [request, dav] = [
    { ...event, ...following, key: keyOf('b'), version },
    { call, freeBusy: async () => [] },
  ];
  await assert.rejects(run(anna, actions['save-event'], request, { dav }), { code: 'RoomBooked' });
  assert.deepEqual(
    (await list()).events.map(({ name, title }) => name + title),
    ['new.ics', 'new.ics'],
  );
});

test('event actions: a listing: names rooms that declined and attendees who were not reached', async (t) => {
  const { put, list } = await start(t);
  const attendee = (parameters: string, name: string) =>
    `ATTENDEE;SCHEDULE-AGENT=CLIENT;${parameters}:mailto:${name}@c.test`;
  const statuses = ['1.1', '3.7', '5.1', '5.3'].map((status) => attendee(`SCHEDULE-STATUS=${status}`, status));
  const declined = [attendee('CUTYPE=ROOM;PARTSTAT=DECLINED', 'room'), attendee('PARTSTAT=DECLINED', 'person')];
  await put('m', 'ORGANIZER:mailto:anna@a.test', ...statuses, ...declined);
  const absentees = (await list()).events[0]?.absentees.map(({ address, failure }) => [address.split('@')[0], failure]);
  assert.deepEqual(absentees?.flat(), ['3.7', 'unknown', '5.1', undefined, '5.3', 'refused', 'room', undefined]);
});

test('label actions: labels: are each kept, renamed and deleted alone, per user and up to their limit', async (t) => {
  const { anna, ben, run } = await start(t);
  const save = (keyword: string, name: string) =>
    run(anna, labelActions['save-label'], { keyword, name, colour: '#000000' });
  for (let at = 0; at < labelLimits.labels; at++) await save(`k${at}`, 'Name');
  await assert.rejects(save('more', 'More'), /you have 50 already/);
  await save('k1', '"Büro"');
  const [first, ...others] = await run(anna, labelActions['delete-label'], { keyword: 'k0' });
  assert.deepEqual(
    [first, others.length],
    [{ keyword: 'k1', name: '"Büro"', colour: '#000000', version: first?.version }, labelLimits.labels - 2],
  );
  assert.deepEqual(await run(ben, labelActions.labels, {}), []);
});

test('label and collection actions: an outdated version: is refused', async (t) => {
  const { anna, run, calendar } = await start(t);
  const label = (name: string, version: string | null | undefined) =>
    run(anna, labelActions['save-label'], { keyword: 'k', name, colour: '#000000', version });
  const [created] = await label('First', null);
  await label('Second', created?.version);
  for (const version of [null, created?.version])
    await assert.rejects(label('Third', version), { code: 'PreconditionFailed' });
  const read = async () => (await run(anna, collectionActions.collections, {})).collections.find(isCalendar);
  const isCalendar = ({ kind }: { kind: string }) => kind === 'calendar';
  const request = { collection: calendar.collection, version: (await read())?.version };
  const rename = (displayName: string) =>
    run(anna, collectionActions['change-collection'], { ...request, displayName });
  await Promise.all([rename('First'), assert.rejects(rename('Second'), { code: 'PreconditionFailed' })]);
  assert.equal((await read())?.displayName, 'First');
});

test("event actions: an editor's reminder: is also the owner's on request, and each keeps hers in a split", async (t) => {
  const { world, anna, ben, run, calendar, event, list } = await start(t);
  await world.client.share(targetOf(anna), ben.user.address, 'write');
  const other = { ...calendar.collection, name: 'other' };
  await run(anna, collectionActions['create-collection'], { collection: other });
  const save = (user: typeof anna, key: string, version: string | null, more: object) =>
    run(user, actions['save-event'], { ...event, key: keyOf(key), version, ...more });
  const minutesOf = async (user: typeof anna, collection?: object) =>
    (await list(user, collection)).events.map(({ startMs, alarmsMs }) => alarmsMs.map((ms) => (startMs - ms) / 60_000));
  const changes = { time: hourAt(MONDAY_MS), repeat: { ...repeat, count: 3 }, reminderMinutes: 15 };
  const created = await save(ben, 'a', null, { changes, remindsOwner: true });
  const { version } = await save(ben, 'b', created.version, { changes: { reminderMinutes: 5 } });
  const following = (weeks: number) => ({ scope: 'following', recurrenceIdMs: MONDAY_MS + weeks * 7 * DAY_MS });
  const later = await save(ben, 'c', version, { ...following(1), changes: { title: 'Later' } });
  assert.deepEqual([await minutesOf(anna), await minutesOf(ben)], [Array(3).fill([15]), Array(3).fill([5])]);
  await world.client.share({ ...targetOf(anna), collection: other }, ben.user.address, 'write');
  await save(anna, 'd', later.version, { ...following(2), name: `${keyOf('c')}.ics`, changes: {}, moveTo: 'other' });
  await save(ben, 'e', null, { collection: other, name: 'his.ics', changes: { ...changes, repeat: null } });
  assert.deepEqual([(await minutesOf(anna, other)).flat(), (await minutesOf(ben, other)).flat()], [[15], [5, 15]]);
});

test('event actions: a new private event for somebody else: needs full access, and only the owner sees it', async (t) => {
  const { world, anna, ben, run, event, list, twice } = await start(t);
  await world.client.share(targetOf(anna), ben.user.address, 'write');
  const changes = { title: 'Doctor', time: hourAt(MONDAY_MS), isPrivate: true };
  const create = () => run(ben, actions['save-event'], { ...event, key: keyOf('a'), version: null, changes });
  await assert.rejects(create(), { code: 'NotPermitted' });
  await anna.store.recipients.access.setAccess(anna.mailbox.id, ben.user.guid, 'full');
  await twice(create);
  const titlesOf = async (user: typeof anna) => (await list(user)).events.map(({ title }) => title);
  assert.deepEqual([await titlesOf(anna), await titlesOf(ben)], [['Doctor'], ['Private']]);
});
