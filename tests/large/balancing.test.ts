/**
 * A pair grows by a node, under load. The new node dies while mailboxes move to it, and later a node dies while it is
 * in maintenance. Nothing that was acknowledged is missing, and everybody has his mailbox.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { AdminClient, findCluster } from '../../src/tools/shell/admin-client.ts';
import { Demo, type DemoStart, otherNode } from '../support/demo.ts';
import { withoutEtcd } from '../support/etcd.ts';
import { fullCheck } from '../support/full-check.ts';
import { faultsOf } from '../support/history-check.ts';
import { Load } from '../support/load.ts';
import { waitFor } from '../support/wait.ts';

const THIRD = 'mbx01-node3';
const USERS = 8;

async function activeCopies(demo: Demo): Promise<readonly unknown[]> {
  return (await demo.cmdlet('Get-StorageGroup')).map((row) => row['ActiveCopy']);
}

/** `victim` is killed when the first mailbox has moved, and the next ones are on their way. */
async function optimizeAndKill(demo: Demo, victim: string): Promise<void> {
  let killed: Promise<void> | undefined;
  const client = new AdminClient(findCluster(demo.folder), (line) => {
    if (/^1 of \d+ mailboxes/.test(line)) killed = demo.kill(victim);
  });
  const { rows } = await client.run({ command: 'Optimize-Cluster', parameters: {} });
  assert.ok(killed !== undefined);
  await killed;
  assert.equal(rows.filter((row) => row['Action'] === 'NewStorageGroup').length, 1);
  assert.ok(rows.filter((row) => row['Action'] === 'MoveMailbox').length >= USERS / 2 - 1);
}

/** The tests expect each storage group on a certain node, so a stalled machine must not cause a failover. */
async function started(t: TestContext, start: DemoStart): Promise<Demo> {
  const demo = await Demo.start({ ...start, takeover: 'long' });
  t.after(() => demo.stop());
  return demo;
}

async function loadOn(t: TestContext, demo: Demo): Promise<Load> {
  const load = new Load(demo, 1);
  t.after(() => load.end());
  load.start();
  await load.progress();
  return load;
}

async function assertNothingLost(load: Load): Promise<void> {
  await load.progress();
  await load.hold();
  const verdict = await fullCheck(load.imap, load.users, load.history);
  assert.deepEqual([...faultsOf(verdict).slice(0, 20), ...load.violations], []);
  console.log(`# ${verdict.acknowledged} acknowledged messages are all there`);
}

async function untilBack(demo: Demo, node: { readonly Identity: string }): Promise<void> {
  await demo.startHost(node.Identity);
  await waitFor('it is back, in maintenance', async () => {
    const [row] = await demo.cmdlet('Get-ClusterNode', node);
    return row?.['State'] === 'Maintenance' ? true : undefined;
  });
}

async function growAndMaintain(t: TestContext, witness: 'share' | 'etcd'): Promise<void> {
  const demo = await started(t, { users: USERS, witness });
  await demo.waitUntilHealthy();
  await demo.cmdlet('Add-ClusterNode', await demo.addHost(THIRD));
  const people = (await demo.cmdlet('Get-Mailbox')).length;
  const load = await loadOn(t, demo);

  await optimizeAndKill(demo, THIRD);
  assert.equal((await demo.cmdlet('Get-Mailbox')).length, people);
  await demo.startHost(THIRD);
  await demo.waitUntilHealthy();
  await demo.cmdlet('Optimize-Cluster');
  const spread = await activeCopies(demo);
  assert.equal(new Set(spread).size, 2);
  assert.deepEqual(await demo.cmdlet('Optimize-Cluster'), []);

  const node = { Identity: String(spread[0]) };
  // With etcd, the maintenance begins without a witness log.
  const hasKeeper = witness === 'share';
  if (!hasKeeper) await demo.cmdlet('Set-Cluster', { WitnessLog: false });
  if (!hasKeeper) await assert.rejects(demo.cmdlet('Start-NodeMaintenance', node), { code: 'RiskNotAccepted' });
  await demo.cmdlet('Start-NodeMaintenance', { ...node, Force: !hasKeeper });
  assert.equal((await activeCopies(demo)).includes(node.Identity), false);
  await demo.kill(node.Identity);
  await load.progress();
  const [heir] = await activeCopies(demo);
  await assert.rejects(demo.cmdlet('Start-NodeMaintenance', { Identity: heir, Force: true }), {
    code: 'MaintenanceRefused',
  });
  await untilBack(demo, node);
  await demo.waitUntilHealthy();
  await demo.cmdlet('Stop-NodeMaintenance', node);
  assert.deepEqual(await activeCopies(demo), spread);
  await assertNothingLost(load);
}

for (const witness of ['share', 'etcd'] as const) {
  test(
    `balancing (${witness}): a node dies while mailboxes move to it, and again in maintenance: nothing is lost`,
    {
      skip: witness === 'etcd' && withoutEtcd,
    },
    (t) => growAndMaintain(t, witness),
  );
}

const PAIRS: Readonly<Record<string, DemoStart>> = { async: { mode: 'async' }, 'shared storage': { topology: 'scc' } };

for (const [kind, start] of Object.entries(PAIRS)) {
  test(`maintenance (${kind}): the active node is emptied, dies and returns, under load: nothing is lost`, async (t) => {
    const demo = await started(t, start);
    const node = { Identity: await demo.waitForActive() };
    if (start.topology === undefined) await demo.waitForStatus('Healthy');
    const load = await loadOn(t, demo);
    await demo.cmdlet('Start-NodeMaintenance', { ...node, Force: true });
    assert.deepEqual(await activeCopies(demo), [otherNode(node.Identity)]);
    await demo.kill(node.Identity);
    await load.progress();
    await untilBack(demo, node);
    await demo.cmdlet('Stop-NodeMaintenance', node);
    assert.deepEqual(await activeCopies(demo), [node.Identity]);
    await assertNothingLost(load);
  });
}
