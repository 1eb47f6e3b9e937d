/** A release reads only the formats that it was built with, so its level can never gain another. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HIGHEST_LEVEL, neededLevel } from './format-levels.ts';

const RELEASED_FEATURES = { 2: 4, 3: 10, 4: 1, 5: 3, 6: 1, 7: 29, 8: 35, 9: 31 };

test('format levels: a new feature: has the highest level, and no released one', () => {
  const levels = Object.values(neededLevel).filter((level) => level !== HIGHEST_LEVEL);
  const counts = [...Map.groupBy(levels, (level) => level)].map(([level, features]) => [level, features.length]);
  assert.deepEqual(Object.fromEntries(counts), RELEASED_FEATURES);
});
