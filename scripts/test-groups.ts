/**
 * The groups of tests, and how one of them is run. The fast group and the scenarios run in a single
 * process each, where the code is loaded and optimised once. The others start processes and real programs of their own,
 * so each of their files gets a process too.
 *
 * Limits end what hangs, and time nothing: they leave room for a machine of a third of the usual speed.
 */
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runChild } from './child.ts';
import { WITH_PEERS } from './peers.ts';

export interface TestGroup {
  readonly name: string;
  readonly files: readonly string[];
  /** Of `node --test`. Absent: all files run in one process (one-process.ts). */
  readonly nodeOptions?: readonly string[];
  /** For one test. */
  readonly testLimitMs: number;
  /** For the whole group; a group that passes and does not end fails too. */
  readonly limitMs: number;
  /** Whether its tests talk to the programs of peers.ts. */
  readonly needsPrograms: boolean;
  readonly environment?: NodeJS.ProcessEnv;
  /** Takes too long for every run: only where it is named. */
  readonly isOnRequest?: boolean;
  /**
   * Nobody is timed in it, and its story is of calls that fail, not of the disk behind them. So its files are in
   * memory, and it takes what other groups leave of the processors: beside one that mostly waits it costs little.
   */
  readonly isInBackground?: boolean;
}

const minuteMs = 60_000;
/** Nearly everything in such tests is short-lived, and a small nursery is collected all the time. */
const ONE_PROCESS = ['--min-semi-space-size=32', '--max-semi-space-size=64', 'scripts/one-process.ts'];

export const testGroups: readonly TestGroup[] = [
  {
    name: 'system',
    files: ['tests/system/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=1'],
    testLimitMs: 10 * minuteMs,
    limitMs: 40 * minuteMs,
    needsPrograms: true,
  },
  {
    name: 'fast',
    files: ['src/**/*.test.ts', 'tests/tidy/**/*.test.ts'],
    testLimitMs: 5 * minuteMs,
    limitMs: 40 * minuteMs,
    needsPrograms: false,
  },
  {
    name: 'peers',
    files: ['tests/peers/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=1'],
    testLimitMs: 10 * minuteMs,
    limitMs: 40 * minuteMs,
    needsPrograms: true,
  },
  {
    name: 'crash',
    files: ['tests/crash/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=2'],
    testLimitMs: 6 * minuteMs,
    limitMs: 40 * minuteMs,
    needsPrograms: true,
    isInBackground: true,
  },
  {
    name: 'scenarios',
    files: ['tests/scenarios/**/*.test.ts'],
    testLimitMs: 5 * minuteMs,
    limitMs: 40 * minuteMs,
    needsPrograms: false,
  },
  {
    name: 'packages',
    files: ['tests/packages/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=1'],
    testLimitMs: 10 * minuteMs,
    limitMs: 40 * minuteMs,
    needsPrograms: true,
    isOnRequest: true,
  },
  {
    name: 'long',
    files: ['tests/long/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=1'],
    testLimitMs: 10 * minuteMs,
    limitMs: 45 * minuteMs,
    needsPrograms: true,
    isOnRequest: true,
  },
  {
    name: 'rounds',
    files: [
      'tests/long/outgoing.test.ts',
      'tests/peers/mail-clients.test.ts',
      'tests/system/failover.test.ts',
      'tests/system/two-disks.test.ts',
    ],
    nodeOptions: ['--test-concurrency=1'],
    testLimitMs: 10 * minuteMs,
    limitMs: 45 * minuteMs,
    needsPrograms: true,
    environment: { HOLDFAST_ROUNDS: '10' },
    isOnRequest: true,
  },
  {
    name: 'large',
    files: ['tests/large/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=1'],
    testLimitMs: 15 * minuteMs,
    limitMs: 45 * minuteMs,
    needsPrograms: true,
    isOnRequest: true,
  },
  {
    name: 'topologies',
    files: ['tests/topologies/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=1'],
    testLimitMs: 15 * minuteMs,
    limitMs: 45 * minuteMs,
    needsPrograms: false,
    isOnRequest: true,
  },
  {
    name: 'machines',
    files: ['tests/machines/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=1'],
    testLimitMs: 30 * minuteMs,
    limitMs: 90 * minuteMs,
    needsPrograms: true,
    isOnRequest: true,
  },
  {
    name: 'machines-sample',
    files: [
      'tests/machines/dumpster.test.ts',
      'tests/machines/hangs.test.ts',
      'tests/machines/moving-address.test.ts',
      'tests/topologies/losses.test.ts',
    ],
    nodeOptions: [
      '--test-concurrency=1',
      '--test-name-pattern=plug of the node|under load each process|cables are pulled|^two disks|^shared storage, async',
    ],
    testLimitMs: 10 * minuteMs,
    limitMs: 40 * minuteMs,
    needsPrograms: true,
    environment: {
      HOLDFAST_FAULTS: 'serves: all cables,serves: the power,serves: the disk of its copy,serves: its hub',
      HOLDFAST_ROUNDS: '1',
      HOLDFAST_TIMED: 'no',
    },
    isOnRequest: true,
  },
  {
    name: 'crash-every',
    files: ['tests/crash/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=2'],
    testLimitMs: 30 * minuteMs,
    limitMs: 50 * minuteMs,
    needsPrograms: true,
    environment: { HOLDFAST_CRASH: 'every' },
    isOnRequest: true,
    isInBackground: true,
  },
];

