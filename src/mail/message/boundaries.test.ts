import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { assertLinear } from '../testing/linear.ts';
import { OpenBoundaries } from './boundaries.ts';

const short = fc.string({ unit: fc.constantFrom('a', 'b', '-'), minLength: 1, maxLength: 4 });

test('boundaries: whatever is opened and closed: the longest that a line begins with, the last opened of equal ones', async () => {
  await fc.assert(
    fc.property(fc.array(fc.option(short), { maxLength: 12 }), short, (steps, line) => {
      const boundaries = new OpenBoundaries<number>();
      const open: { text: string; owner: number }[] = [];
      for (const [owner, text] of steps.entries()) {
        if (text !== null) {
          boundaries.open(Buffer.from(text), owner);
          open.push({ text, owner });
        } else boundaries.close(Buffer.from(open.pop()?.text ?? 'none'));
      }
      const fitting = open
        .filter(({ text }) => line.startsWith(text))
        .sort((one, other) => one.text.length - other.text.length);
      const expected = fitting.at(-1);
      const found = boundaries.find(Buffer.from(`--${line}`), 2);
      assert.deepEqual(found, expected && { owner: expected.owner, end: 2 + expected.text.length });
      assert.equal(boundaries.isEmpty, open.length === 0);
    }),
    { numRuns: 2_000 },
  );
});

test('boundaries: a hundred that begin alike: a line costs no more than its length', () => {
  const boundaries = new OpenBoundaries<number>();
  for (let length = 901; length <= 1_000; length++) boundaries.open(Buffer.from(`${'a'.repeat(length)}!`), length);
  assertLinear('aaa…', (size) => {
    const bytes = Buffer.from('a'.repeat(size));
    return () => {
      for (let at = 0; at < size; at += 1_000) assert.equal(boundaries.find(bytes, at), undefined);
    };
  });
});
