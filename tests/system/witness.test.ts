/** A witness that is a process of its own, on real processes: what its death costs, and what it is good for. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Demo, otherNode, type Row } from '../support/demo.ts';
import { Load } from '../support/load.ts';
import { waitFor } from '../support/wait.ts';

const SEED = 1;
const WITNESS = 'witness1';

let demo: Demo;
let load: Load;

before(async () => {
  demo = await Demo.start({ users: 4, witness: 'process' });
  load = new Load(demo, SEED);
  load.start();
});
after(async () => {
  await load?.end();
  await demo?.stop();
});

async function witnessCheck(): Promise<Row | undefined> {
  return (await demo.cmdlet('Test-ReplicationHealth')).find((row) => row['Check'] === 'WitnessQuorum');
}

test('witness process: kill -9: no client notices, the health test names it; started again, its vote counts', async () => {
  const active = await demo.waitUntilHealthy();
  await load.untilServed();
  const goneMs = performance.now();
  await demo.kill(WITNESS);
  await load.assertUndisturbed(goneMs);
  assert.match(String((await witnessCheck())?.['Error']), /^witness1: /);
  await demo.startHost(WITNESS);
  await load.assertUndisturbed(goneMs);
  assert.equal(await demo.activeNode(), active);
  await waitFor('its vote counts', async () => ((await witnessCheck())?.['Error'] === null ? true : undefined));
});

test('witness process: the active node dies: the other one takes over with its vote', async () => {
  const active = await demo.waitUntilHealthy();
  const killedMs = performance.now();
  await demo.kill(active);
  await load.session.waitUntilServed(killedMs);
  assert.equal(await demo.waitForActive(), otherNode(active));
  await demo.startHost(active);
  await demo.waitUntilHealthy();
});

test('witness process: it is gone for good: a share takes its place while everything runs, and a failover goes with it', async () => {
  const active = await demo.waitUntilHealthy();
  await demo.kill(WITNESS);
  const share = join(demo.folder, 'new-witness');
  mkdirSync(share);
  await load.untilServed();
  const askedMs = performance.now();
  await demo.cmdlet('Set-ClusterQuorum', { WitnessShare: share });
  const votes = await demo.cmdlet('Get-ClusterQuorum');
  assert.deepEqual(
    votes.map((row) => [row['Kind'], row['Votes']]),
    [
      ['Node', true],
      ['Node', true],
      ['FileShareWitness', true],
    ],
  );
  await load.assertUndisturbed(askedMs);
  const killedMs = performance.now();
  await demo.kill(active);
  await load.session.waitUntilServed(killedMs);
  await demo.startHost(active);
  await demo.waitUntilHealthy();
});

test('witness process: at the end: nothing that was acknowledged is missing', async () => {
  await load.assertNothingLost();
});
