import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { DAY_MS } from '../../base/units.ts';
import { encodeTrace } from '../../mail/transit/delivery-trace.ts';
import { makeMailbox, makeWorld, newDelivery } from '../../store/testing/store-world.ts';
import { OutgoingWork } from './outgoing-work.ts';

const ANNA = 'anna@example.test';

/** Anna has two messages in the outbox: the first has an old trace without a submitter. The third is Bo's. */
async function begin() {
  const { store, clock } = makeWorld();
  const { mailbox: anna } = await makeMailbox(store, ANNA);
  const work = new OutgoingWork({ store, clock, logger: silentLogger, host: 'node1' });
  const messages = [{ login: ANNA }, { login: ANNA, submitter: anna.guid }, { login: 'bo@example.test' }];
  for (const [index, { login, submitter }] of messages.entries()) {
    const received = `from client ([192.0.2.1], logged in as ${login}) by hub1`;
    const trace = encodeTrace({ received, names: new Map(), submitter });
    await store.outbox.accept(newDelivery(index + 1, ['cy@outside.test'], { trace, sender: '' }));
  }
  /** What a hub gets a minute later. It sends none of it. */
  const taken = async () => {
    clock.nowMs += 61_000;
    const request = { holding: [], room: 10, roomBytes: 10_000, places: { perDomain: 5, slow: [], maxSlow: 2 } };
    return (await work.take('hub1', request)).work.sort((one, other) => one.id - other.id);
  };
  const ids = async () => (await taken()).map(({ id }) => id);
  return { store, clock, anna, taken, ids };
}

test('held mail: an account is locked: its mail waits, whoever gets its address, until it is back and unlocked', async () => {
  const { store, clock, anna, ids } = await begin();
  await store.recipients.setLocked(anna.id, true);
  await store.recipients.rename(anna.id, { address: 'berg@example.test' });
  await store.recipients.access.setShared(anna.id, true);
  await store.recipients.remove(anna.id);
  clock.nowMs += 1;
  const { mailbox: newcomer } = await makeMailbox(store, ANNA);
  assert.deepEqual(await ids(), [3]);
  await store.recipients.bringBack(anna.id, 'berg@example.test');
  await store.recipients.setLocked(newcomer.id, true);
  await store.recipients.setLocked(anna.id, false);
  assert.deepEqual(await ids(), [1, 2, 3]);
});

test('held mail: an account without a lock is removed: its mail leaves, although the newcomer is locked', async () => {
  const { store, clock, anna, ids } = await begin();
  await store.recipients.remove(anna.id);
  clock.nowMs += 1;
  await store.recipients.setLocked((await makeMailbox(store, ANNA)).mailbox.id, true);
  assert.deepEqual(await ids(), [1, 2, 3]);
});

test('held mail: the account gives up its address and is purged: the hub must find it before it sends', async () => {
  const { store, clock, anna, taken, ids } = await begin();
  await store.recipients.setLocked(anna.id, true);
  for (let round = 0; round < 2; round++) assert.deepEqual(await ids(), [3]);
  await store.recipients.rename(anna.id, { address: 'berg@example.test' });
  await store.recipients.rename(anna.id, { removed: [ANNA] });
  await store.recipients.remove(anna.id);
  assert.deepEqual(await ids(), [3]);
  for (const days of [1, 31]) {
    clock.nowMs += days * DAY_MS;
    await store.deletedItems.timePassed(days * DAY_MS);
    await store.deletedItems.purgeExpired();
  }
  assert.deepEqual(store.recipients.removed(), []);
  assert.deepEqual(
    (await taken()).map(({ checks }) => checks?.accounts),
    [[anna.guid], [anna.guid], undefined],
  );
});
