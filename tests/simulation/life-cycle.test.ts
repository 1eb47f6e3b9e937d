/** The account life cycle against its model, on fixed seeds (docs/internals/models.md). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findPlanted, plantedFaults, runUnplanted, SEARCHED_SEEDS } from '../life-cycle/planted-faults.ts';
import { printFailure, shrink } from '../life-cycle/sequence.ts';

/** The planted faults' seeds are known to reach the dangerous combinations. */
const SEEDS = plantedFaults.map(({ seed }) => seed);
/** Each has found a fault of the product. */
const FAILED_SEEDS = [1_510_022_043, 1_510_024_958];

test('life cycle: generated sequences: who receives, reads and sends is as the model says', async () => {
  for (const seed of [...SEEDS, ...FAILED_SEEDS]) {
    const failure = await runUnplanted(seed);
    if (failure !== undefined) assert.fail(printFailure(seed, await shrink(failure)));
  }
});

for (const fault of plantedFaults)
  test(`life cycle: planted: ${fault.name}: is found, by a sequence that passes without it`, async () => {
    assert.ok(await findPlanted(fault), `None of ${SEARCHED_SEEDS} seeds has found it`);
  });
