import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { assertLinear } from '../../testing/linear.ts';
import { cutText, rawText, rawTextBytes, rawTextLength } from './raw-text.ts';

test('raw text: ordinary text: itself, in UTF-8', () => {
  for (const text of ['', 'plain', 'käse', '東京 👍', '\ufffd']) {
    assert.equal(rawText(Buffer.from(text)), text);
    assert.deepEqual(rawTextBytes(text), Buffer.from(text));
  }
});

test('raw text: any bytes, between any text: the very bytes come back', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), fc.string({ unit: 'grapheme', maxLength: 10 }), (bytes, around) => {
      const text = around + rawText(Buffer.from(bytes)) + around;
      const expected = Buffer.concat([Buffer.from(around), bytes, Buffer.from(around)]);
      assert.deepEqual(rawTextBytes(text), expected);
      assert.equal(rawTextLength(text), expected.length);
    }),
    { numRuns: 1_000 },
  );
});

test('raw text: cut: never in the middle of a character', () => {
  assert.equal(cutText('a👍b', 2), 'a');
  assert.equal(cutText('a👍b', 3), 'a👍');
  assert.equal(cutText(rawText(Buffer.from([0x61, 0xe4, 0xe4])), 2).length, 2);
});

test('raw text: raw bytes and letters in turn: time in proportion to length', () => {
  assertLinear('a\\xe4', (size) => {
    const bytes = Buffer.from('a\xe4'.repeat(size / 2), 'latin1');
    return () => rawTextBytes(rawText(bytes));
  });
});
