import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DAY_MS } from '../../base/units.ts';
import { DivergentTail } from '../delivery/divergent-tail.ts';
import { decodeFact } from '../facts.ts';
import { Queries } from '../queries.ts';
import { makeMailbox, makeWorld, newDelivery, newMessage, SIGNATURE, type World } from '../testing/store-world.ts';

const NOW_MS = 1_700_000_000_000;
const ADA = 'ada@example.test';

async function newWorld(): Promise<World> {
  const world = makeWorld();
  await makeMailbox(world.store, ADA);
  return world;
}

async function worldThatCounts(): Promise<World> {
  const world = await newWorld();
  await world.store.deletedItems.timePassed(DAY_MS);
  return world;
}

function known({ database }: World): number {
  return Number(database.connection.prepare('SELECT count(*) AS n FROM delivery').get()?.['n']);
}

test('delivery memory: a hub whose clock is ahead, or behind: no id is forgotten for it, and none is kept for ever', async () => {
  for (const wrongDays of [15, 4_000, -15, -4_000]) {
    const world = await worldThatCounts();
    const { store } = world;
    for (let id = 1; id <= 5; id++) await store.deliver(newDelivery(id, [ADA]));
    for (let id = 6; id <= 10; id++)
      await store.deliver(newDelivery(id, [ADA], { acceptedMs: NOW_MS + wrongDays * DAY_MS }));
    for (let id = 1; id <= 5; id++) {
      const [again] = await store.deliver(newDelivery(id, [ADA]));
      assert.equal(again?.outcome, 'duplicate', `${wrongDays} days`);
    }
    for (let day = 0; day < 30; day++) await store.deletedItems.timePassed(DAY_MS);
    await store.deliver(newDelivery(11, [ADA], { acceptedMs: NOW_MS + 30 * DAY_MS }));
    await store.deliver(newDelivery(12, [ADA], { acceptedMs: NOW_MS + 30 * DAY_MS }));
    assert.equal(known(world), 2, `${wrongDays} days`);
  }
});

test('delivery memory: no time was counted yet: a hub whose clock is ahead has no id forgotten either', async () => {
  const world = await newWorld();
  await world.store.deliver(newDelivery(1, [ADA]));
  await world.store.deliver(newDelivery(2, [ADA], { acceptedMs: NOW_MS + 15 * DAY_MS }));
  const inbox = world.store.folderByName(1, 'INBOX')?.id ?? 0;
  assert.ok(await world.store.returnMessage(inbox, { ...newMessage('back'), returnId: Buffer.alloc(16, 9) }));
  const [again] = await world.store.deliver(newDelivery(1, [ADA]));
  assert.equal(again?.outcome, 'duplicate');
});

for (const [age, make] of [
  ['a day old', worldThatCounts],
  ['new', newWorld],
] as const) {
  test(`delivery memory: mail in quarantine of a storage group that is ${age}, and a hub whose clock was ahead since: it is not taken for too old`, async () => {
    const [lost, won] = [await make(), await make()];
    const common = lost.journal.records.length;
    await lost.store.deliver(newDelivery(1, [ADA]));
    await lost.store.append(lost.store.folderByName(1, 'INBOX')?.id ?? 0, [newMessage('draft')]);
    await won.store.deliver(newDelivery(2, [ADA], { acceptedMs: NOW_MS + 15 * DAY_MS }));
    const tail = new DivergentTail({ first: 0, maxMessages: 9, maxChanges: 9 });
    for (const { lsn, kind, payload } of lost.journal.records.slice(common))
      tail.add({ lsn, fact: decodeFact(kind, payload), signature: SIGNATURE, fileCreatedMs: NOW_MS });
    const states = (): string[] => tail.messages.map((message) => tail.stateOf(message, queriesOf(won)).state);
    assert.deepEqual(states(), ['missing', 'missing']);
    for (let day = 0; day < 10; day++) await won.store.deletedItems.timePassed(DAY_MS);
    assert.equal(states()[0], 'too-old', 'its id may have been forgotten by now');
  });
}

function queriesOf({ database }: World): Queries {
  return new Queries(database);
}
