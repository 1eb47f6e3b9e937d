/** ActiveSync devices against their model, on fixed seeds (docs/internals/models.md). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findPlanted, plantedFaults } from '../life-cycle/devices/planted-faults.ts';
import { printFailure, runSeed, shrink } from '../life-cycle/devices/sequence.ts';
import { SEARCHED_SEEDS } from '../life-cycle/model-runs.ts';

/** Each has found a fault of the product. */
const FAILED_SEEDS = [9, 15, 33, 50, 231, 249, 697, 700, 708, 892, 1_315, 1_510_011_816, 1_510_013_194];

test('devices: generated sequences: each phone ends with what IMAP and DAV show, and needs no resync', async () => {
  for (const seed of [1, 2, 3, 4, 5, 6, 7, 8, ...FAILED_SEEDS]) {
    const failure = await runSeed(seed);
    if (failure !== undefined) assert.fail(printFailure(seed, await shrink(failure)));
  }
});

for (const fault of plantedFaults)
  test(`devices: planted: ${fault.name}: is found, by a sequence that passes without it`, async () => {
    assert.ok(await findPlanted(fault), `None of ${SEARCHED_SEEDS} seeds has found it`);
  });
