import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { FakeCluster, IDENTITY } from '../testing/fake-cluster.ts';
import { overviewOf } from '../testing/overview-of.ts';
import { adviceFor } from './check-advice.ts';
import { ClusterWatch, watchLimits } from './cluster-watch.ts';

function open() {
  const cluster = new FakeCluster();
  const clock = new ManualClock();
  return { cluster, clock, watch: new ClusterWatch({ context: () => cluster, clock, logger: silentLogger }) };
}

async function headlineAfter(change: (cluster: FakeCluster) => void) {
  const { cluster, watch } = open();
  change(cluster);
  return (await watch.picture()).headline;
}

test('picture: in order: who serves, who follows, nothing to do, and every check knows its page', async () => {
  const { watch } = open();
  const { headline, groups, checks } = await watch.picture();
  assert.deepEqual(headline, { level: 'good', text: 'All is well. No mail is lost if one machine fails.' });
  assert.deepEqual(
    groups[0]?.copies.map(({ host, status, isInSync }) => [host, status, isInSync]),
    [
      ['mbx01-node1', 'Active', true],
      ['mbx01-node2', 'Healthy', true],
    ],
  );
  for (const { check } of checks) {
    const { title, page } = adviceFor(check);
    assert.notEqual(title, adviceFor('nothing').title, check);
    assert.ok(existsSync(new URL(`../../../${page}`, import.meta.url)), `${check}: ${page}`);
  }
});

test('picture: the first sentence: what matters most', async () => {
  const waiting = await headlineAfter((cluster) => cluster.changeView('mbx01-node1', { state: 'passive' }));
  assert.deepEqual([waiting.level, /is in progress/.test(waiting.text)], ['bad', true]);
  const blocked = await headlineAfter((cluster) => {
    cluster.silentHosts.add('mbx01-node1').add('mbx01-node2');
  });
  assert.match(blocked.text, /Manual intervention is needed/);
  const closed = await headlineAfter((cluster) => cluster.silentHosts.add('hub1'));
  assert.match(closed.text, /no front end is available/);
  const weak = await headlineAfter((cluster) => cluster.acceptorFailures.set('witness', 'gone'));
  assert.deepEqual(weak, { level: 'weak', text: 'Mail is served. One problem needs attention.' });
  const undecided = await headlineAfter((cluster) => {
    cluster.hasQuorum = false;
  });
  assert.match(undecided.text, /quorum is lost/);
});

test('picture: troubles: a clock that is an hour apart: which one, and what to do; mail is served', async () => {
  const cluster = new FakeCluster();
  cluster.clocksAheadMs = { 'mbx01-node2': 60 * 60_000 };
  const { troubles, headline } = await overviewOf(cluster);
  assert.equal(headline.text, 'Mail is served. One problem needs attention.');
  assert.deepEqual(
    troubles.map(({ title, page }) => [title, page]),
    [['A clock is wrong', 'docs/failures/clock-wrong.md']],
  );
  assert.match(troubles[0]?.details.join() ?? '', /the clock of mbx01-node2 is 60 minutes ahead: correct it/);
});

test('picture: troubles: a copy that is suspended: where, so that the page can lead to the command for it', async () => {
  const cluster = new FakeCluster();
  cluster.group = { ...cluster.group, suspended: { 'mbx01-node2': 'a new disk' } };
  const [trouble] = (await overviewOf(cluster)).troubles;
  assert.deepEqual(trouble?.places, [{ server: 'mbx01-node2', storageGroup: IDENTITY }]);
});

test('picture: troubles: a dead node is one, with what follows from it; another one beside it stands alone', async () => {
  const { cluster, watch } = open();
  cluster.silentHosts.add('mbx01-node2');
  cluster.group = { ...cluster.group, inSync: ['mbx01-node1'] };
  cluster.acceptorFailures.set('mbx01-node2', 'no answer').set('witness', 'gone');
  const { troubles } = await watch.picture();
  assert.deepEqual(
    troubles.map(({ title, page }) => [title, page]),
    [
      ['mbx01-node2 does not answer', 'docs/failures/passive-node-dead.md'],
      ['A quorum vote is missing', 'docs/failures/all-down.md'],
      ['The witness is unavailable', 'docs/failures/witness-gone.md'],
    ],
  );
  assert.ok((troubles[0]?.details.length ?? 0) >= 4);
});

test('picture: many watchers: one look a second; checks later, or when something has changed', async () => {
  const cluster = new FakeCluster();
  const clock = new ManualClock();
  let looks = 0;
  const context = () => {
    looks += 1;
    return cluster;
  };
  const watch = new ClusterWatch({ context, clock, logger: silentLogger });
  const failed = async () => (await watch.picture()).checks.filter(({ error }) => error !== null).length;
  await Promise.all([watch.picture(), watch.picture(), watch.picture()]);
  assert.equal(looks, 1);
  cluster.acceptorFailures.set('witness', 'gone');
  await clock.advance(watchLimits.freshMs);
  assert.equal(await failed(), 0, 'the checks of a moment ago');
  assert.equal(looks, 2);
  cluster.silentHosts.add('mbx01-node2');
  await clock.advance(watchLimits.freshMs);
  assert.equal(await failed(), 0, 'new ones are on their way');
  await turn();
  await clock.advance(watchLimits.freshMs);
  assert.ok((await failed()) > 1);
});