export interface SlowTest {
  readonly name: string;
  readonly seconds: number;
}

const SLOWEST = 3;

export interface GroupResult {
  readonly name: string;
  readonly ok: boolean;
  readonly tests: number;
  readonly passed: number;
  readonly failed: number;
  /** One line for each: the test's name and why it was skipped. */
  readonly skipped: readonly string[];
  /** The tests that take longest, the first one most. */
  readonly slowest: readonly SlowTest[];
  readonly seconds: number;
  /** What it said, failures among it. */
  readonly output: string;
}

/** Counts, skipped and slow tests from what node:test wrote as TAP. */
export function readTap(tap: string): Omit<GroupResult, 'name' | 'ok' | 'seconds' | 'output'> {
  const count = (word: string): number => Number(new RegExp(`^# ${word} (\\d+)$`, 'm').exec(tap)?.[1] ?? 0);
  const skipped: string[] = [];
  for (const [, name = '', reason = ''] of tap.matchAll(/^ *ok \d+ - (.*?) # SKIP ?(.*)$/gm)) {
    skipped.push(reason === '' ? name : `${name} (${reason})`);
  }
  const slowest = [...tap.matchAll(/^(?:not )?ok \d+ - (.*)\n +---\n +duration_ms: ([\d.]+)/gm)]
    .map(([, name = '', ms]) => ({ name, seconds: Number(ms) / 1_000 }))
    .toSorted((one, other) => other.seconds - one.seconds)
    .slice(0, SLOWEST);
  return { slowest, tests: count('tests'), passed: count('pass'), failed: count('fail') + count('cancelled'), skipped };
}

const SHARED_MEMORY = '/dev/shm';
const LEAST_ROOM_BYTES = 1024 ** 3;

/** A container often has 64 MB of it, which is too little. */
export function folderInMemory(): string {
  if (!existsSync(SHARED_MEMORY)) return tmpdir();
  const { bavail, bsize } = statfsSync(SHARED_MEMORY);
  return bavail * bsize >= LEAST_ROOM_BYTES ? SHARED_MEMORY : tmpdir();
}

function nodeArguments({ nodeOptions, testLimitMs }: TestGroup, tapFile: string): readonly string[] {
  if (nodeOptions === undefined) return [...ONE_PROCESS, tapFile, String(testLimitMs)];
  const dots = ['--test-reporter=dot', '--test-reporter-destination=stdout'];
  const tap = ['--test-reporter=tap', `--test-reporter-destination=${tapFile}`];
  return ['--test', `--test-timeout=${testLimitMs}`, ...nodeOptions, ...dots, ...tap];
}

/** Runs one group. */
export async function runGroup(group: TestGroup): Promise<GroupResult> {
  const files = globSync([...group.files]).sort();
  const empty = { name: group.name, tests: 0, passed: 0, failed: 0, skipped: [], slowest: [], seconds: 0, output: '' };
  if (files.length === 0) return { ...empty, ok: true };
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-tests-'));
  try {
    const tapFile = join(folder, 'tap');
    const node = [...nodeArguments(group, tapFile), ...files];
    const [command, words] = group.needsPrograms ? [WITH_PEERS, [process.execPath, ...node]] : [process.execPath, node];
    // Chromium and the shells keep caches and histories in the home folder.
    const home = group.needsPrograms ? { XDG_CACHE_HOME: folder, XDG_CONFIG_HOME: folder, XDG_DATA_HOME: folder } : {};
    const ended = await runChild(command, words, {
      capture: true,
      limitMs: group.limitMs,
      env: { ...home, ...group.environment, ...(group.isInBackground ? { TMPDIR: folderInMemory() } : {}) },
      isInBackground: group.isInBackground === true,
    });
    const counts = readTap(readFileSync(tapFile, 'utf8'));
    const { output, seconds } = ended;
    return { name: group.name, ...counts, ok: ended.ok && counts.tests > 0, seconds, output };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
