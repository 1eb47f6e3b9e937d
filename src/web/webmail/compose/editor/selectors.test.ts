import assert from 'node:assert/strict';
import { test } from 'node:test';
import { specificity, splitSelectors } from './selectors.ts';

test('selectors: a list: is split only at its own commas', () => {
  assert.deepEqual(splitSelectors('p.MsoNormal, a[title="a,b"], :is(b, i) u'), [
    'p.MsoNormal',
    'a[title="a,b"]',
    ':is(b, i) u',
  ]);
});

test('selectors: an id, classes and tags: outrank each other in this order', () => {
  const ranked = ['*', 'td', 'table > tr td', '.xl65', 'td[title="#a.b"]', 'a.b:link', '#total'];
  assert.deepEqual(
    ranked.toReversed().sort((a, b) => specificity(a) - specificity(b)),
    ranked,
  );
});
