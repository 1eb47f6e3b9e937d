/** Turns the names on the command line into jobs. A job is one process that runs one or more test files. */
import { globSync, readFileSync } from 'node:fs';
import { matchesGlob, relative } from 'node:path';
import { type Durations, readDurations } from './durations.ts';
import { QUICK_GROUPS, SOAK_GROUPS, type TestGroup, testGroups } from './groups.ts';

export interface Selection {
  readonly group: TestGroup;
  readonly files: readonly string[];
  /** See src/base/testing/sample.ts. */
  readonly isSampled: boolean;
}

export interface Job extends Selection {
  readonly expectedSeconds: number;
  readonly isExclusive: boolean;
}

/** For files without a recorded duration. */
const DEFAULT_SECONDS = { unit: 0.3, other: 60 };
/** From this recorded cost on, a file of the quick groups belongs to `rest`. */
const HEAVY_SECONDS = 3;
/** The recorded cost is that of a full run. A sample is taken to cost this share of it. */
const SAMPLE_SHARE = 0.1;
/** `npm test` checks the README, the project's own rules and the main guarantees at any cost. */
const ALWAYS_QUICK = ['tests/{readme,tidy}/*', 'tests/scenarios/guarantees.test.ts'];
/** A longer job would seldom fit into the time that a CI run has left. */
const SHARED_CLUSTER_SECONDS = 300;

function imports(file: string, module: string): boolean {
  return readFileSync(file, 'utf8').includes(`/${module}';`);
}

function whole(group: TestGroup): Selection {
  return { group, files: globSync([...group.files]).sort(), isSampled: false };
}

export function withFiles(selection: Selection, isWanted: (file: string) => boolean): Selection {
  return { ...selection, files: selection.files.filter(isWanted) };
}

export function sampled(selection: Selection): Selection {
  return { ...selection, isSampled: true };
}

const hasSample = (file: string): boolean => imports(file, 'testing/sample.ts');

function isHeavy(file: string, durations: Durations): boolean {
  const seconds = (durations[file] ?? 0) * (hasSample(file) ? SAMPLE_SHARE : 1);
  return seconds >= HEAVY_SECONDS && !ALWAYS_QUICK.some((pattern) => matchesGlob(file, pattern));
}

/** What `npm test` runs of one of the quick groups. */
export function quickPart(selection: Selection, durations = readDurations()): Selection {
  return sampled(withFiles(selection, (file) => !isHeavy(file, durations)));
}

/** The files that `npm test` has left out, or of which it has run only a sample. */
function restOf(selection: Selection, durations = readDurations()): Selection {
  if (!QUICK_GROUPS.includes(selection.group.name)) return selection;
  return withFiles(selection, (file) => isHeavy(file, durations) || hasSample(file));
}

/** `name` is `all`, `rest`, a group or a test file. The result is empty for any other name. */
export function select(name: string): readonly Selection[] {
  if (name === 'all') return testGroups.filter((group) => !SOAK_GROUPS.includes(group.name)).map(whole);
  if (name === 'rest') return select('all').map((selection) => restOf(selection));
  const group = testGroups.find((each) => each.name === name);
  if (group !== undefined) return [whole(group)];
  const file = relative('.', name);
  const owner = testGroups.map(whole).find(({ files }) => files.includes(file));
  return owner === undefined ? [] : [{ ...owner, files: [file] }];
}

/**
 * Exclusive jobs come first, while the machine is empty, and CPU-only jobs last, because they also run beside clusters.
 * Within each kind the longest is first, so that short jobs fill the end. A file that is selected twice runs once.
 */
export function planJobs(selections: readonly Selection[], durations: Durations): readonly Job[] {
  const jobs = [...Map.groupBy(selections, ({ group }) => group)].flatMap(([group, parts]) => {
    const files = [...new Set(parts.flatMap((part) => part.files))];
    const fallback = group.isCpuOnly && group.batchSeconds ? DEFAULT_SECONDS.unit : DEFAULT_SECONDS.other;
    const secondsOf = (batch: readonly string[]) => batch.reduce((sum, file) => sum + (durations[file] ?? fallback), 0);
    // A shared cluster belongs to a process, so the files that use it are batched in any group.
    const sharing = files.filter((file) => imports(file, 'shared-demo.ts'));
    const others = files.filter((file) => !sharing.includes(file));
    return [
      ...batchesOf(sharing, SHARED_CLUSTER_SECONDS, secondsOf),
      ...batchesOf(others, group.batchSeconds ?? 0, secondsOf),
    ].map((batch) => ({
      group,
      files: batch,
      isSampled: parts.every((part) => part.isSampled),
      expectedSeconds: secondsOf(batch),
      isExclusive: batch.some((file) => matchesGlob(file, group.exclusiveFiles ?? '')),
    }));
  });
  const rankOf = (job: Job): number => (job.isExclusive ? 0 : job.group.isCpuOnly ? 2 : 1);
  return jobs.toSorted((one, other) => rankOf(one) - rankOf(other) || other.expectedSeconds - one.expectedSeconds);
}

function batchesOf(files: readonly string[], limitSeconds: number, secondsOf: (batch: string[]) => number): string[][] {
  const batches: string[][] = [];
  for (const file of files) {
    const last = batches.at(-1);
    if (last !== undefined && secondsOf([...last, file]) <= limitSeconds) last.push(file);
    else batches.push([file]);
  }
  return batches;
}
