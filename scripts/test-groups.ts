/**
 * The groups of tests, from fast to slow, and how one of them is run. The fast group and the scenarios run in a single
 * process each, where the code is loaded and optimised once. The others start processes and real programs of their own,
 * so each of their files gets a process too.
 *
 * Limits end what hangs, and time nothing: they leave room for a machine of a third of the usual speed.
 */
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runChild } from './child.ts';

export interface TestGroup {
  readonly name: string;
  readonly files: readonly string[];
  readonly nodeOptions: readonly string[];
  /** For one test. */
  readonly testLimitMs: number;
  /** For the whole group; a group that passes and does not end fails too. */
  readonly limitMs: number;
  /** Whether its tests talk to the programs of test-programs.ts. */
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
const ONE_PROCESS = ['--test-isolation=none', '--min-semi-space-size=32', '--max-semi-space-size=64'];

export const testGroups: readonly TestGroup[] = [
  {
    name: 'fast',
    files: ['src/**/*.test.ts', 'tests/tidy/**/*.test.ts'],
    nodeOptions: ONE_PROCESS,
    testLimitMs: 2 * minuteMs,
    limitMs: 20 * minuteMs,
    needsPrograms: false,
  },
  {
    name: 'system',
    files: ['tests/system/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=1'],
    testLimitMs: 10 * minuteMs,
    limitMs: 20 * minuteMs,
    needsPrograms: true,
  },
  {
    name: 'peers',
    files: ['tests/peers/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=1'],
    testLimitMs: 5 * minuteMs,
    limitMs: 20 * minuteMs,
    needsPrograms: true,
  },
  {
    name: 'crash',
    files: ['tests/crash/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=2'],
    testLimitMs: 6 * minuteMs,
    limitMs: 20 * minuteMs,
    needsPrograms: true,
    isInBackground: true,
  },
  {
    name: 'scenarios',
    files: ['tests/scenarios/**/*.test.ts'],
    nodeOptions: ONE_PROCESS,
    testLimitMs: 5 * minuteMs,
    limitMs: 20 * minuteMs,
    needsPrograms: false,
  },
  {
    name: 'packages',
    files: ['tests/packages/**/*.test.ts'],
    nodeOptions: ['--test-concurrency=1'],
    testLimitMs: 10 * minuteMs,
    limitMs: 20 * minuteMs,
    needsPrograms: false,
    isOnRequest: true,
  },
  {
    name: 'long',
    files: [
      'tests/long/**/*.test.ts',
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
    needsPrograms: false,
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

/** Runs one group. */
export async function runGroup(group: TestGroup): Promise<GroupResult> {
  const files = globSync([...group.files]).sort();
  const empty = { name: group.name, tests: 0, passed: 0, failed: 0, skipped: [], slowest: [], seconds: 0, output: '' };
  if (files.length === 0) return { ...empty, ok: true };
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-tests-'));
  try {
    const tapFile = join(folder, 'tap');
    const reporters = ['--test-reporter=dot', '--test-reporter-destination=stdout', '--test-reporter=tap'];
    reporters.push(`--test-reporter-destination=${tapFile}`);
    const limits = [`--test-timeout=${group.testLimitMs}`, ...group.nodeOptions];
    const ended = await runChild(process.execPath, ['--test', ...limits, ...reporters, ...files], {
      capture: true,
      limitMs: group.limitMs,
      env: { ...group.environment, ...(group.isInBackground ? { TMPDIR: folderInMemory() } : {}) },
      isInBackground: group.isInBackground === true,
    });
    const counts = readTap(readFileSync(tapFile, 'utf8'));
    const { output, seconds } = ended;
    return { name: group.name, ...counts, ok: ended.ok && counts.tests > 0, seconds, output };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
