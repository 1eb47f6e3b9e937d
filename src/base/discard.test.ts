import assert from 'node:assert/strict';
import { test } from 'node:test';
import { discard, hold } from './discard.ts';

const own = () => Buffer.allocUnsafeSlow(100_000).fill('a');

test('discard: bytes with memory of their own: are gone, in every view', () => {
  const bytes = own();
  const view = bytes.subarray(10, 20);
  discard(bytes);
  assert.deepEqual([bytes.length, view.length], [0, 0]);
  discard(bytes);
});

test("discard: a part of some memory, of Node's pool, or of what threads share: all of it stays", () => {
  const [whole, pooled, shared] = [own(), Buffer.allocUnsafe(20_000), Buffer.from(new SharedArrayBuffer(100_000))];
  for (const bytes of [whole.subarray(1), whole.subarray(0, -1), pooled, shared]) discard(bytes);
  assert.deepEqual([whole.length, pooled.length, shared.length], [100_000, 20_000, 100_000]);
});

test('discard: somebody holds a few bytes of it: it stays until the last one has let go', () => {
  const bytes = own();
  const [first, second] = [hold([bytes]), hold([bytes.subarray(5, 6)])];
  first();
  discard(bytes);
  assert.equal(bytes.length, 100_000);
  second();
  discard(bytes);
  assert.equal(bytes.length, 0);
});
