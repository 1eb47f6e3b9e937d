/**
 * One fault after the other for the storage's story, and the verdict on all of them at once: nothing that was promised
 * is lost, and who was refused is told what was not done, to which file, why, and what to do next.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after } from 'node:test';
import { fileURLToPath } from 'node:url';
import { hasProgram } from '../../scripts/peers.ts';
import {
  buildFaultyDisk,
  type Fault,
  type FaultAction,
  type FaultOutcome,
  type FaultyDisk,
  faultyEnvironment,
} from './faulty-disk.ts';
import { inParallel } from './in-parallel.ts';
import { runProgram } from './program.ts';
import { SAMPLE_STEP, sampleOf } from './sample.ts';

const STORY = fileURLToPath(new URL('./storage-program.ts', import.meta.url));
const SUFFERER = fileURLToPath(new URL('./failing-disk-program.ts', import.meta.url));
/** For a whole portion of faults, at low priority. */
const WITHIN_MS = 30 * 60_000;
/** One process takes so many faults, one after the other. */
const FAULTS_AT_ONCE = 60;
const CODES = [
  'DiskFailed',
  'DiskFull',
  'TooManyFiles',
  'CheckpointFailed',
  'LogFailed',
  'BodyDamaged',
  'DatabaseDamaged',
  'DatabaseUnusable',
  'RecordNotApplied',
];
const FILE =
  /log\/|\.sqlite|packs\/|\.json|holdfast\.lock|rebuilt|snapshots|seeding|the folder |Cannot open the database: /;
/** "EIO: i/o error, open '/…'": the system's words and not ours. */
const RAW = /\bE[A-Z]{2,}: [a-z/ ]+,/;

export const noFaultyDisk = hasProgram('gcc') ? false : 'no gcc';

/** Every call of this kind that the story makes, one fault at each. */
export interface EachCall {
  /** A kind of calls (faulty-disk.c). */
  readonly kind: string;
  /** In turn: the first call gets the first one. */
  readonly actions: readonly FaultAction[];
  /** That call and all that follow. */
  readonly ever: boolean;
}

interface WatchedDisk {
  readonly disk: FaultyDisk;
  /** The calls of a run without faults, each as its kind and its file. */
  readonly trace: readonly string[];
}

/** The same for all tests of a file. */
let watched: Promise<WatchedDisk> | undefined;

after(async () => {
  const folder = (await watched)?.disk.folder;
  if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
});

async function watchDisk(): Promise<WatchedDisk> {
  const disk = buildFaultyDisk();
  return { disk, trace: await traceCalls(disk) };
}

/** Runs the story with every one of these faults and asserts that each ended well; what did not is told all at once. */
export async function sufferEach(title: string, calls: readonly EachCall[]): Promise<void> {
  watched ??= watchDisk();
  const { disk, trace } = await watched;
  const faults = calls.flatMap((each) => faultsOf(each, trace));
  const outcomes = (await inParallel(portions(faults), (portion) => suffer(disk, portion))).flat();
  const refused = outcomes.filter(({ code }) => code !== undefined).length;
  console.log(`${title}: ${faults.length} faults, ${refused} ended in a refusal`);
  assert.deepEqual(verdict(outcomes), []);
}

function faultsOf({ kind, actions, ever }: EachCall, trace: readonly string[]): Fault[] {
  // "any" stands for all calls that a read-only disk refuses.
  const isCounted = (call: string) => (kind === 'any' ? !/^(read|sync) /.test(call) : call.startsWith(`${kind} `));
  const calls = [...trace.entries()].filter(([, call]) => isCounted(call));
  assert.ok(calls.length > 0, `the story makes no call of the kind ${kind}`);
  // Most calls are SQLite's loops over pages, which grow with every table. A sample draws from the ends of each loop.
  const numbers = calls.flatMap(([at, call], index) =>
    SAMPLE_STEP > 1 && trace[at - 1] === call && trace[at + 1] === call ? [] : index + 1,
  );
  return sampleOf(numbers).map((number, index) => ({
    point: kind,
    number,
    action: actions[index % actions.length] ?? 'EIO',
    ever,
  }));
}

async function traceCalls(disk: FaultyDisk): Promise<string[]> {
  const root = mkdtempSync(join(disk.folder, 'watched-'));
  const trace = join(disk.folder, 'trace');
  await runProgram(process.execPath, [STORY, root], { env: faultyEnvironment(disk, root, { trace }) });
  return readFileSync(trace, 'utf8').trim().split('\n');
}

function portions(faults: readonly Fault[]): Fault[][] {
  const count = Math.ceil(faults.length / FAULTS_AT_ONCE);
  return Array.from({ length: count }, (_, index) => faults.filter((_fault, at) => at % count === index));
}

async function suffer(disk: FaultyDisk, faults: readonly Fault[]): Promise<FaultOutcome[]> {
  const root = mkdtempSync(join(disk.folder, 'run-'));
  const { code, stdout, stderr } = await runProgram(process.execPath, [SUFFERER, root], {
    env: faultyEnvironment(disk, root),
    input: JSON.stringify(faults),
    withinMs: WITHIN_MS,
  });
  const lines = stdout.toString().trim().split('\n');
  assert.equal(code, 0, `after ${lines.at(-1)}: ${stderr}`);
  assert.equal(lines.length, faults.length);
  rmSync(root, { recursive: true, force: true });
  return lines.map((line) => JSON.parse(line) as FaultOutcome);
}

/** One line for everything that is not as it ought to be: losses first. */
function verdict(outcomes: readonly FaultOutcome[]): string[] {
  const losses = outcomes.flatMap((outcome) =>
    outcome.loss === undefined ? [] : [`LOST ${labelOf(outcome)}\n${outcome.loss}`],
  );
  return [...losses, ...outcomes.flatMap(badWords)];
}

function badWords(outcome: FaultOutcome): string[] {
  const { code, message = '' } = outcome;
  if (code === undefined) return [];
  const isGood =
    CODES.includes(code) && /^Cannot .+: .+\. [A-Z].+/.test(message) && FILE.test(message) && !RAW.test(message);
  return isGood ? [] : [`UNCLEAR ${labelOf(outcome)}`];
}

function labelOf({ fault, code = '', message = '' }: FaultOutcome): string {
  return `${fault.action}${fault.ever ? ' from then on' : ''} at ${fault.point} ${fault.number}: ${code} ${message}`;
}
