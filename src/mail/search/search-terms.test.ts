import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { searchTerms } from './search-terms.ts';

test('search terms: apostrophes and unmatched quotes: they are ordinary characters', () => {
  assert.deepEqual(searchTerms(`it's Bo's 'a b' "" "open end`), ["it's", "Bo's", 'a b', '"open', 'end']);
});

test('search terms: any quoted phrases: they are read back', async () => {
  const quoted = (text: string): string => `"${text.replace(/["'\\]/g, '\\$&')}"`;
  const phrases = fc.uniqueArray(fc.string().filter((text) => text.trim() !== ''));
  await fc.assert(fc.property(phrases, (all) => assert.deepEqual(searchTerms(all.map(quoted).join(' ')), all)));
});
