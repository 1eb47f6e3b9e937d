/** Measures whether this machine is too slow for a takeover time, and suggests a longer one. */

import { closeSync, fdatasyncSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { SECOND_MS } from '../../base/units.ts';
import { timeoutScale, usualTimes } from '../../cluster/timing.ts';
import { nearestExisting } from './preflight-checks.ts';

const ROUNDS = 5;
const PAUSE_MS = 50;
const DOCUMENTS_PER_ROUND = 2_000;

/** The slowest machine on which the default takeover time still has room. A 2 GHz Xeon computes five times as fast. */
const bearable: MachineSpeed = { computeMs: 50, syncMs: 100, stallMs: 300 };
const SUGGESTED_SECONDS = [5, 10, 20, 30, 60];

export interface MachineSpeed {
  /** The median time for a fixed amount of work. */
  readonly computeMs: number;
  /** The median time for a small write and its sync. */
  readonly syncMs: number;
  /** The longest delay of a timer. */
  readonly stallMs: number;
}

/** `dataFolder`, or its nearest parent that exists, must be writable. Without `takeoverMs` the default applies. */
export async function warnIfSlow(dataFolder: string, takeoverMs: number | undefined, print: (line: string) => void) {
  const warning = slowMachineWarning(await measureSpeed(dataFolder), takeoverMs ?? usualTimes.graceMs);
  if (warning !== undefined) print(warning);
}

/** Syncs a temporary file on the disk that will hold `dataFolder`. */
async function measureSpeed(dataFolder: string): Promise<MachineSpeed> {
  const folder = mkdtempSync(join(nearestExisting(dataFolder), '.holdfast-speed-'));
  const file = openSync(join(folder, 'probe'), 'w');
  try {
    const rounds: MachineSpeed[] = [];
    while (rounds.length < ROUNDS) rounds.push(await measureRound(file));
    const sorted = (name: keyof MachineSpeed): number[] => rounds.map((round) => round[name]).sort((a, b) => a - b);
    const median = (name: keyof MachineSpeed): number => sorted(name)[ROUNDS >> 1] ?? 0;
    return { computeMs: median('computeMs'), syncMs: median('syncMs'), stallMs: Math.max(...sorted('stallMs')) };
  } finally {
    closeSync(file);
    rmSync(folder, { recursive: true });
  }
}

async function measureRound(file: number): Promise<MachineSpeed> {
  const startMs = performance.now();
  for (let number = 0; number < DOCUMENTS_PER_ROUND; number++)
    JSON.parse(JSON.stringify({ number, hosts: ['node1', 'node2'].map((name) => ({ name, lease: `${number}` })) }));
  const computedMs = performance.now();
  writeSync(file, Buffer.alloc(4_096));
  fdatasyncSync(file);
  const syncedMs = performance.now();
  await sleep(PAUSE_MS);
  return {
    computeMs: computedMs - startMs,
    syncMs: syncedMs - computedMs,
    stallMs: performance.now() - syncedMs - PAUSE_MS,
  };
}

/** A warning, or undefined if `takeoverMs` allows for this machine. */
export function slowMachineWarning(speed: MachineSpeed, takeoverMs: number): string | undefined {
  const findings = [
    { slowness: speed.computeMs / bearable.computeMs, state: 'its processor is slow or busy' },
    { slowness: speed.syncMs / bearable.syncMs, state: `its disk takes ${Math.round(speed.syncMs)} ms for a sync` },
    { slowness: speed.stallMs / bearable.stallMs, state: `it stalled for ${Math.round(speed.stallMs)} ms` },
  ];
  const { slowness, state } = findings.reduce((worst, each) => (each.slowness > worst.slowness ? each : worst));
  if (slowness <= timeoutScale(takeoverMs)) return undefined;
  // Twice the measured factor, because the machine is idle now.
  const seconds = SUGGESTED_SECONDS.find((each) => timeoutScale(each * SECOND_MS) >= 2 * slowness) ?? 60;
  const next =
    seconds * SECOND_MS > takeoverMs
      ? `Use a takeover time of ${seconds} s: holdfast Set-Cluster -TakeoverTime ${seconds}s`
      : 'Use a faster machine';
  return `Warning: this machine is slow (${state}), so commands may time out and hosts fail over needlessly. ${next}`;
}
