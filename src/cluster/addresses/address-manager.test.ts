import assert from 'node:assert/strict';
import { test } from 'node:test';
import { markMaintenance } from '../register/configuration/node-maintenance.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { ClusterWorld, GROUP } from '../testing/cluster-world.ts';
import { setAddresses } from './address-changes.ts';
import { CLUSTER } from './address-owners.ts';

const ADDRESS = '192.0.2.20/24';

async function worldWithAddress(owner = 'mbx01'): Promise<ClusterWorld> {
  const world = await ClusterWorld.running();
  await world.pass(2_000);
  const settings = { addresses: [ADDRESS], command: undefined };
  await world.administer(
    (document: RegisterDocument | undefined) => document && setAddresses(document, owner, settings),
  );
  // The host that polls first takes a new address, and then makes way for the one that serves.
  await world.passUntil(() => isHeldBy(world, 'A') && !isHeldBy(world, 'B'), 1_000);
  return world;
}

const isHeldBy = (world: ClusterWorld, host: 'A' | 'B'): boolean =>
  world.hosts[host].held.some(({ address }) => address === ADDRESS);

for (const [whose, owner] of [
  ['of a server', 'mbx01'],
  ['of the cluster', CLUSTER],
] as const)
  test(`address ${whose}: the host that serves has it; it dies: the other one has it within the time of a failover`, async () => {
    const world = await worldWithAddress(owner);
    assert(!isHeldBy(world, 'B'));
    world.kill('A');
    const afterMs = await world.passUntil(() => isHeldBy(world, 'B') && world.copy('B').isServing);
    assert(afterMs <= 2_600, `after ${afterMs} ms`);
  });

test('address: the other host lacks its subnet: it never takes the address from a live or a dead holder', async () => {
  const world = await worldWithAddress();
  world.hosts.B.lacksSubnet = true;
  const mark = { sinceMs: 0, comment: '', served: [] };
  await world.administer((document: RegisterDocument | undefined) => document && markMaintenance(document, 'A', mark));
  await world.pass(10_000);
  assert(isHeldBy(world, 'A') && !isHeldBy(world, 'B'));
  world.kill('A');
  await world.passUntil(() => world.copy('B').isServing);
  await world.pass(10_000);
  assert(!isHeldBy(world, 'B'));
  world.hosts.B.lacksSubnet = false;
  await world.passUntil(() => isHeldBy(world, 'B'), 1_000);
});

test('address: its holder renews its lease a little late: no client is disconnected', async () => {
  for (const stallMs of [1_200, 1_600, 2_000, 2_800]) {
    const world = await worldWithAddress();
    world.cut('A', 'A', 'B', 'W');
    world.cut('B', 'A', 'B', 'W');
    for (let ms = 0; ms < stallMs; ms += 50) {
      await world.pass(50);
      assert(isHeldBy(world, 'A'), `after ${ms} of ${stallMs} ms`);
    }
    world.heal('A');
    for (let ms = 0; ms < 5_000; ms += 50) {
      await world.pass(50);
      assert(isHeldBy(world, 'A'), `${ms} ms after a stall of ${stallMs} ms`);
    }
  }
});

test('address: its holder is cut off from all votes: the other host takes it, and the holder lets go soon after', async () => {
  const world = await worldWithAddress();
  world.cut('A', 'A', 'B', 'W');
  await world.passUntil(() => isHeldBy(world, 'B'), 2_600);
  await world.passUntil(() => !isHeldBy(world, 'A'), 2_000);
  world.heal('A');
  await world.pass(3_000);
  assert(!isHeldBy(world, 'A') && isHeldBy(world, 'B'));
});

test('address: the front end of the host that serves closes: the address moves, the mail stays; open again, it comes back', async () => {
  const world = await worldWithAddress();
  world.hosts.A.frontEnd = 'closed';
  const afterMs = await world.passUntil(() => isHeldBy(world, 'B') && !isHeldBy(world, 'A'));
  assert(afterMs <= 1_500, `after ${afterMs} ms`);
  assert(world.copy('A').isServing);
  world.hosts.A.frontEnd = 'open';
  await world.passUntil(() => isHeldBy(world, 'A') && !isHeldBy(world, 'B'), 1_500);
});

test('address: nobody could do better: it stays where it is', async () => {
  const world = await worldWithAddress();
  world.hosts.A.frontEnd = 'doubtful';
  world.hosts.B.frontEnd = 'doubtful';
  await world.pass(6_000);
  assert(isHeldBy(world, 'A') && !isHeldBy(world, 'B'));
});

test('address: the server is moved: one change of the register brings the mail and the address', async () => {
  const world = await worldWithAddress();
  await world.pass(500);
  assert.deepEqual(await world.clock.until(world.service('A').handOff(GROUP, 'B')), { kind: 'moved' });
  const { version } = await world.document();
  world.service('B').nudge();
  await world.passUntil(() => world.copy('B').isServing && isHeldBy(world, 'B'), 200);
  assert.equal((await world.document()).version, version + 1);
  await world.passUntil(() => !isHeldBy(world, 'A'), 1_000);
});

test('address: the host that has it stops in good order: the other one serves and has it at once', async () => {
  const world = await worldWithAddress();
  let isCopyEnded = false;
  const stopped = world.service('A').stop(async () => {
    isCopyEnded = true;
  });
  const heldMs = await world.passUntil(() => isHeldBy(world, 'B'));
  assert(isHeldBy(world, 'A'), 'people are answered all the time');
  assert(isCopyEnded, 'nobody counts on the copy that goes');
  const afterMs = heldMs + (await world.passUntil(() => world.copy('B').isServing));
  assert(afterMs <= 400, `after ${afterMs} ms`);
  await world.clock.until(stopped);
  assert(!isHeldBy(world, 'A'));
});

test('address: its holder goes into maintenance: it leaves and stays away, until the other node dies', async () => {
  const world = await worldWithAddress();
  await world.administer(
    (document) => document && markMaintenance(document, 'A', { sinceMs: 0, comment: '', served: [] }),
  );
  await world.passUntil(() => isHeldBy(world, 'B') && !isHeldBy(world, 'A'), 1_500);
  await world.pass(5_000);
  assert(world.copy('A').isServing && isHeldBy(world, 'B') && !isHeldBy(world, 'A'));
  world.kill('B');
  await world.passUntil(() => isHeldBy(world, 'A'), 3_000);
});
