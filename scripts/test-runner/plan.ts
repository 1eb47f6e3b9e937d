/** Turns the names on the command line into jobs. A job is one process that runs one or more test files. */
import { globSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { Durations } from './durations.ts';
import { FURTHER_GROUPS, QUICK_GROUPS, type TestGroup, testGroups } from './groups.ts';

export interface Selection {
  readonly group: TestGroup;
  readonly files: readonly string[];
  /** See src/base/testing/sample.ts. */
  readonly isSampled: boolean;
}

export interface Job extends Selection {
  readonly expectedSeconds: number;
}

/** For files without a recorded duration. */
const DEFAULT_SECONDS = { unit: 0.3, other: 30 };

function imports(file: string, module: string): boolean {
  return readFileSync(file, 'utf8').includes(`/${module}';`);
}

function whole(group: TestGroup): Selection {
  return { group, files: globSync([...group.files]).sort(), isSampled: false };
}

export function sampled(selection: Selection): Selection {
  return { ...selection, isSampled: true };
}

/** The files of which a sampled run has left something out. */
function remainder(selection: Selection): Selection {
  return { ...selection, files: selection.files.filter((file) => imports(file, 'testing/sample.ts')) };
}

/** `name` is `all`, `rest`, a group or a test file. The result is empty for any other name. */
export function select(name: string): readonly Selection[] {
  if (name === 'all') return [...QUICK_GROUPS, ...FURTHER_GROUPS].flatMap(select);
  if (name === 'rest') return [...QUICK_GROUPS.flatMap(select).map(remainder), ...FURTHER_GROUPS.flatMap(select)];
  const group = testGroups.find((each) => each.name === name);
  if (group !== undefined) return [whole(group)];
  const file = relative('.', name);
  const owner = testGroups.map(whole).find(({ files }) => files.includes(file));
  return owner === undefined ? [] : [{ ...owner, files: [file] }];
}

/** Longest first, so that short jobs fill the end of the run. A file that is selected twice in a group runs once. */
export function planJobs(selections: readonly Selection[], durations: Durations): readonly Job[] {
  const jobs = [...Map.groupBy(selections, ({ group }) => group)].flatMap(([group, parts]) => {
    const files = [...new Set(parts.flatMap((part) => part.files))];
    const fallback = group.isCpuOnly && group.batchSeconds ? DEFAULT_SECONDS.unit : DEFAULT_SECONDS.other;
    const secondsOf = (batch: readonly string[]) => batch.reduce((sum, file) => sum + (durations[file] ?? fallback), 0);
    const isSampled = parts.every((part) => part.isSampled);
    return batchesOf(files, group.batchSeconds ?? 0, secondsOf).map((batch) => ({
      group,
      files: batch,
      isSampled,
      expectedSeconds: secondsOf(batch),
    }));
  });
  return jobs.toSorted((one, other) => other.expectedSeconds - one.expectedSeconds);
}

/** A shared cluster belongs to a process, so all files that use it form one batch. */
function batchesOf(files: readonly string[], limitSeconds: number, secondsOf: (batch: string[]) => number): string[][] {
  const sharing = files.filter((file) => imports(file, 'shared-demo.ts'));
  const batches: string[][] = [];
  for (const file of files.filter((each) => !sharing.includes(each))) {
    const last = batches.at(-1);
    if (last !== undefined && secondsOf([...last, file]) <= limitSeconds) last.push(file);
    else batches.push([file]);
  }
  return sharing.length > 0 ? [sharing, ...batches] : batches;
}
