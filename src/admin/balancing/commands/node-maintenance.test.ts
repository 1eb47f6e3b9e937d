import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../../base/problem.ts';
import { healthIssuesOf } from '../../monitoring/health-issues.ts';
import { isServingMail } from '../../monitoring/host-checks.ts';
import { execute } from '../../registry.ts';
import { FakeCluster, GROUP } from '../../testing/fake-cluster.ts';
import { overviewOf } from '../../testing/overview-of.ts';
import { moveMailboxes } from '../mailbox-moves.ts';

const [FIRST, SECOND] = ['mbx01-node1', 'mbx01-node2'] as const;

function activate(cluster: FakeCluster, active: string): void {
  cluster.group = { ...cluster.group, active };
  for (const node of [FIRST, SECOND]) cluster.changeView(node, { state: node === active ? 'active' : 'passive' });
}

/** Its nodes hand over when they are told to. */
function pair(): FakeCluster {
  const cluster = new FakeCluster();
  cluster.nodes = { [FIRST]: { incarnation: 1, lease: 1 }, [SECOND]: { incarnation: 1, lease: 1 } };
  cluster.onAskHost = ({ method, body }) => {
    if (method === 'hand-off-group') activate(cluster, (body as { target: string }).target);
  };
  return cluster;
}

function run(cluster: FakeCluster, command: string, parameters: Record<string, unknown> = {}) {
  return execute(cluster, { command, parameters: { Identity: FIRST, ...parameters } }, 'Server Administrator');
}

const start = (cluster: FakeCluster, parameters: Record<string, unknown> = {}) =>
  run(cluster, 'Start-NodeMaintenance', { Force: true, ...parameters });

test('Start-NodeMaintenance: a pair, unasked: refused, -WhatIf says why, and nothing has changed', async () => {
  const cluster = pair();
  await assert.rejects(start(cluster, { Force: false }), { code: 'RiskNotAccepted', message: /one disk only.*-Force/ });
  assert.match((await start(cluster, { WhatIf: true })).whatIf ?? '', /1 active copy moves .* one disk only$/);
  assert.deepEqual([cluster.document().maintenance, cluster.group.active], [undefined, FIRST]);
});

test('Start-NodeMaintenance: accepted, and given twice: the node is empty, status says so, and Stop brings all back', async () => {
  const cluster = pair();
  assert.deepEqual((await start(cluster, { Comment: 'new kernel' })).rows, [
    { Identity: GROUP, From: FIRST, To: SECOND },
  ]);
  assert.deepEqual((await start(cluster)).rows, []);
  const [node] = (await run(cluster, 'Get-ClusterNode')).rows;
  assert.deepEqual([node?.['State'], node?.['MaintenanceComment']], ['Maintenance', 'new kernel']);
  const [server] = (await run(cluster, 'Get-ClusteredMailboxServerStatus', { Identity: 'mbx01' })).rows;
  assert.match(String(server?.['OperationalMachines']), /^mbx01-node1 <Maintenance>/);
  assert.deepEqual((await run(cluster, 'Stop-NodeMaintenance')).rows, [{ Identity: GROUP, From: SECOND, To: FIRST }]);
  assert.equal(cluster.document().maintenance, undefined);
  assert.deepEqual((await run(cluster, 'Stop-NodeMaintenance')).rows, []);
});

test('Start-NodeMaintenance: both nodes of a pair at the same time: one is refused, even with -Force', async () => {
  const cluster = pair();
  const outcomes = await Promise.allSettled([start(cluster), start(cluster, { Identity: SECOND })]);
  assert.deepEqual(
    outcomes.map((each) => (each.status === 'rejected' ? each.reason.code : 'done')),
    ['done', 'MaintenanceRefused'],
  );
});

test('Start-NodeMaintenance: without the witness, or of what is no node: refused', async () => {
  const cluster = pair();
  await assert.rejects(start(cluster, { Identity: 'hub1' }), { code: 'HostIsNoNode' });
  await assert.rejects(start(cluster, { Identity: 'nobody' }), { code: 'HostNotFound' });
  cluster.acceptorFailures.set('witness', 'gone');
  await assert.rejects(start(cluster), { code: 'MaintenanceRefused', message: /do not form a quorum/ });
});

const PASSING_STATES: Readonly<Record<string, (cluster: FakeCluster, isSo: boolean) => void>> = {
  reconnecting: (cluster, initializing) => cluster.changeView(SECOND, { initializing }),
  'comparing logs': (cluster, resynchronizing) => cluster.changeView(SECOND, { resynchronizing }),
  'catching up': (cluster, isSo) => {
    cluster.group = { ...cluster.group, inSync: isSo ? [FIRST] : [FIRST, SECOND] };
  },
  'reporting late': (cluster, isSo) => (isSo ? cluster.silentHosts.add(SECOND) : cluster.silentHosts.clear()),
};

