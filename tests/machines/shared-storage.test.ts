/**
 * Two nodes reach one set of files over the network, and the one that writes them loses its cables. The other one has
 * it cut off from the files, and goes on. HOLDFAST_ROUNDS repeats it.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { cannotMount } from '../peers/sshfs-mounts.ts';
import { skipWithoutLab } from '../support/network-lab.ts';
import { runHoldfast } from '../support/program.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';
import { Machines } from './machines.ts';

const ROUNDS = Number(process.env['HOLDFAST_ROUNDS'] ?? 2);
/** What the old one still has to say comes within this time. */
const LATE_MS = 4_000;

test('machines: the owner of shared files is cut off while it writes: the other one goes on, and what comes late harms nothing', {
  skip: skipWithoutLab() || skipWithout(['sshfs']) || cannotMount(),
}, async (t) => {
  const machines = await Machines.start(t, {
    reachedAt: ['192.0.2.10'],
    nodeRoles: ['mailbox'],
    third: { name: 'hub1', roles: ['hub', 'access', 'witness'] },
    sharesStorage: true,
  });
  for (let round = 0; round < ROUNDS; round++) {
    const owner = await machines.untilServed();
    const fromMs = Date.now();
    for (const card of ['eth0', 'eth1']) machines.lab.pull(owner, card);
    const next = await machines.untilServed((active) => active !== owner);
    await machines.untilWaitersHear();
    for (const card of ['eth0', 'eth1']) machines.lab.plug(owner, card);
    await pause(LATE_MS);
    assert.equal(await machines.untilServed(), next);
    console.log(`# nobody could send for ${machines.gap('send', fromMs, Date.now())} ms`);
    const late = await machines.restart(owner);
    console.log(`# ${late} bytes came late from ${owner}`);
    await waitFor(`${owner} may take over again`, async () => {
      const rows = await machines.cmdlet('Test-ReplicationHealth');
      const row = rows.find(({ Check: check }) => check === 'DatabaseRedundancy');
      assert.equal(row?.['Result'], 'Passed', JSON.stringify(row));
      return true;
    });
  }
  await machines.assertNothingLost();
  for (const host of ['mbx01-node1', 'mbx01-node2', 'hub1']) await machines.stop(host);
  const files = join(machines.root, 'files');
  for (const folder of readdirSync(files)) {
    for (const mode of ['/k', '/g']) {
      const { code, stdout, stderr } = await runHoldfast(['eseutil', mode, join(files, folder)]);
      assert.equal(code, 0, `eseutil ${mode} ${folder}: ${stdout.toString('utf8')}${stderr}`);
    }
  }
});
