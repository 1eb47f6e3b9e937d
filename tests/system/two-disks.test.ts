/**
 * Local Continuous Replication on real processes: one machine with a copy on each of two disks. Under load the disk of
 * the active copy is taken away, again and again; an administrator goes on from the other one, or it does by itself.
 * Nothing acknowledged is lost. HOLDFAST_ROUNDS says how often, up to ten.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { Demo, STORAGE_GROUP } from '../support/demo.ts';
import { activeCopy, Disks, FIRST, SECOND } from '../support/disks.ts';
import { fullCheck } from '../support/full-check.ts';
import { faultsOf } from '../support/history-check.ts';
import { Load } from '../support/load.ts';
import { waitFor } from '../support/wait.ts';

const ROUNDS = Math.min(10, Number(process.env['HOLDFAST_ROUNDS'] ?? 2));

/** Its process ends at each start. That is one failure, which names the disk, and not a start now and then. */
async function failsSteadily(demo: Demo, folder: string): Promise<void> {
  const namesDisk = async (): Promise<boolean> => {
    const [server] = await demo.cmdlet('Get-ClusteredMailboxServerStatus');
    return server?.['State'] === 'Failed' && String(server['FailedResources']).includes(folder);
  };
  await waitFor('the status names the disk', async () => (await namesDisk()) || undefined);
  for (let look = 0; look < 10; look++) {
    await pause(200);
    assert.ok(await namesDisk(), `look ${look}`);
  }
}

test('two disks: the one that serves is lost under load: the other one goes on with everything', async (t) => {
  const demo = await Demo.start({ users: 6, topology: 'lcr' });
  t.after(() => demo.stop());
  const disks = new Disks(demo);
  const load = new Load(demo, 1);
  t.after(() => load.end());
  await demo.waitUntilHealthy();
  load.start();
  for (let round = 0; round < ROUNDS; round++) {
    const lost = String(await activeCopy(demo));
    const other = lost === FIRST ? SECOND : FIRST;
    const lostMs = performance.now();
    disks.takeAway(lost, round === 0);
    if (round === 0) await failsSteadily(demo, disks.folderOf(lost));
    if (lost === FIRST) {
      await waitFor('it waits for a word, and says so', async () => {
        const [server] = await demo.cmdlet('Get-ClusteredMailboxServerStatus');
        return String(server?.['FailedResources']).includes('-ReplaceLocations') ? true : undefined;
      });
      await demo.cmdlet('Restore-StorageGroupCopy', {
        Identity: STORAGE_GROUP,
        ReplaceLocations: true,
        Force: true,
      });
    }
    const served = await load.session.waitUntilServed(lostMs);
    console.log(`# ${lost} was lost: served again after ${served} ms`);
    assert.equal(await activeCopy(demo), other);
    disks.replace(lost);
    await demo.waitUntilHealthy();
  }
  await load.hold();
  const verdict = await fullCheck(load.imap, load.users, load.history);
  await load.end();
  console.log(`# ${verdict.acknowledged} messages acknowledged`);
  assert.deepEqual(faultsOf(verdict).slice(0, 20), []);
  assert.deepEqual(load.violations.slice(0, 20), []);
});
