/** Shows that the simulation can find what it looks for (docs/internals/planted-bugs.md). */
import { test } from 'node:test';
import { runTool } from '../support/program.ts';

test('simulation: each planted bug: is found, by a seed that passes without it', async () => {
  console.log(await runTool(process.execPath, 'scripts/sim.ts', '--planted'));
});
