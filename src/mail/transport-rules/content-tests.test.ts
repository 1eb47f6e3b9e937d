import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { runToEnd } from '../../base/async/turns.ts';
import { sampled } from '../../base/testing/sample.ts';
import { parseHeader } from '../message/header/header.ts';
import { parseMessage } from '../message/mime.ts';
import { ContentTester, contentTestsOf } from './content-tests.ts';

function testerOf(header: string): ContentTester {
  const bytes = Buffer.from(`${header}\r\n`);
  return new ContentTester({ bytes, sizeBytes: bytes.length, root: parseMessage(bytes).root }, parseHeader(bytes));
}

test('content tests: any words and patterns: the shortcut never discards a match', async () => {
  const made = (maxLength: number, ...units: string[]) =>
    fc.string({ unit: fc.constantFrom(...units), minLength: 1, maxLength });
  const letters = ['a', 'A', 'b', ' ', '-', 'Σ', 'ａ', '\u0301', '\u200b'];
  const patterns = made(3, 'a', 'B', 'a?', 'b*', '[^a]', '[ab]', '(a|b)', 'a|b', '.', 'Σ');
  const seen = new Set<string>();
  const property = fc.property(made(8, ...letters), made(2, ...letters), patterns, (subject, word, pattern) => {
    const tester = testerOf(`Subject: ${subject}\r\n`);
    for (const each of contentTestsOf({ SubjectContainsWords: [word], SubjectMatchesPatterns: [pattern] })) {
      if (!tester.certainlyFails(each)) continue;
      seen.add(each.source);
      assert.equal(runToEnd(tester.passes(each)), false);
    }
  });
  await fc.assert(property, { numRuns: sampled(2_000) });
  assert.equal(seen.size, 2);
});

test('content tests: an expensive pattern on a huge header: the budget ends it without a result', () => {
  const tester = testerOf(`Subject: ${'a'.repeat(60_000)}\r\n`);
  const tests = contentTestsOf({ SubjectMatchesPatterns: ['(a?){200}b'] });
  assert.deepEqual(
    tests.map((each) => runToEnd(tester.passes(each))),
    [undefined],
  );
});
