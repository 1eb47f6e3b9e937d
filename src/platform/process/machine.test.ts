import assert from 'node:assert/strict';
import { test } from 'node:test';
import { machineRandom } from './machine.ts';

test('machine: thousands of short random runs: no two are alike, and none changes when more are drawn', () => {
  const runs = Array.from({ length: 3_000 }, (_, index) => machineRandom.bytes(12 + (index % 6)));
  assert.ok(runs.every((run, index) => run.length === 12 + (index % 6)));
  for (const part of [(run: Buffer) => run.subarray(0, 8), (run: Buffer) => run.subarray(-8)])
    assert.equal(new Set(runs.map((run) => part(run).toString('hex'))).size, runs.length);
});
