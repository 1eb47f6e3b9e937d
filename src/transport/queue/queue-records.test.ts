import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { decode, encode } from '../../base/binary.ts';
import { isProblem } from '../../base/problem.ts';
import { type MessageStatusRecord, messageStands } from './queue-records.ts';
import type { RecipientState } from './recipient-status.ts';

const ms = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const state: fc.Arbitrary<RecipientState> = fc.oneof(
  fc.record({ kind: fc.constant('waiting' as const) }),
  fc.record({ kind: fc.constant('delivered' as const), epoch: fc.nat() }),
  fc.record({
    kind: fc.constant('refused' as const),
    reply: fc.record({ code: fc.integer({ min: 400, max: 599 }), text: fc.string({ unit: 'grapheme' }) }),
  }),
);
const all: fc.Arbitrary<MessageStatusRecord> = fc.record({
  deliveryId: fc.uint8Array({ minLength: 16, maxLength: 16 }).map((id) => Buffer.from(id)),
  standing: fc.record({
    refusals: fc.nat(),
    nextAttemptMs: ms,
    expiresMs: ms,
    recipients: fc.array(fc.record({ address: fc.string({ unit: 'grapheme' }), acceptedMs: ms, state })),
  }),
  hosts: fc.array(fc.string()),
});

test('queue records: how a message stands: read back as it was written', async () => {
  await fc.assert(
    fc.property(all, (message) => {
      assert.equal(JSON.stringify(decode(messageStands, encode(messageStands, message))), JSON.stringify(message));
    }),
  );
});

test('queue records: any bytes: read or refused, never more', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), all, fc.nat(), (noise, message, cut) => {
      const whole = encode(messageStands, message);
      for (const bytes of [noise, whole.subarray(0, cut % whole.length)]) {
        try {
          decode(messageStands, bytes);
        } catch (error) {
          assert.ok(isProblem(error, 'Malformed'), String(error));
        }
      }
    }),
  );
});
