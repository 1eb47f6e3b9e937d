/** The webmail's actions that find conflicts, search events and change the later part of a meeting. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DAY_MS, HOUR_MS } from '../../../../base/units.ts';
import { eventText, readAll, targetOf } from '../../../../dav/testing/dav-world.ts';
import { DEFAULT_CALENDAR } from '../../../../mail/collection-names.ts';
import { startActionWorld } from '../testing/action-world.ts';
import { eventActions as actions } from './event-actions.ts';
import { calendarActionLimits as limits } from './limits.ts';

const MONDAY_MS = Date.UTC(2027, 0, 4, 9);
const WEEK_MS = 7 * DAY_MS;
const range = { startMs: Date.UTC(2027, 0), endMs: Date.UTC(2027, 1) };
const hourAt = (startMs: number) => ({ startMs, endMs: startMs + HOUR_MS, isAllDay: false });
const at = (day: string): string[] => [`DTSTART:${day}T090000Z`, 'DURATION:PT1H'];
const ANNAS = ['ORGANIZER:mailto:anna@a.test', 'ATTENDEE;SCHEDULE-AGENT=CLIENT;PARTSTAT=ACCEPTED:mailto:ben@a.test'];

async function start(t: TestContext) {
  const started = await startActionWorld(t);
  const { world, anna } = started;
  const calendar = { collection: { ...DEFAULT_CALENDAR, owner: anna.user.guid }, zone: 'UTC' };
  const put = (user: typeof anna, name: string, ...lines: string[]) =>
    world.client.call('put', { ...targetOf(user), name, text: eventText(name, ...lines) });
  return { ...started, calendar, put };
}

test('availability: a meeting is edited: only its own time is left out, and only for its organiser', async (t) => {
  const { anna, ben, run, calendar, put } = await start(t);
  for (const user of [anna, ben]) await put(user, 'm', 'RRULE:FREQ=WEEKLY;COUNT=3', ...ANNAS);
  await put(ben, 'clash');
  const weeksOf = async (name: string, scope: string) => {
    const except = { ...calendar, name, scope, recurrenceIdMs: MONDAY_MS + WEEK_MS };
    const found = await run(anna, actions.availability, { addresses: ['anna@a.test', 'ben@a.test'], range, except });
    return found.map((each) => each?.periods.map(({ startMs }) => (startMs - MONDAY_MS) / WEEK_MS).join(''));
  };
  assert.deepEqual(await weeksOf('m', 'series'), ['', '0']);
  assert.deepEqual(await weeksOf('m', 'following'), ['0', '0']);
  assert.deepEqual(await weeksOf('m', 'occurrence'), ['02', '02']);
  const foreign = [...at('20270125'), 'ORGANIZER:mailto:mara@c.test'];
  for (const user of [anna, ben]) await put(user, 'other', ...foreign);
  assert.deepEqual(await weeksOf('other', 'series'), ['012', '0123']);
});

test("conflicts: a series: names the dates that clash, and a room's horizon", async (t) => {
  const { anna, ben, run, calendar, put } = await start(t);
  for (const day of ['20270118', '20270201', '20290709']) await put(ben, day, ...at(day));
  const conflictsOf = (repeat: object, isRoom = false) => {
    const rule = { frequency: 'WEEKLY', interval: 1, weekdays: [1], by: 'date', ...repeat };
    const changes = { time: hourAt(MONDAY_MS), repeat: rule };
    const request = { ...calendar, name: 'new.ics', scope: 'series', changes, addresses: ['ben@a.test', 'x@c.test'] };
    const search = async () => (isRoom ? [{ address: 'ben@a.test' }] : []);
    return run(anna, actions.conflicts, request, { addressList: { search }, clock: { wallMs: () => range.startMs } });
  };
  const none = { comparedUntilMs: undefined, horizonMs: undefined };
  const first = hourAt(MONDAY_MS + 2 * WEEK_MS);
  assert.deepEqual(await conflictsOf({ count: 2 }), [{ ...none, count: 0, first: undefined }, null]);
  assert.deepEqual((await conflictsOf({}))[0], {
    ...none,
    count: 2,
    first,
    comparedUntilMs: MONDAY_MS + limits.comparedMs,
  });
  assert.deepEqual((await conflictsOf({}, true))[0], { ...none, count: 3, first });
  assert.ok((await conflictsOf({ interval: 2 }, true))[0]?.horizonMs);
  assert.equal((await conflictsOf({ interval: 2, count: 9 }, true))[0]?.horizonMs, undefined);
});

test('event search: words in any text: find the nearest occurrence, and nothing of a private event', async (t) => {
  const { world, anna, ben, run, calendar, put } = await start(t);
  await put(
    anna,
    'series',
    'SUMMARY:Jour fixe',
    'LOCATION:Büro\\, Süd',
    'RRULE:FREQ=WEEKLY',
    'EXDATE:20270104T090000Z',
  );
  await put(
    anna,
    'ended',
    ...at('20100104'),
    'SUMMARY:Old',
    'RRULE:FREQ=DAILY;COUNT=3',
    `DESCRIPTION:${'x'.repeat(60)} budget`,
  );
  await put(anna, 'people', ...at('20400102'), 'ATTENDEE;CN=Mara Lind:mailto:mara@c.test');
  await put(anna, 'secret', 'SUMMARY:Budget cuts', 'CLASS:PRIVATE');
  await world.client.share(targetOf(anna), ben.user.address, 'read');
  const search = async (text: string, user = anna) => {
    const { events, isComplete } = await run(user, actions['search-events'], { ...calendar, text });
    assert.ok(isComplete);
    return events.map(({ name, startMs }) => `${name} ${new Date(startMs).toJSON().slice(0, 10)}`);
  };
  assert.deepEqual(await search('FIXE buro, süd'), ['series 2027-01-11']);
  assert.deepEqual(await search('budget'), ['secret 2027-01-04', 'ended 2010-01-06']);
  assert.deepEqual(await search('lind'), ['people 2040-01-02']);
  assert.deepEqual(await search('budget', ben), ['ended 2010-01-06']);
  for (const text of ['fixe budget', 'dtstart', ' ', 'private']) assert.deepEqual(await search(text, ben), []);
});

test('event search: more events match than are shown: says so', async (t) => {
  const { world, anna, run, calendar } = await start(t);
  for (let index = 0; index <= limits.foundEvents; index++)
    await world.client.call('put', { ...targetOf(anna), name: `${index}`, text: eventText(`${index}`, 'SUMMARY:a') });
  const { events, isComplete } = await run(anna, actions['search-events'], { ...calendar, text: 'a' });
  assert.deepEqual([events.length, isComplete], [limits.foundEvents, false]);
});

test('this and following: a moved occurrence of a meeting: opens on its date, and new notes keep one series', async (t) => {
  const { world, anna, run, calendar, put } = await start(t);
  await put(anna, 'm', 'RRULE:FREQ=WEEKLY', 'DESCRIPTION:Old', ...ANNAS);
  const ref = (weeks: number) => ({ ...calendar, name: 'm', recurrenceIdMs: MONDAY_MS + weeks * WEEK_MS });
  const read = (weeks: number) => run(anna, actions.event, ref(weeks));
  const save = async (weeks: number, scope: string, changes: object) => {
    const request = { ...ref(weeks), scope, changes, version: (await read(weeks)).version, key: crypto.randomUUID() };
    for (const _attempt of [1, 2]) await run(anna, actions['save-event'], request);
  };
  const time = hourAt(MONDAY_MS + 2 * WEEK_MS + DAY_MS);
  await save(2, 'occurrence', { time });
  const later = { keepsAnswers: true, usualTime: hourAt(MONDAY_MS + 2 * WEEK_MS) };
  assert.partialDeepStrictEqual((await read(2)).following, { time, later, attendees: [{ answer: 'ACCEPTED' }] });
  await save(2, 'following', { notes: 'New' });
  const shown = await Promise.all([0, 1, 2, 3].map(async (weeks) => (await read(weeks)).occurrence));
  assert.deepEqual(
    shown.map((each) => `${each?.notes} ${each?.attendees[0]?.answer}`),
    ['Old ACCEPTED', 'Old ACCEPTED', 'New ACCEPTED', 'New ACCEPTED'],
  );
  assert.equal((await readAll(world, targetOf(anna))).length, 1);
  assert.equal((await read(300)).following?.later?.keepsAnswers, false);
  await save(300, 'following', { notes: 'Newer' });
  assert.equal((await readAll(world, targetOf(anna))).length, 2);
});
