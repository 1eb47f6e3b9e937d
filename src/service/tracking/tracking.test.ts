import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import { adminLimits } from '../../admin/limits.ts';
import type { TrackingQuery } from '../../admin/mailflow/tracking-methods.ts';
import { AgeLedger } from '../../base/age-ledger.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { DAY_MS } from '../../base/units.ts';
import { type TrackingEvent, trackingIdOf } from '../../mail/transit/tracking.ts';
import { pruneTracking } from './tracking-files.ts';
import { searchTracking } from './tracking-search.ts';
import { TrackingWriter } from './tracking-writer.ts';

function newLog(t: TestContext) {
  const parent = mkdtempSync(join(tmpdir(), 'holdfast-tracking-'));
  t.after(() => rmSync(parent, { recursive: true }));
  const [folder, clock, warnings] = [join(parent, 'tracking'), new ManualClock(), [] as object[]];
  const settings = { maxTrackingMs: 30 * DAY_MS, tracksSubjects: true };
  const logger = { ...silentLogger, warn: (fields: object) => void warnings.push(fields) };
  const writer = new TrackingWriter({ folder, settings: () => settings, clock, logger });
  const track = (id: string, more: Partial<TrackingEvent> = {}): void => {
    clock.jumpWall(1);
    writer.track({ id, kind: 'RECEIVE', sender: 'a@one.test', recipients: ['b@two.test'], ...more });
  };
  const search = async (query: Partial<TrackingQuery> = {}) => {
    await writer.flush();
    return await searchTracking([{ folder, host: 'hub1' }], { limit: 1_000, ...query });
  };
  const ids = async (query?: Partial<TrackingQuery>) => (await search(query)).events.map(({ id }) => id).join(' ');
  return { folder, clock, warnings, settings, track, search, ids };
}

test('tracking log: addresses match whole, in any letter case and spelling of the domain, and in their own field', async (t) => {
  const { track, ids } = newLog(t);
  track('1', { sender: 'Anna@Bücher.test', messageId: '<X@y>' });
  track('2', { sender: 'joanna@xn--bcher-kva.test', detail: '250 2.0.0 OK 77' });
  track('3', { sender: '', recipients: ['c@two.test', 'anna@bücher.test'], kind: 'DSN' });
  track('4', { subject: '","sender":"anna@bücher.test"' });
  assert.equal(await ids({ sender: 'anna@XN--BCHER-KVA.test' }), '1');
  assert.equal(await ids({ sender: '@BÜCHER.test' }), '2 1');
  assert.equal(await ids({ sender: '' }), '3');
  assert.equal(await ids({ recipients: ['nobody@two.test', 'ANNA@bücher.test'] }), '3');
  assert.equal(await ids({ recipients: ['@two.test'], kind: 'RECEIVE' }), '4 2 1');
  assert.deepEqual([await ids({ messageId: 'x@Y' }), await ids({ messageId: '77' })], ['1', '2']);
  const others = Array.from({ length: adminLimits.maxLogEntries }, (_, index) =>
    trackingIdOf({ acceptedMs: 1e12 + 999_983 * index, trace: `${index}` }),
  );
  assert.equal(await ids({ ids: ['2', '.', ...others] }), '2');
});

test('tracking log: subjects with markup, line ends and any script are found as a plain comparison finds them', async (t) => {
  const { track, search } = newLog(t);
  const pieces = ['<b>', '"', '\\', '\r\n', '=SUM(', '.*', 'Ü', 'ü', 'Ж', 'ж', '😀', 'a', 'A', '\0', ']', 'ß'];
  const texts = (maxLength: number) => fc.string({ unit: fc.constantFrom(...pieces), minLength: 1, maxLength });
  const subjects = await fc.sample(texts(8), { seed: 1, numRuns: 300 });
  for (const subject of subjects) track('1', { subject });
  for (const subject of await fc.sample(texts(2), { seed: 2, numRuns: 100 })) {
    const expected = subjects.filter((each) => each.toLowerCase().includes(subject.toLowerCase()));
    assert.deepEqual((await search({ subject })).events.map((each) => each.subject).reverse(), expected, subject);
  }
});

test('tracking log: over days, and after the clock was set back: the newest events of the period, and whether there are more', async (t) => {
  const { track, ids, search, clock } = newLog(t);
  const startMs = clock.wallMs();
  for (const [id, days] of Object.entries({ a: 0, c: 2, d: 1, b: -2 })) {
    clock.jumpWall(days * DAY_MS);
    track(id);
  }
  assert.equal(await ids(), 'd c b a');
  assert.equal(await ids({ startMs: startMs + DAY_MS, endMs: startMs + 3 * DAY_MS }), 'c b');
  assert.deepEqual([await ids({ limit: 2 }), (await search({ limit: 2 })).isCut], ['d c', true]);
  assert.equal((await search({ limit: 4 })).isCut, false);
});

test('tracking log: it is pruned by age and by size, oldest first; subjects and all events can be turned off', async (t) => {
  const { track, ids, search, clock, folder, settings } = newLog(t);
  const ages = new AgeLedger({ clock, logger: silentLogger });
  for (const id of ['a', 'b', 'c', 'd']) {
    await clock.advance(DAY_MS);
    track(id);
    await search();
    await pruneTracking(folder, ages, { maxAgeMs: 2 * DAY_MS, maxBytes: 1_000 });
  }
  assert.equal(await ids(), 'd c b');
  await pruneTracking(folder, ages, { maxAgeMs: 2 * DAY_MS, maxBytes: 250 });
  assert.equal(await ids(), 'd c');
  settings.tracksSubjects = false;
  track('e', { subject: 'private' });
  settings.maxTrackingMs = 0;
  track('f');
  assert.deepEqual([await ids(), await ids({ subject: 'private' })], ['e d c', '']);
});

test('tracking log: a disk that refuses costs events, which are counted; a torn line hides no other', async (t) => {
  const { track, ids, folder, warnings, search } = newLog(t);
  writeFileSync(folder, '');
  for (const id of ['a', 'b']) track(id);
  await assert.rejects(search(), /ENOTDIR/);
  rmSync(folder);
  track('c');
  assert.equal(await ids(), 'c');
  assert.deepEqual(warnings.slice(1), [{ lostEvents: 2 }]);
  appendFileSync(join(folder, readdirSync(folder)[0] ?? ''), '\0\0\0"atMs"\n{"atMs":1767225600009,"id":"d","ki');
  assert.equal(await ids(), 'c');
});
