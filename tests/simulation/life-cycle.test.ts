/** The account life cycle against its model, on fixed seeds (docs/testing.md). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findPlanted, plantedFaults, SEARCHED_SEEDS } from '../life-cycle/planted-faults.ts';
import { printFailure, runSeed, shrink } from '../life-cycle/sequence.ts';

const SEQUENCES = 15;

test('life cycle: generated sequences: who receives, reads and sends is as the model says', async () => {
  for (let seed = 1; seed <= SEQUENCES; seed++) {
    const failure = await runSeed(seed);
    if (failure !== undefined) assert.fail(printFailure(seed, await shrink(failure)));
  }
});

for (const fault of plantedFaults)
  test(`life cycle: planted: ${fault.name}: is found, by a sequence that passes without it`, async () => {
    assert.ok(await findPlanted(fault), `None of ${SEARCHED_SEEDS} seeds has found it`);
  });
