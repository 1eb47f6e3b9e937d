import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { MINUTE_MS } from '../../base/units.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { ClusterWatch } from './cluster-watch.ts';
import { LiveOverviews, liveLimits } from './live-overviews.ts';

const PAGES = 3;
const SIGN_MS = 5_000;
const STEP_MS = 100;
/** From what the host notices until somebody looks. */
const SOON_MS = 200;

/** Pages that have been open for a while, and when their host looked at the cluster. */
async function openPages(prepare: (cluster: FakeCluster) => void = () => undefined) {
  const cluster = new FakeCluster();
  prepare(cluster);
  const clock = new ManualClock();
  const watch = new ClusterWatch({ context: () => cluster, clock, logger: silentLogger });
  const looksMs: number[] = [];
  const picture = () => {
    looksMs.push(clock.monotonicMs());
    return watch.picture();
  };
  const live = new LiveOverviews({ picture, clock });
  let isOpen = true;
  const shown: string[] = [];
  const pages = Array.from({ length: PAGES }, async (_, page) => {
    while (isOpen) {
      const { headline } = await live.latest();
      if (page === 0 && shown.at(-1) !== headline.text) shown.push(headline.text);
      await live.rest(SIGN_MS);
    }
  });
  await clock.advance(MINUTE_MS);
  const looksWithin = async (ms: number): Promise<number> => {
    looksMs.length = 0;
    await clock.advance(ms);
    return looksMs.length;
  };
  const close = async (): Promise<void> => {
    isOpen = false;
    await clock.advance(SIGN_MS);
    await Promise.all(pages);
    assert.equal(clock.pending, 0);
  };
  return { cluster, watch, clock, live, shown, looksWithin, close };
}

test('live pictures: a quiet cluster: seldom looked at, however many pages are open', async () => {
  const { looksWithin, close } = await openPages();
  assert.equal(await looksWithin(2 * liveLimits.quietMs), 2);
  await close();
});

test('live pictures: the host notices something: a look at once, then every second for a while, then seldom again', async () => {
  const { clock, live, looksWithin, close } = await openPages();
  for (const sinceLookMs of [1_000, 4_700, 9_500]) {
    while ((await looksWithin(STEP_MS)) === 0);
    await clock.advance(sinceLookMs);
    live.noticed();
    assert.equal(await looksWithin(SOON_MS), 1, `${sinceLookMs} ms after the last look`);
    assert.ok((await looksWithin(liveLimits.watchfulMs)) >= liveLimits.watchfulMs / liveLimits.busyMs - 1);
    await clock.advance(liveLimits.quietMs);
    assert.equal(await looksWithin(2 * liveLimits.quietMs), 2);
  }
  await close();
});

test('live pictures: one thing after the other is noticed: no more than a look a second', async () => {
  const { clock, live, looksWithin, close } = await openPages();
  const cancels = Array.from({ length: 100 }, (_, index) => clock.after(index * 100, () => live.noticed()));
  assert.ok((await looksWithin(10_000)) <= 11);
  for (const cancel of cancels) cancel();
  await close();
});

test('live pictures: a seed: its bar moves every second, for as long as it takes', async () => {
  const { cluster, live, looksWithin, close } = await openPages();
  cluster.changeView('mbx01-node2', { seeding: true });
  live.noticed();
  assert.ok((await looksWithin(MINUTE_MS)) >= 59);
  await close();
});

test('live pictures: a witness that is gone, of which the host hears nothing: shown all the same, and its end sooner', async () => {
  const { cluster, shown, clock, close } = await openPages();
  cluster.acceptorFailures.set('witness', 'gone');
  await clock.advance(liveLimits.quietMs);
  assert.match(shown.at(-1) ?? '', /needs attention/);
  await clock.advance(MINUTE_MS);
  cluster.acceptorFailures.clear();
  await clock.advance(3 * liveLimits.troubledMs);
  assert.match(shown.at(-1) ?? '', /All is well/);
  await close();
});

test('live pictures: nobody has a page open: what is noticed makes nobody look', async () => {
  const { live, looksWithin, close } = await openPages();
  await close();
  live.noticed();
  assert.equal(await looksWithin(MINUTE_MS), 0);
});

test('live pictures: the host looks once a minute for its plots: pages cost no look, and see that one at once', async () => {
  const { cluster, watch, clock, live, shown, looksWithin, close } = await openPages();
  for (let minute = 0; minute < 5; minute++) {
    live.saw(await watch.picture());
    assert.equal(await looksWithin(MINUTE_MS), 0);
  }
  cluster.acceptorFailures.set('witness', 'gone');
  live.saw(await watch.picture());
  await clock.advance(0);
  assert.match(shown.at(-1) ?? '', /needs attention/);
  await close();
});
