import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backgroundLimits } from '../../base/async/background-runner.ts';
import { SeededRandom } from '../../base/random.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { DAY_MS, MINUTE_MS } from '../../base/units.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { decodeFact } from '../facts.ts';
import { CHANGE_SLICE_MESSAGES, IDENTITY_BATCH, PROMPTLY_ERASED_SLICES } from '../limits.ts';
import { StorageGroup } from '../storage-group.ts';
import { makeMailbox, makeWorld, newMessage } from '../testing/store-world.ts';

test('background jobs: all have a backlog at an activation: each finishes, and no turn holds many records', async (t) => {
  const world = makeWorld({ packBytes: 1 << 24 });
  const fill = async (address: string, distinct: number, atLeast: number) => {
    const { store } = world;
    const { mailbox, inbox } = await makeMailbox(store, address);
    const messages = Array.from({ length: distinct }, (_, number) => newMessage(`${address} ${number}`));
    await store.append(inbox.id, messages);
    while (store.uids(inbox.id).length < atLeast)
      await store.copy(inbox.id, UidSet.of([...store.uids(inbox.id)]), inbox.id);
    return { ...mailbox, inboxId: inbox.id };
  };
  const imported = await fill('imported@example.test', 3 * IDENTITY_BATCH.bodies, 0);
  const aged = await fill('aged@example.test', 1, 4 * CHANGE_SLICE_MESSAGES);
  const erased = await fill('erased@example.test', 1, PROMPTLY_ERASED_SLICES * CHANGE_SLICE_MESSAGES);
  await world.store.settings.set(aged.id, { mailAgeLimitMs: DAY_MS });
  await world.store.settings.setLimits(imported.id, { warningBytes: 1_024 });
  for (const _ of [1, 2]) await world.store.deletedItems.timePassed(DAY_MS);
  await world.store.deletedItems.erasure.erase(erased.guid, true);

  const { journal } = world;
  const [clock, before] = [new ManualClock({ wallMs: world.clock.nowMs }), journal.records.length];
  const store = new StorageGroup({ ...world, clock, random: new SeededRandom(2) });
  // Each record takes a whole slice, and a request looks at the log whenever it gets the thread.
  const append = journal.append.bind(journal);
  t.mock.method(journal, 'append', (kind: number, payload: Buffer) => {
    clock.skip(backgroundLimits.sliceMs);
    return append(kind, payload);
  });
  let [seen, most, expiryDueMs] = [before, 0, 0];
  const request = (): void => {
    [most, seen] = [Math.max(most, journal.records.length - seen), journal.records.length];
    clock.after(backgroundLimits.pauseMs, request);
  };
  request();
  store.emailIndex.builds.noteFilled(imported.id);
  store.background.add(
    store.messageIdentities,
    store.emailIndex.builds.job(),
    store.deletedItems.erasure,
    store.quotaWarnings.job(() => DAY_MS),
    {
      name: 'expiry',
      dueMs: () => expiryDueMs,
      run: async (pacer) => {
        await store.deletedItems.purgeExpired(pacer.step);
        expiryDueMs = Infinity;
      },
    },
  );
  await clock.advance(MINUTE_MS / 4);

  const types = journal.records.slice(before).map(({ kind, payload }) => decodeFact(kind, payload).type);
  assert.equal(types.filter((type) => type === 'MessagesIdentified').length, 3);
  assert.ok(types.includes('MailboxPurged'));
  assert.equal(store.uids(aged.inboxId).length, 0);
  const warned = 3 * IDENTITY_BATCH.bodies + 1;
  assert.equal(store.emailIndex.queries.emails.folder(imported.id, 0)?.counts.totalEmails, warned);
  assert.equal(most, 2, 'a warning and its marks');
});
