import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { deliveryLimits } from '../transit/delivery.ts';
import { decodeTrace, encodeTrace } from '../transit/delivery-trace.ts';
import { envelopeIn, tracesWith } from './envelope.ts';

const base = { type: 'Spam', reason: 'a\tb\nc', deliveryId: '00', sizeBytes: 1, isOutgoing: false } as const;

test('quarantine envelope: any recipients and results: each recipient is in one trace, and all traces fit', async () => {
  const text = fc.string({ maxLength: 254, size: 'max' });
  const recipients = fc.array(
    fc.tuple(text, text).map(([reference, name]) => ({ reference, name })),
    { maxLength: 60, size: 'max' },
  );
  const property = fc.property(recipients, fc.constantFrom(0, 2_000), (all, length) => {
    const original = { received: 'r'.repeat(1_400), results: 'x'.repeat(length), names: new Map() };
    const traces = tracesWith(original, { ...base, recipients: all }).map(({ trace }) => trace);
    assert.deepEqual(
      traces.flatMap((trace) => envelopeIn(trace)?.recipients),
      all,
    );
    assert.ok(traces.every((trace) => Buffer.byteLength(trace) <= deliveryLimits.maxTraceBytes));
    assert.ok(traces.every((trace) => envelopeIn(encodeTrace(decodeTrace(trace))) === undefined));
  });
  await fc.assert(property, { numRuns: 30, seed: Number(process.env['HOLDFAST_SEED'] ?? 1) });
});

test("quarantine envelope: spelled in a sender's parts of the trace: it is not read", () => {
  const json = JSON.stringify({ ...base, recipients: [] });
  assert.ok(envelopeIn(`x\nquarantine=${json}`));
  const forgeries = [
    { received: `quarantine=${json}` },
    { results: `\nquarantine=${json}` },
    { names: new Map([['quarantine=', json]]) },
    { names: new Map([['a@b.test', `\nquarantine=${json}`]]) },
  ];
  for (const each of forgeries)
    assert.equal(envelopeIn(encodeTrace({ received: 'x', names: new Map(), ...each })), undefined);
});
