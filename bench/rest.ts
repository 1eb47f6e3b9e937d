/**
 * What the cluster of `npm start` costs while nobody uses it, and what each further storage group adds. Processor time
 * is the scheduler's own count, so other programs change it little. Memory is PSS: a page that several processes share,
 * such as Node's code, is divided among them. Other Node programs from the same binary therefore lower it.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { DemoCluster, pause } from './demo-cluster.ts';
import type { PartOptions } from './part.ts';
import { type ProcessFacts, proportionalBytes, scheduledSeconds } from './processes.ts';
import { oneDecimal, printTable, whole } from './table.ts';
import { atMost, printTargets } from './targets.ts';

const FURTHER_GROUPS = 4;
const NODES = 2;
const SYNC_SPELL_MS = 5_000;
const MB = 1e6;

interface Cost extends ProcessFacts {
  /** Of one core. */
  readonly percent: number;
  readonly megabytes: number;
}

export async function benchRest({ folder, isQuick }: PartOptions): Promise<void> {
  // Idle threads end, and V8 gives back what a start has left behind, only after a while.
  const [settleMs, spellMs] = isQuick ? [60_000, 20_000] : [180_000, 60_000];
  const cluster = await DemoCluster.start(folder, 10, 'all');
  const measure = async (title: string): Promise<readonly Cost[]> => {
    await cluster.settled();
    await pause(settleMs);
    const costs = await costsOf(cluster.processes(), spellMs);
    printCosts(`rest: ${title}, ${await syncsOf(costs)}`, costs);
    return costs;
  };
  try {
    const alone = await measure('the demo');
    for (let group = 1; group <= FURTHER_GROUPS; group++)
      await cluster.rowsOf('New-StorageGroup', { Identity: `Further ${group}` });
    const more = await measure(`with ${FURTHER_GROUPS} further storage groups`);
    const added = (sum(more, 'megabytes') - sum(alone, 'megabytes')) / FURTHER_GROUPS / NODES;
    printTargets([
      atMost('processor time of the demo', 5, sum(alone, 'percent'), '% of a core'),
      atMost('memory of the demo', 450, sum(alone, 'megabytes'), 'MB'),
      atMost('memory of a further storage group, for each node', 50, added, 'MB'),
    ]);
  } finally {
    await cluster.stop();
  }
}

async function costsOf(processes: readonly ProcessFacts[], spellMs: number): Promise<readonly Cost[]> {
  const before = processes.map((facts) => ({ facts, seconds: scheduledSeconds(facts.pid) }));
  const startMs = performance.now();
  await pause(spellMs);
  const spellSeconds = (performance.now() - startMs) / 1_000;
  return before.map(({ facts, seconds }) => ({
    ...facts,
    percent: (100 * (scheduledSeconds(facts.pid) - seconds)) / spellSeconds,
    megabytes: proportionalBytes(facts.pid) / MB,
  }));
}

/** In a spell of its own: a process that is traced works far more. */
async function syncsOf(processes: readonly ProcessFacts[]): Promise<string> {
  if (spawnSync('strace', ['-V']).error !== undefined) return 'syncs not counted (no strace)';
  const traced = processes.flatMap(({ pid }) => ['-p', String(pid)]);
  const words = ['-f', '-qq', '-e', 'trace=fsync,fdatasync', '-e', 'signal=none', ...traced];
  const strace = spawn('strace', words, { stdio: ['ignore', 'ignore', 'pipe'], timeout: SYNC_SPELL_MS });
  const [said] = await Promise.all([text(strace.stderr), once(strace, 'close')]);
  const syncs = said.match(/\bf(data)?sync\(/g)?.length;
  if (syncs === undefined) return `syncs not counted (${said.split('\n', 1).join('')})`;
  return `${whole((syncs * 1_000) / SYNC_SPELL_MS)} syncs a second`;
}

function printCosts(title: string, costs: readonly Cost[]): void {
  const groups = [...Map.groupBy(costs, ({ role }) => role), ['all', costs] as const];
  const rows = groups.map(([role, those]) => [
    role,
    those.length,
    oneDecimal(sum(those, 'percent')),
    whole(sum(those, 'megabytes')),
  ]);
  printTable(title, ['process', 'count', '% of a core', 'PSS MB'], rows);
}

function sum(costs: readonly Cost[], what: 'percent' | 'megabytes'): number {
  return costs.reduce((total, cost) => total + cost[what], 0);
}
