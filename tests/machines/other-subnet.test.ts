/** Only one node is in the subnet of the floating address, as after a node in another building has joined. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipWithoutLab } from '../support/network-lab.ts';
import { Machines, NODES } from './machines.ts';

const ADDRESS = '198.51.100.20';
const OWN = { [NODES[0]]: '198.51.100.11/24', [NODES[1]]: '198.51.100.12/24' } as Record<string, string>;
/** So that a stall of a busy machine does not count as a node's fault. */
const TAKEOVER_MS = 8_000;

test('machines: a node cannot hold the floating address: no command approves that, and the address stays', {
  skip: skipWithoutLab(),
}, async (t) => {
  const shape = { nodeRoles: ['mailbox', 'hub', 'access'], third: { name: 'witness1', roles: ['witness'] } };
  const machines = await Machines.startIdle(t, { ...shape, reachedAt: [] });
  await machines.setTakeoverTime(TAKEOVER_MS);
  const holder = await machines.untilHealthy();
  const other = machines.otherNode(holder);
  for (const node of NODES) machines.lab.giveAddress(node, 'eth0', OWN[node]!);
  await machines.cmdlet('Set-ClusteredMailboxServer', 'mbx01', '-Address', ADDRESS);
  const untilHeldBy = (node: string) =>
    machines.waitFor(`${node} holds it`, async () => (await machines.status()).holder === node || undefined);
  await untilHeldBy(holder);
  machines.lab.takeAddress(other, 'eth0', OWN[other]!);

  const why = new RegExp(
    `no other node can take over ${ADDRESS} from ${holder} \\(${other} has no address in its subnet`,
  );
  assert.match(await machines.untilShown(['FloatingAddresses']), why);
  await assert.rejects(machines.cmdlet('Test-Failover', 'mbx01', '-Confirm:false'), why);
  await assert.rejects(machines.cmdlet('Start-NodeMaintenance', holder), why);

  const sinceMs = Date.now();
  await machines.cmdlet(
    'Move-ClusteredMailboxServer',
    'mbx01',
    '-TargetMachine',
    other,
    '-MoveComment',
    'x',
    '-Confirm:false',
  );
  await machines.untilServed((active) => active === other);
  await assert.rejects(machines.cmdlet('Remove-ClusterNode', holder, '-Force'), why);
  assert.equal((await machines.status()).holder, holder);
  assert.deepEqual(
    machines.takings(holder).filter(({ atMs }) => atMs >= sinceMs),
    [],
  );

  machines.lab.giveAddress(other, 'eth0', OWN[other]!);
  await untilHeldBy(other);
  await machines.untilHealthy();
});
