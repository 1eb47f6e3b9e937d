import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ControlBytes } from './control-bytes.ts';

/** Runs of any length, of bytes beside the bounds at which a borrow could go wrong. */
const run = fc.tuple(
  fc.constantFrom(0, 9, 10, 13, 14, 15, 0x7f, 0x80, 0x8a, 0x8d, 0x8e, 0xff),
  fc.oneof(fc.nat(3), fc.nat(200)),
);
const anyBytes = fc.array(run).map((runs) => Buffer.concat(runs.map(([byte, length]) => Buffer.alloc(length, byte))));

test('control bytes: any range of any bytes: has as many line feeds as a look at each byte finds', async () => {
  const property = fc.property(anyBytes, fc.nat(9), fc.nat(9), (some, from, cut) => {
    const bytes = Buffer.concat([some, Buffer.alloc(600, 10), some]);
    const range = bytes.subarray(from, bytes.length - cut);
    const counted = new ControlBytes(bytes).countLineFeeds(from, bytes.length - cut);
    assert.equal(counted, range.filter((byte) => byte === 10).length);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
  assert.equal(new ControlBytes(Buffer.alloc(200_000, 10)).countLineFeeds(1, 199_999), 199_998);
});

test('control bytes: lines of any length, with up to two bytes changed: strays are found as a regular expression finds them', async () => {
  const change = fc.tuple(fc.nat(), fc.constantFrom(0, 9, 10, 13, 0x8a, 0x8d));
  const lengths = fc.array(fc.oneof(fc.nat(2), fc.nat(90)), { maxLength: 30, size: 'max' });
  const property = fc.property(
    lengths,
    fc.array(change, { maxLength: 2 }),
    fc.nat(2),
    fc.nat(2),
    (all, changes, from, cut) => {
      const bytes = Buffer.from(`..${all.map((length) => `${'x'.repeat(length)}\r\n`).join('')}.`);
      for (const [at, byte] of changes) bytes[at % bytes.length] = byte;
      const text = bytes.toString('latin1', from, bytes.length - cut);
      assert.equal(new ControlBytes(bytes).hasStray(from, bytes.length - cut), /\0|\r(?!\n)|(?<!\r)\n/.test(text));
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 3_000 });
});

test('control bytes: any bytes, from any place: found where a look at each byte finds them', async () => {
  const property = fc.property(anyBytes, fc.nat(3), (whole, skipped) => {
    const bytes = whole.subarray(skipped);
    const controls = new ControlBytes(bytes);
    for (let from = bytes.length, first = bytes.length; from >= 0; from--) {
      if ((bytes[from] ?? 14) < 14) first = from;
      assert.equal(controls.next(from, bytes.length), first);
      assert.equal(controls.nextLineFeed(from), bytes.indexOf(10, from));
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});
