/** More nodes on one set of files than the eight that Exchange allows, and what the demo says to try with them. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Demo } from '../support/demo.ts';
import { waitFor } from '../support/wait.ts';

const LAST = 'mbx01-node9';
const demo = await Demo.start({ users: 1, topology: 'scc', nodes: 9, witness: 'disk' });
after(() => demo.stop());
// A node that is merely slow would be switched off.
await demo.cmdlet('Set-Cluster', { TakeoverTime: '20s' });

test('shared storage: the demo: its own lines to try', () => {
  assert.match(demo.output, /see who has the files.*add a second server.*get the active fenced/s);
});

test('shared storage: nine nodes: the ninth serves, and when it freezes another one fences it and goes on', async () => {
  assert.equal((await demo.copies()).length, 9);
  await demo.cmdlet('Move-ClusteredMailboxServer', { Identity: 'mbx01', TargetMachine: LAST, MoveComment: 'try' });
  assert.equal(await demo.waitForActive(), LAST);
  const host = demo.description.hosts.find(({ name }) => name === LAST);
  assert.ok(host);
  process.kill(-host.processGroup, 'SIGSTOP');
  await waitFor('another node serves', async () => ((await demo.activeNode()) ?? LAST) !== LAST || undefined);
  assert.equal(demo.isRunning(LAST), false);
  assert.equal((await demo.cmdlet('Get-Mailbox')).length, 1);
});
