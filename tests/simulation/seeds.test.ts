/** Whole clusters in simulation, with fixed seeds. New seeds are the job of `npm run soak`. */
import { test } from 'node:test';
import { runTool } from '../support/program.ts';

const seeds = process.env['HOLDFAST_SAMPLE'] === 'yes' ? ['--smoke'] : ['--seeds', '50', '--failed'];

test(`simulation: ${seeds.join(' ')}: every guarantee holds`, async () => {
  console.log(await runTool(process.execPath, 'scripts/sim.ts', ...seeds));
});
