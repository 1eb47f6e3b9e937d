/**
 * `npm run ok`: types, lint, format and unused code, with a sample of the unit tests and of the simulation's seeds.
 * `--no-tests` runs only the static checks.
 */
import { parseArgs } from 'node:util';
import { sampled, select } from './test-runner/plan.ts';
import { runTests } from './test-runner/run-tests.ts';

const { values } = parseArgs({ options: { tests: { type: 'boolean', default: true } }, allowNegative: true });
const names = ['checks', ...(values.tests ? ['fast', 'tests/simulation/seeds.test.ts'] : [])];
process.exitCode = (await runTests(names.flatMap(select).map(sampled))) ? 0 : 1;
