/**
 * `npm test`: the unit tests and scenarios, sampled, and one real cluster. docs/internals/testing.md describes the
 * arguments.
 */
import { parseArgs } from 'node:util';
import { QUICK_GROUPS, testGroups } from './test-runner/groups.ts';
import { sampled, select } from './test-runner/plan.ts';
import { runTests } from './test-runner/run-tests.ts';

const options = { verbose: { type: 'boolean' }, record: { type: 'boolean' } } as const;

async function main(): Promise<boolean> {
  const isKnown = (word: string) => /^--(verbose|record)$/.test(word) || select(word).length > 0;
  const unknown = process.argv.slice(2).filter((word) => !isKnown(word));
  if (unknown.length > 0) {
    const groups = ['all', 'rest', ...testGroups.map(({ name }) => name)].join(', ');
    console.error(`Cannot run the tests: ${unknown.join(', ')} is unknown. Name test files, or groups: ${groups}.`);
    console.error('The options are --verbose and --record.');
    return false;
  }
  const { values, positionals: names } = parseArgs({ options, allowPositionals: true });
  if (names.length > 0) return await runTests(names.flatMap(select), values);
  const ok = await runTests(QUICK_GROUPS.flatMap(select).map(sampled), values);
  console.log('\nThese were the quick tests. To add faults, crashes, third-party programs and packages, run:');
  console.log('  npm test -- all');
  return ok;
}

process.exitCode = (await main()) ? 0 : 1;
