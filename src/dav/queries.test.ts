/** A listing must survive any object that a calendar can hold, since anyone can send an invitation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { calendarLimits } from '../calendar/limits.ts';
import { SessionScheduler } from '../mailbox/account/session-scheduler.ts';
import { TimeSlice } from '../mailbox/account/time-slice.ts';
import { davLimits } from './limits.ts';
import { eventText, readAll, startDavWorld, targetOf } from './testing/dav-world.ts';

const JANUARY = { startMs: Date.UTC(2027, 0), endMs: Date.UTC(2027, 1) };
const inJanuary = { calendarFilter: { name: 'VCALENDAR', comps: [{ name: 'VEVENT', timeRange: JANUARY }] } };

async function start(t: Parameters<typeof startDavWorld>[0], events: Readonly<Record<string, readonly string[]>>) {
  const world = await startDavWorld(t);
  const anna = await world.addUser('anna@a.test');
  const target = targetOf(anna);
  for (const [name, lines] of Object.entries(events))
    await world.client.call('put', { ...target, name, text: eventText(name, ...lines) });
  return { world, anna, target };
}

test('queries: a series too large to expand: is returned as it is stored, and the others are expanded', async (t) => {
  const { world, target } = await start(t, { daily: ['RRULE:FREQ=DAILY'], weekly: ['RRULE:FREQ=WEEKLY'] });
  t.mock.property(calendarLimits as { instances: number }, 'instances', 10);
  const [daily, weekly] = await readAll(world, target, { ...inJanuary, data: { calendar: { expand: JANUARY } } });
  assert.equal(daily?.text, eventText('daily', 'RRULE:FREQ=DAILY'));
  assert.equal(weekly?.text?.match(/RECURRENCE-ID/g)?.length, 4);
});

test('queries: a private event past a limit, with or without its mask: fails no listing and stays private', async (t) => {
  const secret = ['RRULE:FREQ=WEEKLY', 'CLASS:PRIVATE'];
  const { world, anna, target } = await start(t, { short: secret, long: [...secret, 'SUMMARY:Doctor'], open: [] });
  const ben = await world.addUser('ben@a.test');
  await world.client.share(target, 'ben@a.test', 'read');
  // The mask adds a line to the short one.
  t.mock.property(calendarLimits as { lines: number }, 'lines', eventText('', ...secret).split('\n').length - 1);
  const seen = await readAll(world, targetOf(ben, target.collection, anna), inJanuary);
  assert.deepEqual(
    seen.map(({ name, text }) => `${name} ${/SUMMARY:\w+/.exec(text ?? '')?.[0] ?? null}`),
    ['short SUMMARY:Private', 'open null'],
  );
  assert.equal((await readAll(world, target, inJanuary)).length, 3);
});

test('queries: objects that are slow to read: come in several pages, so that no request times out', async (t) => {
  const { world, target } = await start(t, { a: [], b: [], c: [] });
  let nowMs = world.clock.monotonicMs();
  t.mock.method(world.clock, 'monotonicMs', () => (nowMs += davLimits.callTimeoutMs / 2));
  const pages = await Array.fromAsync(world.client.query(target));
  assert.deepEqual(
    pages.flatMap((page) => page.map(({ name }) => name).join() || []),
    ['a', 'b', 'c'],
  );
});

test('queries: a series with many occurrences: its expansion yields, and gives the same text', async (t) => {
  const { world, target } = await start(t, { daily: ['RRULE:FREQ=DAILY;COUNT=1000'] });
  const data = { calendar: { expand: { startMs: Date.UTC(2020, 0), endMs: Date.UTC(2040, 0) } } };
  const atOnce = await readAll(world, target, { data });
  t.mock.method(TimeSlice.prototype, 'isOver', () => true);
  const turns = t.mock.method(SessionScheduler.prototype, 'next').mock;
  assert.deepEqual(await readAll(world, target, { data }), atOnce);
  assert.ok(turns.callCount() >= 1_000 / calendarLimits.occurrencesPerStep, `${turns.callCount()} turns`);
});
