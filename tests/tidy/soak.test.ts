/** Repeated runs of the soak cover everything that CI does not. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stepsFrom } from '../../scripts/soak-steps.ts';
import { SOAK_GROUPS } from '../../scripts/test-runner/groups.ts';

test('soak: a run at the same time each night: every step comes first on some night', () => {
  const SEEDS_PER_DAY = 864_000;
  const runs = Array.from({ length: 100 }, (_, day) => stepsFrom(1 + day * SEEDS_PER_DAY));
  const all = new Set(stepsFrom(1));
  assert.deepEqual(new Set(runs.map(([first]) => first)), all);
  for (const steps of runs) assert.deepEqual(new Set(steps), all);
  assert.deepEqual(stepsFrom(1), runs[0], 'a seed repeats its order');
});

test('soak: each group that `all` leaves out: is in a step', () => {
  assert.deepEqual(new Set(SOAK_GROUPS).difference(new Set(stepsFrom(1).flatMap(({ line }) => line))), new Set());
});
