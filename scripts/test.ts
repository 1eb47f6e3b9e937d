/**
 * `npm test`: the groups of tests, two at a time and one in the background, and one summary at the end. Missing
 * programs are unpacked meanwhile. `npm test -- system` runs the named groups only; some are so long that they run
 * only then. Nothing is left out in silence: skipped tests and missing programs are named, and where CI=true a missing
 * program fails the run.
 */

import { type Ended, runChild } from './child.ts';
import { columns } from './columns.ts';
import { type GroupResult, runGroup, type TestGroup, testGroups } from './test-groups.ts';

/** Some wait more than they work, and others use one core. */
const GROUPS_AT_ONCE = 2;

const NAME_CHARACTERS = 100;
const UNPACKING_LIMIT_MS = 15 * 60_000;

function summary(results: readonly GroupResult[]): string {
  const rows = [['group', 'tests', 'passed', 'failed', 'skipped', 'seconds']];
  for (const { name, tests, passed, failed, skipped, seconds } of results) {
    rows.push([name, ...[tests, passed, failed, skipped.length].map(String), seconds.toFixed(1)]);
  }
  const lines = results.flatMap(({ name, skipped }) => skipped.map((line) => `  ${name}: ${line}`));
  if (lines.length > 0) lines.unshift('Skipped:');
  // Who adds to `npm test` sees here what it costs.
  const slow = results.flatMap(({ name, slowest }) =>
    slowest.map((test) => [test.name.slice(0, NAME_CHARACTERS), name, test.seconds.toFixed(1)]),
  );
  return ['', columns(rows), ...lines, '', columns([['slowest tests', 'group', 'seconds'], ...slow])].join('\n');
}

/** In the order of the list, which begins with the longest. */
async function runAll(groups: readonly TestGroup[], unpacked: Promise<unknown>): Promise<readonly GroupResult[]> {
  const results: GroupResult[] = [];
  const work = async (waiting: TestGroup[]): Promise<void> => {
    for (let group = waiting.shift(); group !== undefined; group = waiting.shift()) {
      if (group.needsPrograms) await unpacked;
      const result = await runGroup(group);
      console.log(`\n${result.name}\n${result.output.trimEnd()}`);
      results.push(result);
    }
  };
  const inBackground = groups.filter((group) => group.isInBackground === true);
  const others = groups.filter((group) => group.isInBackground !== true);
  await Promise.all([work(inBackground), ...Array.from({ length: GROUPS_AT_ONCE }, () => work(others))]);
  return results;
}

async function unpackPeers(groups: readonly TestGroup[]): Promise<Pick<Ended, 'ok' | 'output'>> {
  if (!groups.some((group) => group.needsPrograms)) return { ok: true, output: '' };
  return await runChild(process.execPath, ['scripts/peers.ts'], { capture: true, limitMs: UNPACKING_LIMIT_MS });
}

async function main(names: readonly string[]): Promise<boolean> {
  const unknown = names.filter((name) => !testGroups.some((group) => group.name === name));
  if (unknown.length > 0) {
    const known = testGroups.map((group) => group.name).join(', ');
    console.error(`Cannot run the tests: there is no group ${unknown.join(', ')}. Choose from ${known}.`);
    return false;
  }
  const groups = testGroups.filter(({ name, isOnRequest }) =>
    names.length === 0 ? isOnRequest !== true : names.includes(name),
  );
  const unpacked = unpackPeers(groups);
  const results = await runAll(groups, unpacked);
  const peers = await unpacked;
  console.log(`${summary(results)}\n${peers.output}`.trimEnd());
  const failed = results.filter((result) => !result.ok).map((result) => result.name);
  if (failed.length > 0) console.log(`Failed: ${failed.join(', ')}.`);
  return failed.length === 0 && peers.ok;
}

process.exitCode = (await main(process.argv.slice(2))) ? 0 : 1;
