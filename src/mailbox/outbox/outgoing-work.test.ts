import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { DELIVERY_TURN } from '../../store/limits.ts';
import { makeWorld, newDelivery } from '../../store/testing/store-world.ts';
import { OutgoingWork } from './outgoing-work.ts';

test('outgoing work: results for 1,000 recipients: they are logged in several turns', async (t) => {
  const [{ store }, clock, info] = [makeWorld(), new ManualClock(), t.mock.fn()];
  const work = new OutgoingWork({ store, clock, logger: { ...silentLogger, info }, host: 'node1' });
  const recipients = Array.from({ length: 1_000 }, (_, number) => `member${number}@outside.test`);
  await store.outbox.accept(newDelivery(1, recipients));
  const stored = work.results(
    1,
    recipients.map((address) => ({ address, outcome: 'delivered', reply: '250 Ok' })),
  );
  await settle();
  assert.equal(info.mock.callCount(), DELIVERY_TURN.mailboxes);
  await clock.advance(1);
  await stored;
  assert.equal(info.mock.callCount(), 1_000);
});
