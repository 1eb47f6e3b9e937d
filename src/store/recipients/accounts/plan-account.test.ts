import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HOUR_MS } from '../../../base/units.ts';
import { UNLIMITED } from '../../../settings/setting.ts';
import { noSendingLimits } from '../../../settings/transport-settings.ts';
import { digestApplied } from '../../digest.ts';
import { countSent, makeMailbox, makeWorld, rebuild } from '../../testing/store-world.ts';

const LIMITS = { recipientsPerHour: 10, recipientsPerDay: 15 };

test('sending limits: an account reaches them: it waits for the hour, then for the day, and nobody else does', async () => {
  const world = makeWorld();
  const { store, clock, journal } = world;
  const anna = (await makeMailbox(store, 'anna@example.test')).mailbox.id;
  const bo = (await makeMailbox(store, 'bo@example.test')).mailbox.id;
  const send = (recipients: number, id = anna) => countSent(store, id, recipients, LIMITS);
  assert.deepEqual(await Promise.all([send(6), send(6), send(4), send(10, bo)]), [
    'allowed',
    'later',
    'allowed',
    'allowed',
  ]);
  const records = journal.records.length;
  assert.deepEqual([await send(1), await send(11)], ['later', 'too-many']);
  assert.equal(journal.records.length, records, 'further refusals cost no log');
  assert.deepEqual(store.recipients.limitedAddresses(), ['anna@example.test']);
  clock.nowMs += 2 * HOUR_MS;
  assert.deepEqual(store.recipients.limitedAddresses(), []);
  assert.deepEqual([await send(6), await send(5)], ['later', 'allowed']);
  await store.recipients.setLocked(anna, true);
  assert.deepEqual(store.recipients.limitedAddresses(), [], 'a lock answers the alert');
  clock.nowMs += 25 * HOUR_MS;
  assert.equal(await send(10), 'allowed');
  assert.equal(await countSent(store, anna, 999, { recipientsPerHour: 0, recipientsPerDay: 0 }), 'allowed');
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
});

test('sending limits: a mailbox has its own: they go before those of all, one by one, until they are taken back', async () => {
  const world = makeWorld();
  const { store, journal } = world;
  const news = (await makeMailbox(store, 'news@example.test')).mailbox.id;
  const send = (recipients: number, limits = LIMITS) => countSent(store, news, recipients, limits);
  await store.settings.set(news, { recipientsPerHour: 100 });
  assert.deepEqual([await send(16), await send(12)], ['too-many', 'allowed'], 'the day is still that of all');
  await store.settings.set(news, { recipientsPerDay: UNLIMITED });
  assert.deepEqual([await send(88), await send(1), await send(1, noSendingLimits)], ['allowed', 'later', 'later']);
  await store.settings.set(news, { recipientsPerHour: null });
  assert.deepEqual(store.settings.of(news), { recipientsPerDay: UNLIMITED });
  const records = journal.records.length;
  await store.settings.set(news, { recipientsPerHour: null });
  assert.equal(await send(1, noSendingLimits), 'allowed');
  assert.equal(journal.records.length, records, 'what changes nothing, and who has no limit, cost no log');
  await assert.rejects(store.settings.set(99, { recipientsPerHour: 1 }), { code: 'MailboxNotFound' });
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
});
