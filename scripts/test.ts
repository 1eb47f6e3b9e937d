/**
 * `npm test`: the cheap unit tests and scenarios, sampled, and one real cluster. docs/internals/testing.md describes
 * the arguments.
 */
import { parseArgs } from 'node:util';
import { QUICK_GROUPS, testGroups } from './test-runner/groups.ts';
import { quickPart, select } from './test-runner/plan.ts';
import { runTests } from './test-runner/run-tests.ts';

const options = { verbose: { type: 'boolean' }, record: { type: 'boolean' }, minutes: { type: 'string' } } as const;

/** Returns the reason if the command line is wrong. */
function parseCommandLine() {
  try {
    const { values, positionals: names } = parseArgs({ options, allowPositionals: true });
    const unknown = names.filter((name) => select(name).length === 0);
    const minutes = Number(values.minutes ?? Number.POSITIVE_INFINITY);
    if (unknown.length > 0) return `${unknown.join(', ')} is unknown`;
    if (!(minutes >= 0)) return '--minutes takes a number from 0 on';
    if (values.record && names.length === 0) return '--record needs a full run, such as `all`';
    return { ...values, minutes, names };
  } catch (error) {
    return (error as Error).message.split('. ')[0] ?? '';
  }
}

async function main(): Promise<boolean> {
  const given = parseCommandLine();
  if (typeof given === 'string') {
    const groups = ['all', 'rest', ...testGroups.map(({ name }) => name)].join(', ');
    console.error(`Cannot run the tests: ${given}. Name test files, or groups: ${groups}.`);
    console.error('The options are --verbose, --record and --minutes N.');
    return false;
  }
  if (given.names.length > 0) return await runTests(given.names.flatMap(select), given);
  const ok = await runTests(
    QUICK_GROUPS.flatMap(select).map((selection) => quickPart(selection)),
    given,
  );
  console.log('\nThese were the quick tests. To add the heavy files, faults, third-party programs and packages, run:');
  console.log('  npm test -- rest');
  return ok;
}

process.exitCode = (await main()) ? 0 : 1;
