import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../../base/problem.ts';
import { MAX_FAILOVER_TESTS } from '../../../cluster/limits.ts';
import { execute } from '../../registry.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

const [FIRST, SECOND] = ['mbx01-node1', 'mbx01-node2'];
const measured = { sent: 30, lost: 0, doubled: 0, longestSendMs: 400, longestReadMs: 500 };

function ready(): FakeCluster {
  const cluster = new FakeCluster();
  cluster.conditions['hub1'] = {
    doors: [
      { role: 'hub', faults: [], lost: [] },
      { role: 'access', faults: [], lost: [] },
    ],
  };
  cluster.copyAnswers['list-mailboxes'] = [];
  cluster.copyAnswers['create-mailbox'] = { guid: 'g', address: 'a@example.test', displayName: '', createdMs: 0 };
  cluster.answers['run-drill'] = measured;
  cluster.onAskHost = ({ method, body }) => {
    if (method !== 'hand-off') return;
    const { target } = body as { target: string };
    const other = target === FIRST ? SECOND : FIRST;
    cluster.group = { ...cluster.group, active: target };
    cluster.changeView(target, { state: 'active' });
    cluster.changeView(other ?? '', { state: 'passive' });
  };
  return cluster;
}

async function run(cluster: FakeCluster, parameters: object = {}) {
  const request = { command: 'Test-Failover', parameters: { Identity: 'mbx01', ...parameters } };
  return (await execute(cluster, request, 'Server Administrator')).rows;
}

test('test failover: there and back: a row for each, by clients on a host that does not take part', async () => {
  const cluster = ready();
  const rows = await run(cluster);
  assert.deepEqual(
    rows.map(({ Event: event, From: from, To: to, Lost: lost }) => [event, from, to, lost]),
    [
      ['Move', FIRST, SECOND, 0],
      ['Move', SECOND, FIRST, 0],
    ],
  );
  assert.deepEqual(
    cluster.asked.filter(({ to }) => /1$|2$/.test(to)).map(({ to, method }) => `${to} ${method}`),
    ['hub1 run-drill', `${FIRST} hand-off`, 'hub1 run-drill', `${SECOND} hand-off`],
  );
});

/** What Get-FailoverTest says. */
async function reports(cluster: FakeCluster, parameters: object = {}) {
  const request = { command: 'Get-FailoverTest', parameters };
  return (await execute(cluster, request, 'View-Only Administrator')).rows;
}

test('test failover: its report: kept, also of one that broke off, the last five, the newest first', async () => {
  const cluster = ready();
  assert.deepEqual(await reports(cluster), []);
  const rows = await run(cluster);
  const kept = await reports(cluster, { Identity: 'MBX01' });
  assert.deepEqual(
    kept.map(({ Time: _time, Identity: _identity, Error: _error, ...row }) => row),
    rows,
  );
  assert.deepEqual(await reports(cluster, { Identity: 'mbx02' }), []);

  const { onAskHost } = cluster;
  let moves = 0;
  cluster.onAskHost = (asked, onProgress) => {
    if (asked.method === 'hand-off' && ++moves === 2) throw new Problem('MoveFailed', 'Cannot move: no way back.');
    onAskHost(asked, onProgress);
  };
  await assert.rejects(run(cluster), { code: 'MoveFailed' });
  assert.deepEqual(
    (await reports(cluster)).slice(0, 3).map(({ To: to, Error: error }) => [to, error]),
    [
      [SECOND, null],
      [null, 'Cannot move: no way back.'],
      [SECOND, null],
    ],
  );

  cluster.onAskHost = onAskHost;
  onAskHost({ to: SECOND, method: 'hand-off', body: { target: FIRST } }, () => undefined);
  for (let count = 0; count < MAX_FAILOVER_TESTS; count++) await run(cluster);
  assert.equal((await reports(cluster)).length, 2 * MAX_FAILOVER_TESTS);
});

test('test failover: no such machine, nobody lets people in: refused, nothing is moved', async () => {
  const cluster = ready();
  await assert.rejects(run(cluster, { TargetMachine: 'mars' }), { code: 'TestRefused', message: /mars/ });
  cluster.conditions['hub1'] = { doors: [] };
  await assert.rejects(run(cluster), { code: 'TestRefused', message: /no front end is available/ });
  assert.ok(cluster.asked.every(({ method }) => method !== 'hand-off'));
});
