/** A whole test run: prepares what its jobs share, schedules them, and prints the report. */
import { availableParallelism } from 'node:os';
import { runChild } from '../child.ts';
import { readDurations, recordDurations } from './durations.ts';
import { readHistory } from './history.ts';
import { planJobs, type Selection } from './plan.ts';
import { Report } from './report.ts';
import { type JobResult, runJob } from './run-job.ts';
import { type Start, schedule } from './scheduler.ts';
import { fitsBudget, planByPriority } from './time-budget.ts';

export interface RunOptions {
  /** Print the output of passing jobs too. */
  readonly verbose?: boolean;
  /** Update tests/durations.json. */
  readonly record?: boolean;
  /** The time budget: see time-budget.ts. */
  readonly minutes?: number;
}

const PREPARATION = { capture: true, limitMs: 15 * 60_000 };

/** Resolves with whether everything passed. With CI=true, a missing third-party program fails the run. */
export async function runTests(selections: readonly Selection[], options: RunOptions = {}): Promise<boolean> {
  const { minutes = Number.POSITIVE_INFINITY } = options;
  const jobs = Number.isFinite(minutes)
    ? planByPriority(selections, readDurations(), readHistory())
    : planJobs(selections, readDurations());
  const report = new Report(jobs, options.verbose === true);
  const unpacked: Promise<JobResult> = jobs.some(({ group }) => group.needsPeers)
    ? runChild(process.execPath, ['scripts/peers.ts'], PREPARATION)
    : Promise.resolve({ ok: true, output: '' });
  // This builds the program if it is out of date. Otherwise several jobs would do so at once.
  await runChild('bin/holdfast', ['--version'], PREPARATION);
  // CI's timeout must not hide the failures so far. The listener of child.ts exits, so this one comes first.
  const onTerminated = (): void => console.log(`${report.summary()}\nThe run was terminated before its last file.`);
  process.prependOnceListener('SIGTERM', onTerminated);
  const run = async (start: Start): Promise<void> => {
    const { job } = start;
    report.onStart(job);
    if (job.group.needsPeers) await unpacked;
    report.onEnd(job, await runJob(start, (event) => report.onEvent(job, event)));
  };
  await schedule(jobs, availableParallelism(), run, (job) => fitsBudget(job, minutes * 60 - process.uptime()));
  process.off('SIGTERM', onTerminated);
  const peers = await unpacked;
  console.log(peers.output + report.summary());
  if (options.record) recordDurations(report.durations);
  return !report.hasFailures && peers.ok;
}