for (const [state, set] of Object.entries(PASSING_STATES)) {
  test(`Start-NodeMaintenance: the other copy is ${state}: refused only if that lasts`, async () => {
    const cluster = pair();
    set(cluster, true);
    cluster.meanwhile = [() => undefined];
    await assert.rejects(start(cluster), { code: 'MaintenanceRefused', message: /no other node has a healthy copy/ });
    cluster.meanwhile = [() => set(cluster, false)];
    assert.deepEqual((await start(cluster)).rows, [{ Identity: GROUP, From: FIRST, To: SECOND }]);
  });
}

test('Start-NodeMaintenance: the other node dies during the move: the command says not to switch off', async () => {
  const cluster = pair();
  cluster.onAskHost = () => {
    cluster.silentHosts.add(SECOND);
    throw new Problem('MoveFailed', 'Cannot move it', { temporary: true });
  };
  await assert.rejects(start(cluster), { code: 'NodeNotEmpty', message: /Do not switch it off/ });
  assert.deepEqual(Object.keys(cluster.document().maintenance ?? {}), [FIRST]);
});

test('Stop-NodeMaintenance: the node is down: refused; its copy has failed: nothing moves back, with a warning', async () => {
  const cluster = pair();
  await start(cluster);
  cluster.silentHosts.add(FIRST);
  await assert.rejects(run(cluster, 'Stop-NodeMaintenance'), { code: 'NodeDown' });
  cluster.silentHosts.clear();
  cluster.changeView(FIRST, { state: 'failed' });
  assert.deepEqual((await run(cluster, 'Stop-NodeMaintenance')).rows, []);
  assert.match(cluster.progress.join('\n'), /Warning: not moved back: First Storage Group/);
});

test('a node in maintenance: running or switched off, it is one trouble; a failure beside it is another', async () => {
  const cluster = pair();
  await start(cluster);
  const titles = async () => (await overviewOf(cluster)).troubles.map(({ title }) => title);
  assert.deepEqual(await titles(), [`${FIRST} is in maintenance`]);
  cluster.silentHosts.add(FIRST);
  cluster.group = { ...cluster.group, inSync: [SECOND] };
  assert.deepEqual(await titles(), [`${FIRST} is in maintenance`]);
  assert.equal((await overviewOf(cluster)).headline.text, `Mail is served. In maintenance: ${FIRST}.`);
  cluster.changeView(SECOND, { state: 'failed' });
  assert.ok((await titles()).includes('Mailboxes are unavailable'));
});

test('a node in maintenance: switched off, it does not explain the fault of a node whose name begins like its own', () => {
  const checks = [
    { server: 'node1', check: 'NodeMaintenance', error: 'in maintenance', storageGroups: [] },
    { server: 'hub1', check: 'ClockDifference', error: 'node12 is 9 s ahead', storageGroups: [] },
  ];
  const troubles = healthIssuesOf([{ host: 'node1', roles: ['mailbox'], reachable: false }], checks);
  assert.deepEqual(
    troubles.map(({ title }) => title),
    ['node1 is in maintenance', 'A clock is wrong'],
  );
});

test('a node in maintenance: a new storage group is active on another one', async () => {
  const cluster = pair();
  await start(cluster);
  await run(cluster, 'New-StorageGroup', { Identity: 'Second' });
  assert.equal(cluster.others['Second']?.active, SECOND);
});

test('a node in maintenance: a load balancer hears no; a mailbox that is stuck fails a check', async () => {
  const cluster = pair();
  cluster.conditions = { hub1: { isInMaintenance: true, stuckMoves: ['anna has left'] } };
  const responses = (await cluster.hostConditions()).map((condition) => isServingMail(condition, [GROUP]));
  assert.deepEqual(responses, [true, true, false]);
  assert.deepEqual(
    (await overviewOf(cluster)).troubles.map(({ details }) => details),
    [['MailboxMoves, hub1: anna has left']],
  );
});

test('moving many mailboxes: one that cannot move holds up no other; after three in a row no further one begins', async () => {
  const cluster = pair();
  cluster.answers['move-mailbox'] = { address: '', pauseMs: 0 };
  cluster.onAskHost = ({ body }) => {
    if ((body as { guid: string }).guid.startsWith('bad')) throw new Problem('AddressTaken', 'Cannot move it');
  };
  const moves = ['bad1', 'a', 'b', 'bad2', 'bad3', 'bad4', 'c'].map((guid) => {
    return { mailbox: { guid, address: guid, domain: '', sizeBytes: 0, isTied: false }, from: 'Other', to: GROUP };
  });
  const { moved, failures } = await moveMailboxes(cluster, moves, 1);
  assert.deepEqual([moved.map(({ mailbox }) => mailbox.guid), failures.length], [['a', 'b'], 4]);
  assert.equal(cluster.progress[0], '0 of 7 mailboxes');
});
