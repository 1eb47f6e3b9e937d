/** Real processes stand still, and the rest of their host goes on. tests/machines has all of them, and frozen disks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HUB, otherNode } from '../support/demo.ts';
import { Load } from '../support/load.ts';
import { processOf, stopProcess } from '../support/role-processes.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { waitFor } from '../support/wait.ts';

test('hangs: the active copy, the hub and the access process stand still: status says so, each is replaced, nothing is lost', {
  skip: process.platform === 'linux' ? false : 'processes are found in /proc',
}, async (t) => {
  const demo = await sharedDemo(t, 'default');
  const load = new Load(demo, 1);
  t.after(() => load.end());
  const groupOf = (host: string): number =>
    demo.description.hosts.find(({ name }) => name === host)?.processGroup ?? assert.fail(host);
  const active = await demo.waitUntilHealthy();
  load.start();
  await load.progress(2);
  const stopped = [[active, 'copy'] as const, [HUB, 'hub'] as const, [HUB, 'access'] as const];
  const present = () => stopped.map(([host, role]) => processOf(groupOf(host), role));
  const before = present();
  for (const [host, role] of stopped) stopProcess(groupOf(host), role);
  const [status] = await demo.cmdlet('Get-ClusteredMailboxServerStatus');
  const isReplaced = (): boolean => present().every((id, index) => id !== undefined && id !== before[index]);
  assert.ok(status?.['State'] !== 'Online' || isReplaced(), 'it is not online while they stand still');
  await waitFor('each is a new process', async () => isReplaced() || undefined);
  await load.progress(2);
  assert.equal(await demo.waitUntilHealthy(), otherNode(active));
  await load.assertNothingLost();
});
