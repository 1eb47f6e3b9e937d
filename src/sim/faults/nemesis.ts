/**
 * Plans and runs random faults, each with a start and an end. A run uses a random half of the kinds (swarm testing: a
 * rare combination needs the other kinds out of its way). Some faults come alone, and some overlap.
 */
import { type Random, SeededRandom } from '../../base/random.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import type { SimulatedHub } from '../simulated-hub.ts';
import { archiveFaults } from './archive-faults.ts';
import { credentialFaults } from './credential-faults.ts';
import { etcdFaults } from './etcd-faults.ts';
import { oneOf } from './fault.ts';
import type { FaultLog } from './fault-log.ts';
import { faults } from './faults.ts';
import { frontEndFaults } from './front-end-faults.ts';
import { hangFaults } from './hang-faults.ts';
import { keeperFaults } from './keeper-faults.ts';
import { replacementFaults } from './node-replacement.ts';
import { recoveryFaults } from './recovery-faults.ts';
import { rollbackFaults } from './rollback-faults.ts';
import { versionFaults } from './version-faults.ts';
import { voteFaults } from './vote-faults.ts';
import { voteRollbacks } from './vote-rollbacks.ts';

/** The faults from other files are planned in those files. */
const allFaults = {
  ...faults,
  ...versionFaults,
  ...recoveryFaults,
  ...rollbackFaults,
  ...voteFaults,
  ...voteRollbacks,
  ...frontEndFaults,
  ...hangFaults,
  ...archiveFaults,
  ...etcdFaults,
  ...keeperFaults,
  ...credentialFaults,
  ...replacementFaults,
};

export type FaultKind = keyof typeof allFaults;

/** One fault of a plan. It has its own random seed, so it behaves the same when other faults are left out. */
export interface PlannedFault {
  /** Its number for `--only`: from 1, in order of time. */
  readonly number: number;
  readonly kind: FaultKind;
  /** Relative to the start of the nemesis. */
  readonly atMs: number;
  readonly lastsMs: number;
  readonly seed: number;
}

export interface NemesisPlan {
  readonly kinds: readonly FaultKind[];
  /** How long the nemesis runs. */
  readonly durationMs: number;
  readonly faults: readonly PlannedFault[];
}

/** How often faults start and how long they last, in milliseconds. */
export interface NemesisPace {
  readonly durationMs: number;
  readonly meanPauseMs: number;
  /** Each fault draws one of these limits, and then a random duration below it. */
  readonly longestMs: readonly number[];
}

export function stormPace(random: Random): NemesisPace {
  const durationMs = 15_000 + random.below(30_000);
  return { durationMs, meanPauseMs: 1_000 + random.below(6_000), longestMs: [300, 3_000, 12_000] };
}

/** Kinds that are drawn separately, so that adding them has not changed the other faults of existing seeds. */
const apart: readonly FaultKind[] = [
  'copy removed',
  'old owner wakes',
  'noisy link',
  'swizzle',
  'disk nearly full',
  'passive copy away',
  'power loss after a seed',
  'node in maintenance',
];
const drawnKinds = (Object.keys(faults) as FaultKind[]).filter((kind) => !apart.includes(kind));

/** Plans one to three faults of a separately drawn kind, in one of four seeds. */
export function planApart(
  kind: FaultKind,
  durationMs: number,
  random: Random,
): readonly Omit<PlannedFault, 'number'>[] {
  if (random.below(4) !== 0) return [];
  return Array.from({ length: 1 + random.below(3) }, () => ({
    kind,
    atMs: random.below(durationMs),
    lastsMs: random.below(durationMs / 2),
    seed: random.below(0x1_0000_0000),
  }));
}

/** `only` lists the kinds to draw from. By default, a random half of all kinds is used. */
export function planNemesis(random: Random, pace: NemesisPace, only?: readonly FaultKind[]): NemesisPlan {
  const half = drawnKinds.filter(() => random.below(2) === 0);
  const kinds = only ?? (half.length > 0 ? half : ['kill' as const]);
  const planned: PlannedFault[] = [];
  let atMs = random.below(2 * pace.meanPauseMs);
  while (atMs < pace.durationMs) {
    const lastsMs = random.below(oneOf(random, pace.longestMs));
    const seed = random.below(0x1_0000_0000);
    planned.push({ number: planned.length + 1, kind: oneOf(random, kinds), atMs, lastsMs, seed });
    atMs += random.below(2 * pace.meanPauseMs);
  }
  return { kinds, durationMs: pace.durationMs, faults: planned };
}

/** Merges further faults into the plan. */
export function withFaults(plan: NemesisPlan, further: readonly Omit<PlannedFault, 'number'>[]): NemesisPlan {
  const inOrder = [...plan.faults, ...further].sort((one, other) => one.atMs - other.atMs);
  const kinds = new Set([...plan.kinds, ...further.map(({ kind }) => kind)]);
  return { ...plan, kinds: [...kinds], faults: inOrder.map((fault, index) => ({ ...fault, number: index + 1 })) };
}

/** Resolves when the plan's duration is over. All faults have ended by then. */
export async function runNemesis(cluster: SimulatedCluster, plan: NemesisPlan, log: FaultLog): Promise<void> {
  const startMs = cluster.time.nowMs;
  const open = new Map<PlannedFault, () => void>();
  const finish = (fault: PlannedFault): void => {
    const end = open.get(fault);
    open.delete(fault);
    log.ended(fault.kind);
    end?.();
  };
  for (const fault of plan.faults) {
    await cluster.sleep(startMs + fault.atMs - cluster.time.nowMs);
    log.began(fault.kind);
    cluster.story.tell('nemesis', `fault ${fault.number}: ${fault.kind}`);
    open.set(fault, allFaults[fault.kind](cluster, new SeededRandom(fault.seed)));
    cluster.time.after(fault.lastsMs, () => {
      if (open.has(fault)) finish(fault);
    });
  }
  await cluster.sleep(startMs + plan.durationMs - cluster.time.nowMs);
  for (const fault of open.keys()) finish(fault);
}

/** Ends every fault that can be repaired. */
export function healEverything(cluster: SimulatedCluster): void {
  cluster.story.tell('world', 'everything is mended');
  cluster.network.healAll();
  cluster.archive?.mend();
  cluster.keeper?.mend();
  cluster.power.attend(cluster.timing.graceMs);
  for (const host of cluster.hosts) host.isGivenUp = false;
  for (const machine of [...cluster.hosts, cluster.hub]) mend(machine);
  for (const frontEnd of cluster.frontEnds?.all ?? []) {
    frontEnd.isCableOut = false;
    frontEnd.filter.clear();
    mend(frontEnd.hub);
  }
}

/** Repairs the machine's disk, and resumes or starts the machine. */
export function mend(machine: SimulatedHost | SimulatedHub): void {
  Object.assign(machine.disk, { slowMs: 0, isFailing: false, isFull: false, isNearlyFull: false });
  machine.disk.roomForEpochs = Number.POSITIVE_INFINITY;
  machine.disk.release();
  machine.resume();
  machine.start();
}
