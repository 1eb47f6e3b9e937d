import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { elementsIn, extensionMembers } from './der.ts';

test('DER: short and long lengths: are read, and what is cut off is not', () => {
  const bytes = Buffer.concat([Buffer.from('020105048180', 'hex'), Buffer.alloc(128)]);
  const shown = (given: Buffer) => elementsIn(given).map(({ tag, content }) => `${tag} ${content.length}`);
  assert.deepEqual(shown(bytes), ['2 1', '4 128']);
  assert.deepEqual(shown(bytes.subarray(0, -1)), ['2 1']);
});

test('DER: any bytes: the elements are a prefix of them, and nothing throws', async () => {
  const byte = fc.oneof(fc.nat(4), fc.constantFrom(0x30, 0x80, 0x81, 0x82, 0x84, 0xa3));
  const property = fc.property(fc.array(byte, { maxLength: 40, size: 'max' }), (values) => {
    const bytes = Buffer.from(values);
    const read = Buffer.concat(elementsIn(bytes).map((each) => each.bytes));
    assert.deepEqual(read, bytes.subarray(0, read.length));
    extensionMembers(bytes, '551d13');
  });
  await fc.assert(property, { numRuns: 2_000, seed: 1 });
});
