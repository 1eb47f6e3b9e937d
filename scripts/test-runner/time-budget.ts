/**
 * A run with a time budget, as in CI. The core always runs. The other files follow while time remains: first those that
 * recent commits have changed or affected, and then all others, in an order that the commit's hash decides.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, join, matchesGlob } from 'node:path';
import type { Durations } from './durations.ts';
import { CORE_FILES } from './groups.ts';
import type { History } from './history.ts';
import { type Job, planJobs, type Selection, withFiles } from './plan.ts';

const TIERS = ['core', 'changed', 'affected', 'other'] as const;

function isCore(file: string): boolean {
  return CORE_FILES.some((pattern) => matchesGlob(file, pattern));
}

/** Whether the test imports a changed file directly, or loads it from the folder that has the test's own name. */
function isAffected(file: string, changedFiles: ReadonlySet<string>): boolean {
  const imports = readFileSync(file, 'utf8').matchAll(/ from '(\.[^']+)';$/gm);
  if (imports.some(([, path = '']) => changedFiles.has(join(dirname(file), path)))) return true;
  const ownFolder = file.replace(/\.test\.ts$/, '/');
  return changedFiles.values().some((changed) => changed.startsWith(ownFolder));
}

function tierOf(file: string, { changedFiles }: History): (typeof TIERS)[number] {
  if (isCore(file)) return 'core';
  if (changedFiles.has(file)) return 'changed';
  return isAffected(file, changedFiles) ? 'affected' : 'other';
}

export function planByPriority(selections: readonly Selection[], durations: Durations, history: History): Job[] {
  const tiers = new Map(selections.flatMap(({ files }) => files).map((file) => [file, tierOf(file, history)]));
  const keyOf = ({ files }: Job): string => hash('sha256', `${history.commit} ${files[0]}`);
  return TIERS.flatMap((tier) => {
    const parts = selections.map((selection) => withFiles(selection, (file) => tiers.get(file) === tier));
    const jobs = planJobs(parts, durations);
    return tier === 'core' ? jobs : jobs.toSorted((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1));
  });
}

/** A job that has started is never stopped, so only one that is expected to finish in time may start. */
export function fitsBudget(job: Job, secondsLeft: number): boolean {
  return job.expectedSeconds <= secondsLeft || job.files.some(isCore);
}
