/** The steps of `npm run soak`, and their order. */
import { SeededRandom } from '../src/base/random.ts';
import { WITH_PEERS } from './peers.ts';

export interface Step {
  readonly name: string;
  /** The step's usual duration on two cores. */
  readonly minutes: number;
  readonly line: readonly [command: string, ...words: string[]];
  readonly env?: NodeJS.ProcessEnv;
}

/** The number of simulation seeds that run before each other step. */
export const SEEDS = 500;
const SEEDS_MINUTES = 10;

const node = process.execPath;
const tests = (...groups: string[]): Step['line'] => [node, 'scripts/test.ts', ...groups];
const sim = (...options: string[]): Step['line'] => [node, 'scripts/sim.ts', ...options];

const steps: readonly Step[] = [
  { name: 'tests with other seeds', minutes: 20, line: tests('fast', 'scenarios', 'readme', 'system', 'peers') },
  { name: 'machines', minutes: 40, line: tests('machines'), env: { HOLDFAST_BUSY_MINUTES: '10' } },
  { name: 'a real kernel', minutes: 60, line: tests('kernel') },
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
  { name: 'meetings', minutes: 10, line: [node, 'scripts/life-cycle.ts', '--meetings', '--sequences', '500'] },
  { name: 'devices', minutes: 10, line: [node, 'scripts/life-cycle.ts', '--devices', '--sequences', '500'] },
  {
    name: 'JMAP against IMAP',
    minutes: 12,
    line: [node, '--test', 'tests/scenarios/jmap-model.test.ts'],
    env: { HOLDFAST_SEQUENCES: '200' },
  },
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

export function seedsFrom(first: number, leftMinutes: number): Step {
  const minutes = String(Math.min(SEEDS_MINUTES, Math.ceil(leftMinutes)));
  const line = sim('--from', String(first), '--seeds', String(SEEDS), '--minutes', minutes);
  return { name: `new seeds from ${first}`, minutes: SEEDS_MINUTES, line };
}

/** One run has no time for all steps, so the seed picks the first one, and repeated runs cover them all. */
export function stepsFrom(seed: number): readonly Step[] {
  const first = new SeededRandom(seed).below(steps.length);
  return [...steps.slice(first), ...steps.slice(0, first)];
}
