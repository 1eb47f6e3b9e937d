import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { present } from '../../base/assert.ts';
import { PLAIN_ADDRESSES_KEPT } from '../limits.ts';
import { makeMailbox, makeWorld, newDelivery } from '../testing/store-world.ts';

const ANNA = 'anna@example.test';
const BERND = 'bernd@example.test';

/** Anna has had mail, so she is known to take everything. */
async function known() {
  const { store } = makeWorld();
  const [anna, bernd] = [await makeMailbox(store, ANNA), await makeMailbox(store, BERND)];
  const onChange = mock.fn();
  assert.ok(store.recipients.takesEverything(ANNA, onChange));
  await store.deliver(newDelivery(1, [ANNA]));
  assert.equal(onChange.mock.callCount(), 0, 'mail changes nothing of it');
  const counts = () => [anna, bernd].map(({ inbox }) => store.uids(inbox.id).length);
  return { store, id: anna.mailbox.id, onChange, counts };
}

type Known = Awaited<ReturnType<typeof known>>;

const CHANGES: readonly [string, (known: Known) => Promise<unknown>, outcome: string, counts: number[]][] = [
  ['a limit of its own', ({ store, id }) => store.settings.setLimits(id, { messages: 1 }), 'refused', [1, 0]],
  ['a limit for all', ({ store }) => store.settings.setLimits(0, { storageBytes: 10 }), 'refused', [1, 0]],
  ['a forwarding', ({ store, id }) => store.recipients.forward(id, { to: BERND }), 'delivered', [1, 1]],
  ['its removal', ({ store, id }) => store.recipients.remove(id), 'refused', [1, 0]],
];

for (const [name, change, outcome, counts] of CHANGES) {
  test(`plain mailboxes: ${name}: whoever was told hears of it once, and the next mail obeys it`, async () => {
    const world = await known();
    await change(world);
    assert.equal(world.onChange.mock.callCount(), 1);
    assert.equal(world.store.recipients.takesEverything(ANNA, assert.fail), false);
    const [result] = await world.store.deliver(newDelivery(2, [ANNA]));
    assert.deepEqual([present(result, 'One for each').outcome, world.counts()], [outcome, counts]);
  });
}

test('plain mailboxes: a stranger tries address after address: they are forgotten, and so is what hubs were told', async () => {
  const { store, onChange } = await known();
  for (let number = 0; number < PLAIN_ADDRESSES_KEPT; number++)
    assert.equal(store.recipients.takesEverything(`${number}@example.test`, assert.fail), false);
  assert.equal(onChange.mock.callCount(), 1);
});
