/**
 * A pair grows by a node, under load. The new node dies while mailboxes move to it, and later a node dies while it is
 * in maintenance. Nothing that was acknowledged is missing, and everybody has his mailbox.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AdminClient, findCluster } from '../../src/tools/shell/admin-client.ts';
import { Demo } from '../support/demo.ts';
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

test('balancing: a node dies while mailboxes move to it, and again in maintenance, under load: nothing is lost', async (t) => {
  const demo = await Demo.start({ users: USERS });
  t.after(() => demo.stop());
  await demo.waitUntilHealthy();
  await demo.cmdlet('Add-ClusterNode', await demo.addHost(THIRD));
  const people = (await demo.cmdlet('Get-Mailbox')).length;
  const load = new Load(demo, 1);
  t.after(() => load.end());
  load.start();
  await load.progress();

  await optimizeAndKill(demo, THIRD);
  assert.equal((await demo.cmdlet('Get-Mailbox')).length, people);
  await demo.startHost(THIRD);
  await demo.waitUntilHealthy();
  await demo.cmdlet('Optimize-Cluster');
  const spread = await activeCopies(demo);
  assert.equal(new Set(spread).size, 2);
  assert.deepEqual(await demo.cmdlet('Optimize-Cluster'), []);

  const node = { Identity: String(spread[0]) };
  await assert.rejects(demo.cmdlet('Start-NodeMaintenance', node), { code: 'RiskNotAccepted' });
  await demo.cmdlet('Start-NodeMaintenance', { ...node, Force: true });
  assert.equal((await activeCopies(demo)).includes(node.Identity), false);
  await demo.kill(node.Identity);
  await load.progress();
  await assert.rejects(demo.cmdlet('Start-NodeMaintenance', { Identity: THIRD, Force: true }), {
    code: 'MaintenanceRefused',
  });
  await demo.startHost(node.Identity);
  await waitFor('it is back, in maintenance', async () => {
    const [row] = await demo.cmdlet('Get-ClusterNode', node);
    return row?.['State'] === 'Maintenance' ? true : undefined;
  });
  await demo.waitUntilHealthy();
  await demo.cmdlet('Stop-NodeMaintenance', node);
  assert.deepEqual(await activeCopies(demo), spread);

  await load.progress();
  await load.hold();
  const verdict = await fullCheck(load.imap, load.users, load.history);
  assert.deepEqual([...faultsOf(verdict).slice(0, 20), ...load.violations], []);
  console.log(`# ${verdict.acknowledged} acknowledged messages are all there`);
});
