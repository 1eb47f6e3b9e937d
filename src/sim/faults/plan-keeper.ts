/** Decides which seeds have a keeper, and when its faults (keeper-faults.ts) occur. */

import { SeededRandom } from '../../base/random.ts';
import type { ReplicationMode } from '../../cluster/register/register-document.ts';
import { hasFailedWithoutKeeper, hasFailedWithoutSpreading } from '../failed-seeds.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import { oneOf } from './fault.ts';
import { type keeperFaults, ofTheKeeper, ofTheNodes } from './keeper-faults.ts';
import { type PlannedFault, planApart } from './nemesis.ts';

const LONGEST_GRACES = 12;

/** Three of four seeds that can have a keeper get one. */
export function drawsKeeper(seed: number, mode: ReplicationMode): boolean {
  return mode !== 'async' && !hasFailedWithoutKeeper(seed) && new SeededRandom(seed ^ 0x6ee1).below(4) > 0;
}

/** Up to two long faults that leave one node alone, and up to three of the keeper, mostly within those. */
export function planKeeperFaults(
  { seed, timing }: SimulatedCluster,
  durationMs: number,
): readonly Omit<PlannedFault, 'number'>[] {
  const random = new SeededRandom(seed ^ 0x6ee2);
  const planned = (kinds: object, fromMs: number, spanMs: number): Omit<PlannedFault, 'number'> => ({
    kind: oneOf(random, Object.keys(kinds) as (keyof typeof keeperFaults)[]),
    atMs: Math.min(fromMs + random.below(1 + spanMs), durationMs - 1),
    lastsMs: random.below(Math.min(durationMs / 2, LONGEST_GRACES * timing.graceMs)),
    seed: random.below(0x1_0000_0000),
  });
  const absences = Array.from({ length: random.below(3) }, () => planned(ofTheNodes, 0, durationMs / 2));
  const { atMs = 0, lastsMs = durationMs } = absences[0] ?? {};
  return [...absences, ...Array.from({ length: random.below(4) }, () => planned(ofTheKeeper, atMs, lastsMs))];
}

/** One in four seeds with a keeper replaces the credentials. */
export function planNewKeys(seed: number, durationMs: number): readonly Omit<PlannedFault, 'number'>[] {
  // These are also the seeds that failed before this fault existed.
  if (hasFailedWithoutSpreading(seed)) return [];
  return planApart('credentials replaced', durationMs, new SeededRandom(seed ^ 0x6ee4));
}
