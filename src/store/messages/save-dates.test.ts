import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../base/random.ts';
import { FLAG_DELETED } from '../../mail/flags.ts';
import { MAX_UID } from '../../mail/limits.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { digestApplied } from '../digest.ts';
import { activated, asOldData, without } from '../testing/old-data.ts';
import { makeMailbox, makeWorld, newDelivery, newMessage, rebuild, type World } from '../testing/store-world.ts';

const ANNA = 'anna@example.test';
const rowsIn = ({ database }: World): unknown => database.prepare('SELECT count(*) FROM save_date').get()?.[0];

test('save dates: whatever comes and goes: each message keeps the time at which it came, on every copy, and no row is left over', async () => {
  const world = makeWorld();
  const { store, clock } = world;
  const { mailbox, inbox } = await makeMailbox(store, ANNA);
  const folderIds = [inbox.id, (await store.createFolder(mailbox.id, 'Other')).id];
  const random = new SeededRandom(8514);
  const expected = new Map<string, number>();
  for (let step = 1; step <= 300; step++) {
    clock.nowMs += 1_000 * random.below(2);
    const [one = 0, other = 0] = random.below(2) === 0 ? folderIds : folderIds.toReversed();
    const first = store.uids(one)[random.below(store.uids(one).length + 1)] ?? 1;
    const some = new UidSet().add(first, first + random.below(4));
    const changes = [
      () => store.deliver(newDelivery(step, [ANNA], { acceptedMs: clock.nowMs })),
      () => store.append(one, [newMessage('a'), newMessage('b')]),
      () => store.copy(one, some, other),
      () => store.move(one, some, other),
      () =>
        store
          .changeFlags(one, some, { operation: 'add', flags: FLAG_DELETED, keywords: [] })
          .then(() => store.expunge(one)),
      () => store.deletedItems.restore(mailbox.id, store.deletedItems.list(mailbox.id, 2), null),
    ];
    await changes[random.below(changes.length)]?.();
    for (const id of folderIds) {
      for (const row of store.messages(id, 1, MAX_UID, 1_000)) {
        if (!expected.has(`${id} ${row.uid}`)) expected.set(`${id} ${row.uid}`, clock.nowMs);
        assert.equal(store.stored.savedMs(id, row), expected.get(`${id} ${row.uid}`), `step ${step}`);
      }
    }
  }
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
  for (const uid of store.uids(inbox.id).slice()) await store.move(inbox.id, UidSet.of([uid]), folderIds[1] ?? 0);
  await store.deleteFolder(mailbox.id, 'Other');
  assert.equal(rowsIn(world), 0);
});

test('save dates: deliveries, and an import within a second: no row, and one', async () => {
  const world = makeWorld();
  const { inbox } = await makeMailbox(world.store, ANNA);
  await world.store.deliver(newDelivery(1, [ANNA]));
  for (const text of ['a', 'b', 'c']) await world.store.append(inbox.id, [newMessage(text)]);
  assert.equal(rowsIn(world), 1);
});

test('save dates: mail from before their table: a message goes by its internal date', async () => {
  const today = makeWorld();
  const { inbox } = await makeMailbox(today.store, ANNA);
  await today.store.append(inbox.id, [newMessage('a', { internalDateMs: 5 })]);
  const { store } = activated(asOldData(today, { schemaVersion: 13, rewrite: without('MessagesSaved') }));
  assert.deepEqual(
    store.messages(inbox.id, 1, 1, 1).map((row) => store.stored.savedMs(inbox.id, row)),
    [5],
  );
});
