/**
 * `npm run soak`: what CI has no time for, and what it must not take because the answer may differ: new seeds, and
 * every exhaustive run. It goes round its steps for as long as it is given. A step that would not end in time is left
 * out, and seeds take its place.
 *
 *   --minutes N   how long (240)        --from N   the first seed (by the clock; printed)
 */

import { parseArgs } from 'node:util';
import { MINUTE_MS } from '../src/base/units.ts';
import { runChild } from './child.ts';
import { columns } from './columns.ts';
import { WITH_PEERS } from './peers.ts';

interface Step {
  readonly name: string;
  /** What it usually takes on two cores. */
  readonly minutes: number;
  readonly line: readonly [command: string, ...words: string[]];
  readonly env?: NodeJS.ProcessEnv;
}

/** A step hangs when it takes so many times its usual time. */
const HANG_FACTOR = 6;
/** Of the simulation, before each other step. */
const SEEDS = 500;
const SEEDS_MINUTES = 10;

const node = process.execPath;
const tests = (...groups: string[]): Step['line'] => [node, 'scripts/test.ts', ...groups];
const sim = (...options: string[]): Step['line'] => [node, 'scripts/sim.ts', ...options];

const steps: readonly Step[] = [
  { name: 'seeds that once failed', minutes: 4, line: sim('--failed', '--seeds', '1') },
  { name: 'tests with other seeds', minutes: 20, line: tests('fast', 'scenarios', 'readme', 'system', 'peers') },
  { name: 'container', minutes: 6, line: tests('container') },
  { name: 'Thunderbird', minutes: 3, line: tests('thunderbird') },
  { name: 'machines', minutes: 40, line: tests('machines'), env: { HOLDFAST_BUSY_MINUTES: '10' } },
  { name: 'large', minutes: 18, line: tests('large') },
  { name: 'ten rounds of kills', minutes: 10, line: tests('rounds') },
  { name: 'topologies', minutes: 20, line: tests('topologies') },
  { name: 'long stories, every crash', minutes: 35, line: tests('long', 'crash-every') },
  {
    name: 'a million messages migrate',
    minutes: 15,
    line: [node, '--test', 'tests/topologies/migration.test.ts'],
    env: { HOLDFAST_MESSAGES: '1000000' },
  },
  { name: 'account life cycle', minutes: 8, line: [node, 'scripts/life-cycle.ts', '--sequences', '2000'] },
  { name: 'every decision', minutes: 15, line: sim('--seeds', '1000', '--coverage') },
  { name: 'planted bugs on etcd', minutes: 10, line: sim('--planted', '--register', 'etcd') },
  { name: 'every state of the rules', minutes: 15, line: sim('--exhaustive') },
  {
    name: '200 kills while mail leaves',
    minutes: 25,
    line: [WITH_PEERS, node, '--test', 'tests/long/outgoing.test.ts'],
    env: { HOLDFAST_ROUNDS: '200' },
  },
];

function seedsFrom(first: number, leftMinutes: number): Step {
  const minutes = String(Math.min(SEEDS_MINUTES, Math.ceil(leftMinutes)));
  const line = sim('--from', String(first), '--seeds', String(SEEDS), '--minutes', minutes);
  return { name: `new seeds from ${first}`, minutes: SEEDS_MINUTES, line };
}

/** Its row of the summary. */
async function run({ name, minutes, line: [command, ...words], env }: Step, seed: number): Promise<readonly string[]> {
  console.log(`\n=== ${name} (HOLDFAST_SEED=${seed})`);
  const limitMs = HANG_FACTOR * minutes * MINUTE_MS;
  const options = { capture: false, limitMs, env: { ...env, HOLDFAST_DISK: 'real', HOLDFAST_SEED: String(seed) } };
  const { ok, seconds } = await runChild(command, words, options);
  return [name, ok ? 'ok' : 'FAILED', (seconds / 60).toFixed(1)];
}

async function main(): Promise<boolean> {
  const { values } = parseArgs({ options: { minutes: { type: 'string' }, from: { type: 'string' } } });
  const minutes = Number(values.minutes ?? 240);
  // Seeds have 32 bits. A second of the clock is further on than a second of seeds.
  const from = Number(values.from ?? (Math.floor(Date.now() / 100) % 2 ** 31) + 1);
  if (!(minutes > 0) || !Number.isSafeInteger(from) || from < 1) {
    console.error('Cannot soak: --minutes takes a number above 0, and --from a whole number from 1 on.');
    return false;
  }
  console.log(`The same again: npm run soak -- --from ${from} --minutes ${minutes}`);
  const endMs = performance.now() + minutes * MINUTE_MS;
  const leftMinutes = (): number => (endMs - performance.now()) / MINUTE_MS;
  const rows: (readonly string[])[] = [];
  for (let turn = 0; leftMinutes() > 0; turn++) {
    const seed = from + turn * SEEDS;
    rows.push(await run(seedsFrom(seed, leftMinutes()), seed));
    const step = steps[turn % steps.length];
    if (step !== undefined && step.minutes <= leftMinutes()) rows.push(await run(step, seed));
  }
  const leftOut = steps.filter(({ name }) => !rows.some(([done]) => done === name));
  console.log(`\n${columns([['step', '', 'minutes'], ...rows, ...leftOut.map(({ name }) => [name, 'no time', ''])])}`);
  return rows.every(([, outcome]) => outcome === 'ok');
}

process.exitCode = (await main()) ? 0 : 1;
