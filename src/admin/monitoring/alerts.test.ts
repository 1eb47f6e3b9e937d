import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { overviewOf } from '../testing/overview-of.ts';
import { alertLimits, alertText, decideAlerts, isSender, type KnownIssue } from './alerts.ts';

/** What a host says that looks at `cluster` every ten seconds, from the change on. */
async function toldAfter(steps: readonly [seconds: number, change: (cluster: FakeCluster) => void][]) {
  const cluster = new FakeCluster();
  let known: readonly KnownIssue[] = [];
  const told: string[] = [];
  for (let nowMs = 0; nowMs <= 600_000; nowMs += alertLimits.intervalMs) {
    for (const [seconds, change] of steps) if (seconds * 1000 === nowMs) change(cluster);
    const decision = decideAlerts(known, await overviewOf(cluster), nowMs);
    known = decision.known;
    told.push(...decision.alerts.map(({ kind, trouble }) => `${nowMs / 1000} ${kind}: ${trouble.title}`));
  }
  return told;
}

const lost = (cluster: FakeCluster) => void cluster.acceptorFailures.set('witness', 'gone');
const back = (cluster: FakeCluster) => cluster.acceptorFailures.clear();

test('alerts: a trouble that lasts: told once, and its end', async () => {
  assert.deepEqual(
    await toldAfter([
      [100, lost],
      [300, back],
    ]),
    ['160 began: The witness is unavailable', '350 ended: The witness is unavailable'],
  );
});

test('alerts: what is soon over needs nobody; one that comes and goes is one', async () => {
  assert.deepEqual(
    await toldAfter([
      [100, lost],
      [130, back],
    ]),
    [],
  );
  const flapping = [100, 200, 300].flatMap((at) => [[at, lost] as const, [at + 70, back] as const]);
  assert.deepEqual(await toldAfter(flapping.map(([at, change]) => [at, change])), [
    '160 began: The witness is unavailable',
    '420 ended: The witness is unavailable',
  ]);
});

test('alerts: nobody is served: that first, then why; the text says what to do', async () => {
  const bothDead = (cluster: FakeCluster) => void cluster.silentHosts.add('mbx01-node1').add('mbx01-node2');
  assert.deepEqual(await toldAfter([[0, bothDead]]), [
    '60 began: Users cannot reach their mail',
    '60 began: mbx01-node1 does not answer',
    '60 began: mbx01-node2 does not answer',
  ]);
  const cluster = new FakeCluster();
  lost(cluster);
  const picture = await overviewOf(cluster);
  const trouble = picture.troubles[0];
  assert.ok(trouble !== undefined);
  const { subject, text } = alertText({ kind: 'began', trouble, sinceMs: 0 }, picture);
  assert.equal(subject, 'Holdfast mbx01: The witness is unavailable');
  assert.match(text, /since 1970-01-01 00:00:00Z\.\n\nRestore the share\..*\nMore: docs\/failures\/witness-gone\.md\n/);
});

test('alerts: who sends: the first host that answers and has somewhere to send', async () => {
  const cluster = new FakeCluster();
  const frontEnds = [{ role: 'access', faults: [], lost: [], sendsAlerts: true }] as const;
  cluster.conditions['mbx01-node2'] = { doors: frontEnds };
  cluster.conditions['hub1'] = { doors: frontEnds };
  const senders = async () => {
    const picture = await overviewOf(cluster);
    return picture.hosts.map(({ name }) => name).filter((name) => isSender(name, picture));
  };
  assert.deepEqual(await senders(), ['mbx01-node2']);
  cluster.silentHosts.add('mbx01-node2');
  assert.deepEqual(await senders(), ['hub1']);
});
