/** The copies of meetings against their model, on fixed seeds (docs/internals/models.md). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findPlanted, plantedFaults } from '../life-cycle/meetings/planted-faults.ts';
import { printFailure, runSeed, shrink } from '../life-cycle/meetings/sequence.ts';
import {
  FIRST_SEED_WITH_ASSISTANTS,
  FIRST_SEED_WITH_EDITS,
  FIRST_SEED_WITH_IMPORTS,
} from '../life-cycle/meetings/steps.ts';
import { SEARCHED_SEEDS } from '../life-cycle/model-runs.ts';

/** Each has found a fault of the product. */
const FAILED_SEEDS = [
  7_000_462, 7_000_757, 7_100_422, 7_100_504, 7_100_574, 7_100_716, 7_300_188, 90_001_006, 1_510_011_267, 1_510_013_536,
];

test('meetings: generated sequences: every party agrees with the organiser, and no room has an overlap', async () => {
  const after = (seed: number, length: number) => Array.from({ length }, (_, at) => seed + at + 1);
  const seeds = [after(0, 16), after(FIRST_SEED_WITH_IMPORTS, 8), after(FIRST_SEED_WITH_ASSISTANTS, 6), FAILED_SEEDS];
  for (const seed of [...seeds.flat(), ...after(FIRST_SEED_WITH_EDITS, 8)]) {
    const failure = await runSeed(seed);
    if (failure !== undefined) assert.fail(printFailure(seed, await shrink(failure)));
  }
});

for (const fault of plantedFaults)
  test(`meetings: planted: ${fault.name}: is found, by a sequence that passes without it`, async () => {
    assert.ok(await findPlanted(fault), `None of ${SEARCHED_SEEDS} seeds has found it`);
  });
