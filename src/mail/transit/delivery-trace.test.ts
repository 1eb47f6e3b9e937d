import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deliveryLimits } from './delivery.ts';
import { decodeTrace, encodeTrace } from './delivery-trace.ts';

test('delivery trace: names of the envelope: come back; what older hubs write is a Received field alone', () => {
  const trace = { received: 'from a by b; today', names: new Map([['anna@c.test', '"anna+a shop"@c.test']]) };
  assert.deepEqual(decodeTrace(encodeTrace(trace)), trace);
  assert.deepEqual(decodeTrace('from a by b; today'), { ...trace, names: new Map() });
  assert.deepEqual(decodeTrace(''), { received: '', names: new Map() });
});

test('delivery trace: what was found out about the sender: comes back beside the names', () => {
  const trace = {
    received: 'from a',
    names: new Map([['a@c.test', 'b@c.test']]),
    results: 'c.test; spf=pass',
    spam: 'No',
  };
  assert.deepEqual(decodeTrace(encodeTrace(trace)), trace);
  assert.deepEqual(decodeTrace(encodeTrace({ ...trace, results: 'c.test;\r\nX: y' })).results, undefined);
});

test('delivery trace: more names than there is room for, and one that is no line: the others stay', () => {
  const many = Array.from({ length: 1_000 }, (_, index): [string, string] => [
    `u${index}@c.test`,
    `u${index}+x@c.test`,
  ]);
  const text = encodeTrace({ received: 'from a', names: new Map([['a\tb', 'c\nd'], ...many]) });
  assert.ok(Buffer.byteLength(text) <= deliveryLimits.maxTraceBytes);
  const { names } = decodeTrace(text);
  assert.ok(names.size > 50);
  assert.deepEqual([...names], many.slice(0, names.size));
});

const GUID = '0b9c5d1e7a424f6b9c3d2e8f1a6b4c70';

test('delivery trace: the submitter: is decoded with or without an origin and redirects', () => {
  for (const more of [{}, { origin: 'login' }, { redirects: 2 }, { origin: 'redirect', redirects: 1 }] as const) {
    const trace = { received: 'from a', names: new Map([['a@c.test', 'b@c.test']]), submitter: GUID, ...more };
    assert.deepEqual(decodeTrace(encodeTrace(trace)), trace);
  }
});

test('delivery trace: text that a sender controls: cannot name a submitter', () => {
  for (const forged of [`submitter=${GUID}`, `x\nsubmitter=${GUID}`, `x\nsubmitter=${GUID}\ny`]) {
    const names = new Map([
      [forged, ''],
      ['a@c.test', forged],
    ]);
    for (const more of [{ names }, { results: forged }, { spam: forged }]) {
      const text = encodeTrace({ received: `submitter=${GUID}`, names: new Map(), ...more });
      assert.equal(decodeTrace(text).submitter, undefined);
    }
  }
});
