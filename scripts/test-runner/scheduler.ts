/**
 * Decides which job starts when. Each core carries one job, and cluster jobs go first. Clusters spend part of their
 * time waiting, so while they hold every core, one CPU-only job runs beside them at low priority.
 *
 * A job with a core of its own keeps the normal priority. Otherwise any busy program on the machine would starve it.
 */
import { PORT_RANGES } from '../../tests/support/port-ranges.ts';
import type { Job } from './plan.ts';

export interface Start {
  readonly job: Job;
  readonly isLowPriority: boolean;
  /** No two running cluster jobs have the same one. CPU-only jobs have none. */
  readonly portRange?: number;
}

function nextStart(waiting: readonly Job[], running: readonly Start[], cores: number): Start | undefined {
  if (running.some(({ job }) => job.group.isExclusive)) return undefined;
  const clusters = running.filter(({ job }) => !job.group.isCpuOnly);
  const cluster = waiting.find(({ group }) => !group.isCpuOnly && (!group.isExclusive || running.length === 0));
  if (cluster !== undefined && clusters.length < Math.min(cores, PORT_RANGES)) {
    let portRange = 0;
    while (clusters.some((each) => each.portRange === portRange)) portRange++;
    return { job: cluster, isLowPriority: false, portRange };
  }
  const isLowPriority = running.length >= cores;
  if (isLowPriority && running.length > clusters.length) return undefined;
  const job = waiting.find(({ group }) => group.isCpuOnly && !(isLowPriority && group.usesRealTime));
  return job && { job, isLowPriority };
}

/** Jobs of each kind start in the given order. */
export async function schedule(
  jobs: readonly Job[],
  cores: number,
  run: (start: Start) => Promise<void>,
): Promise<void> {
  const waiting = new Set(jobs);
  const running = new Map<Start, Promise<unknown>>();
  while (waiting.size + running.size > 0) {
    const start = nextStart([...waiting], [...running.keys()], cores);
    if (start === undefined) {
      await Promise.race(running.values());
      continue;
    }
    waiting.delete(start.job);
    const finished = run(start).then(() => running.delete(start));
    running.set(start, finished);
  }
}
