import assert from 'node:assert/strict';
import { globSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { AdminContext } from '../../admin/context.ts';
import { mergedGaps, unreadPeriods } from '../../admin/mailflow/tracking-gaps.ts';
import { TrackingHosts } from '../../admin/mailflow/tracking-hosts.ts';
import { MAX_GAPS, type TrackingQuery, trackingMethods } from '../../admin/mailflow/tracking-methods.ts';
import { FakeCluster } from '../../admin/testing/fake-cluster.ts';
import { PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { DAY_MS, HOUR_MS } from '../../base/units.ts';
import { RecordHosts } from './testing/record-hosts.ts';
import { trackingLimits } from './tracking-files.ts';

async function cluster(t: TestContext, ...members: string[]) {
  const hosts = new RecordHosts(t, ...members);
  await hosts.pass();
  const track = (host: string, id: string, recipient = 'b@two.test'): void =>
    hosts.host(host).writer.track({ id, kind: 'DELIVER', sender: 'a@one.test', recipients: [recipient] });
  /** Times are shown without their day if that is the first. */
  const search = async (query: Partial<TrackingQuery> = {}) => {
    const reports = hosts.members.map((host) => ({ host, roles: ['hub'], reachable: hosts.running.has(host) }));
    const askHost: AdminContext['askHost'] = (host, method, request) => hosts.ask(host, method, request);
    const asked = new TrackingHosts({ askHost }, reports);
    const { events } = await asked.search({ limit: 1_000, ...query });
    const said = unreadPeriods(asked, query)
      .join('\n')
      .replace(/2026-01-01T|\.000Z/g, '');
    return {
      events: events
        .map(({ id, host }) => `${id}@${host}`)
        .sort()
        .join(' '),
      said,
    };
  };
  const files = (host: string) => globSync(join(hosts.folderOf(host), 'tracking*/**/*.jsonl'));
  const holders = () => hosts.members.filter((host) => files(host).length > 0).join(' ');
  return { hosts, track, search, files, holders };
}

test('tracking copies: a host dies and is evicted: its events are shown once, and its last seconds are named', async (t) => {
  const { hosts, track, search, holders } = await cluster(t, 'a', 'b', 'c');
  for (const id of ['1', '1', '2']) track('a', id);
  await hosts.pass();
  const events = '1@a 1@a 2@a';
  assert.deepEqual([await search(), holders()], [{ events, said: '' }, 'a b'], 'equal events are not taken for copies');
  track('a', 'uncopied');
  hosts.running.delete('a');
  await hosts.pass(HOUR_MS);
  const silent = 'Not shown: any events of a since 00:00:03. That host does not answer. Earlier ones come from a copy.';
  assert.deepEqual(await search(), { events, said: silent });
  assert.deepEqual(await search({ endMs: Date.UTC(2026, 0, 1, 0, 0, 2) }), { events, said: '' });
  hosts.evict('a');
  await hosts.pass();
  assert.equal(holders(), 'b c');
  hosts.evict('b');
  await hosts.pass();
  const found = await search();
  assert.equal(found.events, events);
  assert.match(found.said, /any events of a from 00:00:03 to 01:00:06\. It left the cluster/);
  assert.equal((await search({ startMs: hosts.clock.wallMs() + 1 })).said, '');
});

test('tracking copies: each host of a pair loses its disk in turn: the successors with their names have all', async (t) => {
  const { hosts, track, search } = await cluster(t, 'a', 'b');
  for (const [index, host] of ['a', 'b', 'a'].entries()) {
    track(host, `${index}`);
    await hosts.pass();
    hosts.loseDisk(host);
    await hosts.pass(HOUR_MS);
    hosts.start(host);
    await hosts.pass();
  }
  const { events, said } = await search();
  assert.equal(events, '0@a 1@b 2@a');
  assert.match(said, /events of a from 02:00:\d\d to 03:00:\d\d, and from 00:00:03 to 01:00:04\./);
  assert.match(said, /events of b from 01:00:07 to 02:00:08\./);
});

test('tracking copies: the partner is down: the next host stands in, and hands over later', async (t) => {
  const { hosts, track, search, holders } = await cluster(t, 'a', 'b', 'c');
  hosts.running.delete('b');
  track('a', '1');
  await hosts.pass();
  assert.equal(holders(), 'a c');
  const a = hosts.host('a');
  hosts.running.delete('a');
  hosts.start('b');
  await hosts.pass();
  assert.deepEqual([holders(), (await search()).events], ['a b c', '1@a'], 'it stays while the origin is down');
  hosts.running.set('a', a);
  await hosts.pass();
  assert.deepEqual([holders(), await search()], ['a b', { events: '1@a', said: '' }]);
});

test('tracking copies: both holders are gone: the whole life of the log is named', async (t) => {
  const { hosts, track, search } = await cluster(t, 'a', 'b', 'c');
  track('a', '1');
  await hosts.pass();
  for (const host of ['a', 'b']) hosts.running.delete(host);
  assert.match((await search()).said, /the tracking log of a, of which no complete copy was found/);
  for (const host of ['a', 'b']) hosts.evict(host);
  await hosts.pass();
  hosts.start('c');
  assert.match((await search()).said, /any events of a from 00:00:00 to 00:00:06/);
});

test('tracking copies: a catch-up takes several rounds: the copy counts only when it is whole', async (t) => {
  t.mock.property(trackingLimits, 'chunkBytes', 64);
  t.mock.property(trackingLimits, 'roundBytes', 128);
  const { hosts, track, search } = await cluster(t, 'a', 'b');
  for (const id of ['1', '2']) track('a', id, 'jörg@two.test');
  const withoutOrigin = async () => {
    await hosts.pass();
    const a = hosts.host('a');
    hosts.running.delete('a');
    return await search({ recipients: ['jörg@two.test'] }).finally(() => hosts.running.set('a', a));
  };
  const [part, whole] = [await withoutOrigin(), await withoutOrigin()];
  assert.deepEqual([part.events, /since (\S+)\./.exec(part.said)?.[1]], ['1@a', '00:00:01']);
  assert.deepEqual([whole.events, /since (\S+)\./.exec(whole.said)?.[1]], ['1@a 2@a', '00:00:05']);
});

test('tracking copies: a late copy expires with its original, and the search names the removed period', async (t) => {
  const { hosts, track, search, holders } = await cluster(t, 'a', 'b');
  hosts.mayCopy = false;
  track('a', '1');
  await hosts.pass();
  await hosts.pass(29 * DAY_MS);
  assert.equal(holders(), 'a', 'nothing is copied during a rolling upgrade');
  hosts.mayCopy = true;
  await hosts.pass();
  assert.equal(holders(), 'a b');
  hosts.evict('a');
  await hosts.pass(DAY_MS);
  assert.equal(holders(), '');
  assert.match((await search()).said, /events before 00:00:04, as far as the age and size limits/);
  assert.doesNotMatch((await search({ startMs: Date.UTC(2026, 0, 2) })).said, /before \S+,/);
});

test('tracking copies: they share the size limit with the own log, and a pruned file is not sent again', async (t) => {
  const { hosts, track, search, files } = await cluster(t, 'a', 'b');
  hosts.settings.maxTrackingBytes = 450;
  for (const id of ['1', '2', '3', '4']) {
    for (const host of hosts.members) track(host, id);
    await hosts.pass();
    await hosts.pass(DAY_MS);
  }
  hosts.settings.maxTrackingBytes = 250;
  await hosts.host('b').tracking.prune();
  await hosts.host('a').tracking.copy();
  assert.ok(files('b').reduce((sum, path) => sum + statSync(path).size, 0) <= 250);
  const { events, said } = await search();
  assert.equal(events, '3@a 3@b 4@a 4@b');
  assert.match(said, /^Not shown: events before 2026-01-02/);
});

test('tracking copies: tracking is off for a time: copies are deleted too, and the period is named once', async (t) => {
  const { hosts, track, search, holders } = await cluster(t, 'a', 'b');
  track('a', '1');
  await hosts.pass();
  hosts.settings.maxTrackingMs = 0;
  await hosts.pass();
  assert.equal(holders(), '');
  await hosts.pass(HOUR_MS);
  hosts.settings.maxTrackingMs = DAY_MS;
  await hosts.pass();
  const { said } = await search({ startMs: Date.UTC(2026, 0, 1, 0, 30) });
  assert.equal(said, 'Not shown: events from 00:00:04 to 01:00:09, because tracking was off.');
});

test('tracking copies: a writer loses events, and one crashes: both periods are named, also by the copy', async (t) => {
  const { hosts, track, search } = await cluster(t, 'a', 'b');
  const folder = join(hosts.folderOf('a'), 'tracking');
  renameSync(folder, `${folder}.away`);
  writeFileSync(folder, '');
  track('a', 'lost');
  await hosts.host('a').writer.flush();
  assert.match((await search()).said, /any events of a since 00:00:01\. Cannot use the tracking log: ENOTDIR/);
  rmSync(folder);
  renameSync(`${folder}.away`, folder);
  await hosts.pass(HOUR_MS);
  const unwritten = 'Not shown: events of a from 00:00:02 to 00:00:02 that it could not write to its disk.';
  assert.equal((await search()).said, unwritten);
  for (const isClean of [true, false]) {
    track('a', '1');
    await hosts.pass(HOUR_MS);
    if (isClean) await hosts.host('a').writer.close();
    hosts.start('a');
    await hosts.pass();
  }
  hosts.running.delete('a');
  const crashed = 'Not shown: any events that a lost in a crash from 02:59:28 to 03:00:06.';
  assert.deepEqual((await search()).said.split('\n').slice(1), [unwritten, crashed]);
});

test('tracking copies: a period before tracking began is named if it is asked for, or if mail may be that old', async (t) => {
  const { hosts, search } = await cluster(t, 'a');
  const before = 'Not shown: events before 00:00:00, when tracking began.';
  assert.deepEqual([(await search()).said, (await search({ startMs: 1 })).said], ['', before]);
  hosts.host('a').tracking.seen({ ...new FakeCluster().document(), formatLevel: PREVIOUS_LEVEL, evicted: ['old'] });
  assert.match((await search()).said, new RegExp(`any events of old from 00:00:00 to 00:00:02\\. .*\n${before}$`));
  const older = { logs: new Map([['node2', undefined]]), faults: new Map() };
  assert.match(unreadPeriods(older, {}).join(), /^Warning: gaps in the tracking log of node2 are not reported/);
});

test("tracking copies: a domain administrator's search: it does not match other customers' events", async (t) => {
  const { hosts, track, search } = await cluster(t, 'a', 'b');
  track('a', '1', 'anna@own.test');
  track('a', '2', 'boss@rival.test');
  await hosts.pass();
  hosts.evict('a');
  const domains = ['own.test'];
  assert.equal((await search({ domains })).events, '1@a');
  assert.equal((await search({ domains, recipients: ['boss@rival.test'] })).events, '');
});

test('tracking copies: a file name with a path is refused, and many gaps are joined without losing one', async (t) => {
  const { hosts } = await cluster(t, 'a');
  const chunk = { host: 'b', id: '1', name: '../log.json', offset: 0, ageMs: 0, base64: '' };
  await assert.rejects(hosts.ask('a', trackingMethods.append, chunk), { code: 'Malformed' });
  const gaps = Array.from({ length: 3 * MAX_GAPS }, (_, at) => ({
    reason: 'crashed' as const,
    startMs: 9 * at,
    endMs: 9 * at + 1,
  }));
  const merged = mergedGaps(gaps);
  assert.equal(merged.length, MAX_GAPS);
  assert.ok(gaps.every((gap) => merged.some(({ startMs, endMs }) => startMs <= gap.startMs && gap.endMs <= endMs)));
});
