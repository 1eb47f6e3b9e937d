/**
 * What the cluster of `npm start` costs while it is idle, and what each further storage group adds. CPU time is the
 * scheduler's own count, so other programs change it little. Memory is PSS: a page that several processes share, such
 * as Node's code, is divided among them. Other Node programs from the same binary therefore lower it.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { DemoCluster, pause } from './demo-cluster.ts';
import { checkSelection, type Figures, isSelected, type PartOptions } from './part.ts';
import { contextSwitches, type ProcessFacts, proportionalBytes, scheduledSeconds } from './processes.ts';
import { oneDecimal, printTable, whole } from './table.ts';
import { atMost, printTargets } from './targets.ts';

const FURTHER_GROUPS = 4;
const NODES = 2;
const SYNC_INTERVAL_MS = 5_000;
const MB = 1e6;
const DEMO = 'the demo';
const WITH_GROUPS = `with ${FURTHER_GROUPS} further storage groups`;

interface Cost extends ProcessFacts {
  /** In percent of one core. */
  readonly percent: number;
  readonly wakeUpsPerSecond: number;
  readonly megabytes: number;
}

export async function benchRest(options: PartOptions): Promise<Figures> {
  const { isQuick, only } = options;
  checkSelection([DEMO, WITH_GROUPS], only);
  // Idle threads end, and V8 releases the garbage of the start, only after a while.
  const [settleMs, intervalMs] = isQuick ? [60_000, 20_000] : [180_000, 60_000];
  const cluster = await DemoCluster.start(options, 10, 'all');
  const figures: Record<string, number> = {};
  const measure = async (title: string): Promise<readonly Cost[]> => {
    await cluster.settled();
    await pause(settleMs);
    const costs = await costsOf(cluster.processes(), intervalMs);
    const syncs = await syncsPerSecond(costs);
    const note = typeof syncs === 'number' ? `${whole(syncs)} syncs a second` : `syncs not counted (${syncs})`;
    printCosts(`rest: ${title}, ${note}`, costs);
    figures[`${title}: CPU, % of a core`] = sum(costs, 'percent');
    figures[`${title}: wake-ups/s`] = sum(costs, 'wakeUpsPerSecond');
    figures[`${title}: syncs/s`] = typeof syncs === 'number' ? syncs : Number.NaN;
    figures[`${title}: PSS MB`] = sum(costs, 'megabytes');
    return costs;
  };
  try {
    // The demo is always measured, because the cost of a storage group is the difference from it.
    const alone = await measure(DEMO);
    const targets = [
      atMost('CPU time of the demo', 5, sum(alone, 'percent'), '% of a core'),
      atMost('memory of the demo', 450, sum(alone, 'megabytes'), 'MB'),
    ];
    if (isSelected(WITH_GROUPS, only)) {
      for (let group = 1; group <= FURTHER_GROUPS; group++)
        await cluster.rowsOf('New-StorageGroup', { Identity: `Further ${group}` });
      const added = (sum(await measure(WITH_GROUPS), 'megabytes') - sum(alone, 'megabytes')) / FURTHER_GROUPS / NODES;
      targets.push(atMost('memory of a further storage group, for each node', 50, added, 'MB'));
    }
    printTargets(targets);
    return figures;
  } finally {
    await cluster.stop();
  }
}

async function costsOf(processes: readonly ProcessFacts[], intervalMs: number): Promise<readonly Cost[]> {
  const before = processes.map((facts) => ({
    facts,
    seconds: scheduledSeconds(facts.pid),
    switches: contextSwitches(facts.pid),
  }));
  const startMs = performance.now();
  await pause(intervalMs);
  const elapsedSeconds = (performance.now() - startMs) / 1_000;
  return before.map(({ facts, seconds, switches }) => ({
    ...facts,
    percent: (100 * (scheduledSeconds(facts.pid) - seconds)) / elapsedSeconds,
    wakeUpsPerSecond: (contextSwitches(facts.pid) - switches) / elapsedSeconds,
    megabytes: proportionalBytes(facts.pid) / MB,
  }));
}

/** Counted in a separate interval, because tracing adds CPU time. A string is the reason why it could not count. */
async function syncsPerSecond(processes: readonly ProcessFacts[]): Promise<number | string> {
  if (spawnSync('strace', ['-V']).error !== undefined) return 'no strace';
  const traced = processes.flatMap(({ pid }) => ['-p', String(pid)]);
  const words = ['-f', '-qq', '-e', 'trace=fsync,fdatasync', '-e', 'signal=none', ...traced];
  const strace = spawn('strace', words, { stdio: ['ignore', 'ignore', 'pipe'], timeout: SYNC_INTERVAL_MS });
  const [output] = await Promise.all([text(strace.stderr), once(strace, 'close')]);
  const syncs = output.match(/\bf(data)?sync\(/g)?.length ?? 0;
  if (syncs === 0 && output !== '') return output.split('\n', 1).join('');
  return (syncs * 1_000) / SYNC_INTERVAL_MS;
}

function printCosts(title: string, costs: readonly Cost[]): void {
  const groups = [...Map.groupBy(costs, ({ role }) => role), ['all', costs] as const];
  const rows = groups.map(([role, those]) => [
    role,
    those.length,
    oneDecimal(sum(those, 'percent')),
    whole(sum(those, 'wakeUpsPerSecond')),
    whole(sum(those, 'megabytes')),
  ]);
  printTable(title, ['process', 'count', '% of a core', 'wake-ups/s', 'PSS MB'], rows);
}

function sum(costs: readonly Cost[], what: Exclude<keyof Cost, keyof ProcessFacts>): number {
  return costs.reduce((total, cost) => total + cost[what], 0);
}
