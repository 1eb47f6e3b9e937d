import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../base/logger.ts';
import { MemoryJournal } from '../store/testing/memory-journal.ts';
import { makeMailbox, makeWorld, newDelivery } from '../store/testing/store-world.ts';
import { OutgoingWork } from './outgoing-work.ts';

test('held mail: an account is locked: what it has submitted waits, under any sender, until it is unlocked', async () => {
  const { store, clock } = makeWorld({ journal: new MemoryJournal({ formatLevel: 7 }) });
  const { mailbox } = await makeMailbox(store, 'anna@example.test');
  const work = new OutgoingWork({ store, clock, logger: silentLogger, host: 'node1' });
  const request = { holding: [], room: 10, roomBytes: 10_000, places: { perDomain: 5, slow: [], maxSlow: 2 } };
  const taken = async () => (await work.take('hub1', request)).work.map(({ id }) => id);
  for (const [index, login] of ['anna', 'bo'].entries()) {
    const trace = `from client ([192.0.2.1], logged in as ${login}@example.test) by hub1`;
    await store.outbox.accept(newDelivery(index + 1, ['cy@outside.test'], { trace, sender: '' }));
  }
  await store.people.setLocked(mailbox.id, true);
  assert.deepEqual(await taken(), [2]);
  await store.outbox.change(2, () => undefined);
  await store.people.setLocked(mailbox.id, false);
  clock.nowMs += 61_000;
  assert.deepEqual(await taken(), [1]);
});
