/** Two nodes and a witness under load. The first node is the guest; the other hosts run natively, in namespaces. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { ANNA } from '../machines/client-program.ts';
import { Machines } from '../machines/machines.ts';
import { builtPackage } from '../packages/built-package.ts';
import { GUEST, Guest, STEP_LIMIT_MS } from './guest.ts';
import { guestImage } from './image.ts';
import { moveNodeIntoGuest } from './install.ts';
import { RemoteLoad } from './remote-load.ts';

/** The only setting that allows for the guest's speed. With 30 s it often loses its lease right after an activation. */
const TAKEOVER_MS = 60_000;
const SERVER = '192.0.2.20';
const BEN = { address: 'ben@example.org', password: 'secret-02' };
/** Every command costs the guest seconds of its processor. */
const POLL_MS = 8_000;

export interface Cluster {
  readonly machines: Machines;
  readonly guest: Guest;
  readonly load: RemoteLoad;
}

export async function startCluster(t: TestContext): Promise<Cluster> {
  const [image, debianPackage] = [await guestImage(), await builtPackage('.deb')];
  const machines = await Machines.startIdle(t, {
    reachedAt: [SERVER],
    moving: [`${SERVER}/24`],
    nodeRoles: ['mailbox', 'hub', 'access'],
    third: { name: 'witness1', roles: ['witness'] },
    waitLimitMs: STEP_LIMIT_MS,
  });
  await machines.cmdlet('New-Mailbox', BEN.address, '-DisplayName', 'Ben', '-Password', BEN.password);
  await machines.setTakeoverTime(TAKEOVER_MS);
  const guest = await Guest.create(machines, image);
  await moveNodeIntoGuest(machines, guest, debianPackage);
  const description = { address: SERVER, ports: { smtp: 25, lmtp: 24, imap: 143 }, users: [ANNA, BEN] };
  return { machines, guest, load: new RemoteLoad(t, machines.lab.space('client'), description) };
}

/**
 * A pause or a revert leaves the guest's clock behind. The cluster must recover with the wrong clock. Only then is it
 * set, as NTP would do.
 */
export async function untilWhole({ machines, guest }: Cluster): Promise<void> {
  await machines.waitFor('every check passes', async () => {
    await pause(POLL_MS);
    const failed = await machines.failedChecks();
    if (failed.length === 0) return true;
    if (failed.every((row) => row['Check'] === 'ClockDifference')) await guest.correctClock();
    throw new Error(failed.map((row) => `${String(row['Check'])}: ${String(row['Error'])}`).join('; '));
  });
}

/** Until the node has the active copy and the floating address. */
export async function untilServedBy({ machines }: Cluster, node: string): Promise<void> {
  await machines.waitFor(`${node} serves`, async () => {
    await pause(POLL_MS);
    const { state, active, holder } = await machines.status();
    assert.deepEqual({ state, active, holder }, { state: 'Online', active: node, holder: node });
    return true;
  });
}

export async function activateGuest(cluster: Cluster): Promise<void> {
  const { machines } = cluster;
  if ((await machines.status()).active !== GUEST) {
    const asTest = ['-MoveComment', 'test', '-Confirm:false'];
    await machines.cmdlet('Move-ClusteredMailboxServer', 'mbx01', '-TargetMachine', GUEST, ...asTest);
  }
  await untilServedBy(cluster, GUEST);
}
