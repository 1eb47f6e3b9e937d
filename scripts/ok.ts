/**
 * `npm run ok`: types, lint, format and unused code, with a sample of the unit tests and of the simulation's seeds.
 * `--no-tests` runs only the static checks.
 */
import { parseArgs } from 'node:util';
import { quickPart, sampled, select } from './test-runner/plan.ts';
import { runTests } from './test-runner/run-tests.ts';

const { values } = parseArgs({ options: { tests: { type: 'boolean', default: true } }, allowNegative: true });
const tests = [
  ...select('fast').map((selection) => quickPart(selection)),
  ...select('tests/simulation/seeds.test.ts').map(sampled),
];
process.exitCode = (await runTests([...select('checks'), ...(values.tests ? tests : [])])) ? 0 : 1;
