/**
 * In async mode the node that has the address takes the mail, has the active copy and keeps the dumpster. Its plug is
 * pulled while the other copy is behind, and it stays dead: what comes back comes from the hub of the other node.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipWithoutLab } from '../support/network-lab.ts';
import { waitFor } from '../support/wait.ts';
import { startMachines } from './blow.ts';
import type { Machines } from './machines.ts';

const GROUP = 'mbx01\\First Storage Group';
/** Messages that only the active copy has when it dies. */
const LOST_MESSAGES = 8;

test('machines: async, the plug of the node with the address is pulled: no acknowledged mail is missing while it is dead', {
  skip: skipWithoutLab(),
}, async (t) => {
  const machines = await startMachines(t);
  await machines.cmdlet('Set-StorageGroup', GROUP, '-ReplicationMode', 'async', '-Force');
  await untilSent(machines, 20);
  const serving = await machines.untilHealthy();
  const other = machines.otherNode(serving);
  await machines.cmdlet('Suspend-StorageGroupCopy', GROUP, '-Force');
  await untilSent(machines, LOST_MESSAGES);
  await machines.cutPower(serving);
  await machines.cmdlet('Resume-StorageGroupCopy', GROUP);
  await machines.untilServed((active) => active === other);
  const [loss] = await machines.cmdlet('Get-LossReport');
  assert.deepEqual([loss?.['From'], loss?.['Cause']], [serving, 'dial']);
  await untilSent(machines, 1);
  await waitFor('the hub that is left says that it keeps mail alone', async () => {
    const rows = await machines.cmdlet('Test-ReplicationHealth');
    const row = rows.find(({ Server, Check }) => Server === other && Check === 'QueueRedundancy');
    return /in the transport dumpster of this hub alone/.test(String(row?.['Error'])) || undefined;
  });
  await machines.assertNothingLost();
  machines.restorePower(serving);
  // QueueRedundancy too: the mail of the time in between has been copied.
  await machines.untilHealthy();
});

/** So many more messages are sent and acknowledged. */
async function untilSent({ attempts }: Machines, count: number): Promise<void> {
  const fromMs = Date.now();
  await waitFor(`${count} messages are acknowledged`, () => {
    const sent = attempts.filter(
      ({ what, startMs, outcome }) => what === 'send' && startMs > fromMs && outcome === 'acknowledged',
    );
    return Promise.resolve(sent.length >= count || undefined);
  });
}
