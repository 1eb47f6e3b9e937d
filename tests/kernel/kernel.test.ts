/**
 * A node with its own kernel, on LUKS and under systemd, is rebooted, loses power, is paused and is reverted, and no
 * acknowledged change is lost. HOLDFAST_FAULTS chooses faults by words in their names.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasProgram } from '../../scripts/peers.ts';
import { isChosen } from '../machines/chosen.ts';
import { skipWithoutLab } from '../support/network-lab.ts';
import { activateGuest, type Cluster, startCluster, untilWhole } from './cluster.ts';
import { faults } from './faults.ts';
import { assertRunsOnLuks } from './install.ts';

/** By program. */
const DEBIAN_PACKAGES = {
  'qemu-system-x86_64': 'qemu-system-x86',
  'qemu-img': 'qemu-utils',
  debootstrap: 'debootstrap',
  mke2fs: 'e2fsprogs',
  ssh: 'openssh-client',
  systemctl: 'systemd',
  'dpkg-deb': 'dpkg',
};

/** The package contains this machine's Node. */
const skip = skipWithoutLab() || (process.arch !== 'x64' && 'the guest needs a package for amd64');

test('kernel: the active node is a virtual machine on LUKS: no fault loses an acknowledged change', {
  skip,
}, async (t) => {
  const missing = Object.entries(DEBIAN_PACKAGES).flatMap(([program, name]) => (hasProgram(program) ? [] : name));
  // Not a skip: the soak would report the step as passed.
  if (missing.length > 0)
    assert.fail(`Cannot start a guest: programs are missing. Run: apt install ${missing.join(' ')}`);
  const chosen = faults.filter(isChosen);
  assert(chosen.length > 0, 'HOLDFAST_FAULTS matches no fault');

  const cluster = await startCluster(t);
  await recover(cluster);
  console.log(`# the guest is active after ${Math.round(process.uptime())} s`);
  for (const { name, strike } of chosen) {
    const startMs = performance.now();
    await cluster.load.call('speedUp');
    await strike(cluster);
    const { messages, flags, expunges, outageSeconds } = await recover(cluster);
    console.log(
      `# ${name}: no delivery for ${outageSeconds} s; ` +
        `active again after ${Math.round((performance.now() - startMs) / 1000)} s; ` +
        `acknowledged so far: ${messages} messages, ${flags} flag changes, ${expunges} expunges`,
    );
  }
});

/** Checks the ledger on the node that has taken over, and then on the guest. */
async function recover(cluster: Cluster) {
  const { machines, guest, load } = cluster;
  await untilWhole(cluster);
  await assertRunsOnLuks(guest);
  await load.call('assertNothingLost');
  await activateGuest(cluster);
  await untilWhole(cluster);
  const [report] = await machines.cmdlet('Get-LossReport');
  assert.partialDeepStrictEqual(report, { Cause: null, ForkFound: null, QuarantinedMessages: 0 });
  return await load.call('assertNothingLost');
}
