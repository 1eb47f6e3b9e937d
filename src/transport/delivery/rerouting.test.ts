import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tracesWith } from '../../mail/quarantine/envelope.ts';
import type { Delivery } from '../../mail/transit/delivery.ts';
import { withSharedId } from '../../mail/transit/delivery-trace.ts';
import { rerouted } from './rerouting.ts';

const recipients = ['anna@a.test'];
const delivery: Delivery = {
  deliveryId: Buffer.alloc(16, 1),
  acceptedMs: 1,
  sender: '',
  recipients,
  trace: 'from client',
  bytes: Buffer.alloc(0),
  structure: Buffer.alloc(0),
};

test('rerouting: a mailbox moves twice: each queue has another id, and the store still the first', () => {
  const once = rerouted(delivery, recipients);
  const all = [delivery, once, rerouted(once, recipients)];
  const idsOf = (each: readonly Delivery[]) => new Set(each.map(({ deliveryId }) => deliveryId.toString('hex'))).size;
  assert.deepEqual([idsOf(all), idsOf(all.map(withSharedId))], [3, 1]);
});

test('rerouting: mail for the quarantine: its trace keeps the original envelope', () => {
  const held = { type: 'Spam', reason: '', deliveryId: '', sizeBytes: 1, isOutgoing: false } as const;
  const envelope = { ...held, recipients: [{ reference: 'bo@a.test' }] };
  const [{ trace } = delivery] = tracesWith({ received: 'from client', names: new Map() }, envelope);
  assert.equal(rerouted({ ...delivery, trace }, recipients).trace, trace);
});
