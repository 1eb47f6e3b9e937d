/**
 * What happens to the guest while it is the active node and the load is busy. Each fault checks that it has had its
 * effect, and ends with every machine switched on and the load calm.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type Cluster, untilServedBy } from './cluster.ts';
import { GUEST, NATIVE } from './guest.ts';

const MARKER = '/var/lib/holdfast/after-snapshot';

/** The native node serves, and acknowledges mail that the guest lacks. `cause`: as Get-FailoverHistory gives it. */
async function untilTakenOver(cluster: Cluster, cause: RegExp): Promise<void> {
  await untilServedBy(cluster, NATIVE);
  await cluster.load.call('slowDownWhenServed');
  const [last] = await cluster.machines.cmdlet('Get-FailoverHistory');
  assert.match(String(last?.['Noticed']), cause);
}

async function reboot(cluster: Cluster): Promise<void> {
  const { machines, guest } = cluster;
  const before = await guest.bootId();
  // Delayed, so that ssh ends first.
  await guest.type('systemd-run --quiet --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot');
  await untilTakenOver(cluster, /released it: the cluster service stops/);
  await machines.waitFor('the guest has rebooted', async () => (await guest.bootId()) !== before || undefined);
  assert.match(await guest.type('journalctl --boot -1 --unit holdfast --lines 20'), /the host has stopped/);
}

async function cutPower(cluster: Cluster): Promise<void> {
  await cluster.guest.cutPower();
  await untilTakenOver(cluster, /was silent/);
  await cluster.guest.powerOn();
}

async function pause(cluster: Cluster): Promise<void> {
  await cluster.guest.monitor('stop');
  await untilTakenOver(cluster, /was silent/);
  await cluster.guest.monitor('cont');
}

/** The guest returns with the memory and the clocks of an active node, and without changes that it has acknowledged. */
async function revert({ machines, guest, load }: Cluster): Promise<void> {
  await guest.monitor('savevm earlier');
  await guest.type(`touch ${MARKER} && sync ${MARKER}`);
  await load.call('progress');
  assert.equal((await machines.status()).active, GUEST, 'the snapshot must not cause a failover');
  await guest.revertTo('earlier');
  await load.call('slowDownWhenServed');
  await machines.waitFor('the disk is reverted', () => guest.type(`test ! -e ${MARKER}`));
  await machines.waitFor('the service notices the revert', async () =>
    readFileSync(machines.logOf(GUEST), 'utf8').includes('this machine was reverted to a snapshot') ? true : undefined,
  );
}

/** Only here no other copy can replace what the guest has failed to write through ext4 and LUKS. */
async function cutPowerOfBoth(cluster: Cluster): Promise<void> {
  const { machines, guest, load } = cluster;
  await Promise.all([guest.cutPower(), machines.cutPower(NATIVE)]);
  await guest.powerOn();
  await guest.bootId();
  await untilServedBy(cluster, GUEST);
  await load.call('slowDownWhenServed');
  await load.call('assertNothingLost');
  machines.start(NATIVE);
}

export const faults = [
  { name: 'it is rebooted, and hands over', strike: reboot },
  { name: 'it loses power', strike: cutPower },
  { name: 'it is paused beyond the takeover time', strike: pause },
  { name: 'it is reverted to a snapshot with its memory', strike: revert },
  { name: 'both nodes are cut off from power, and it returns alone', strike: cutPowerOfBoth },
];
