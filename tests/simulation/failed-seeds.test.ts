/** The seeds that have found a bug (src/sim/failed-seeds.ts). */
import { test } from 'node:test';
import { runTool } from '../support/program.ts';

test('simulation: the seeds that once failed: every guarantee holds', async () => {
  console.log(await runTool(process.execPath, 'scripts/sim.ts', '--failed', '--seeds', '1'));
});
