import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { keywordFor } from './keywords.ts';

test('webmail labels: a name: gives a readable keyword that is neither taken nor reserved', () => {
  const keywords = ['Große Kunden', 'Büro', 'Junk', '$seen', '!!'].map((name) => keywordFor(name, ['buro']));
  assert.deepEqual(keywords, ['grosse_kunden', 'buro_2', 'junk_2', 'seen', 'label']);
});

test('webmail labels: any name: gives a keyword that the server accepts', async () => {
  const isValid = (name: string): boolean => /^[a-z\d][a-z\d_]{0,63}$/.test(keywordFor(name, [keywordFor(name, [])]));
  await fc.assert(fc.property(fc.string({ unit: 'binary', maxLength: 40 }), isValid));
});
