import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settle } from '../base/testing/manual-clock.ts';
import { deliveryClientLimits } from '../transport/limits.ts';
import { ANNA, BO, CARLA, FIRST, SECOND, TwoStorageGroups } from './testing/two-storage-groups.ts';

async function story() {
  const world = await TwoStorageGroups.start();
  const { clock, groups, here, there, hub } = world;
  const guid = here.mailboxByAddress(ANNA)?.guid ?? '';
  const moveAnna = async (): Promise<void> => {
    const { mailbox, digest } = here.departing.describe(guid);
    await there.arriving.prepare(mailbox, FIRST);
    await here.departing.leave(guid, digest, SECOND);
    await there.arriving.arrive(mailbox);
  };
  const send = world.send.bind(world);
  const counts = () => [world.count(there, ANNA), world.count(here, BO), world.count(there, CARLA)];
  return { clock, groups, here, there, hub, moveAnna, send, counts };
}

test('moved mailbox: the hub does not know it yet: its mail goes after it, once, whoever else gets it', async () => {
  const { groups, here, there, hub, moveAnna, send, counts } = await story();
  groups[0].activate('node1', here);
  groups[1].activate('node1', there);
  await settle();
  await moveAnna();
  assert.equal(await send('one', [[ANNA, FIRST]]), '250');
  assert.equal(
    await send('two', [
      [ANNA, FIRST],
      [BO, FIRST],
      [CARLA, SECOND],
    ]),
    '250 250 250',
  );
  assert.deepEqual(counts(), [2, 1, 1]);
  await hub.close();
});

test('moved mailbox: mail waited for the storage group that it left: it follows, and waits for the other one', async () => {
  const { clock, groups, here, there, hub, moveAnna, send, counts } = await story();
  const sending = send('waits', [
    [ANNA, FIRST],
    [BO, FIRST],
  ]);
  await clock.advance(deliveryClientLimits.waitForActiveMs);
  assert.equal(await sending, '250 250');
  await moveAnna();
  groups[0].activate('node1', here);
  for (let round = 0; round < 20; round++) await clock.advance(1);
  assert.deepEqual(counts(), [0, 1, 0]);
  assert.deepEqual(
    hub.status().queues.map(({ queuedMessages }) => queuedMessages),
    [0, 1],
  );
  groups[1].activate('node1', there);
  for (let round = 0; round < 20; round++) await clock.advance(1);
  assert.deepEqual(counts(), [1, 1, 0]);
  await hub.close();
});
