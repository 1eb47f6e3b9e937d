/** Decides when the faults of a rolling update (version-faults.ts) occur. */

import { type Random, SeededRandom } from '../../base/random.ts';
import { hasFailedWithoutWorldUpdates } from '../failed-seeds.ts';
import type { SeedWorld } from '../seed-profile.ts';
import type { FaultKind, PlannedFault } from './nemesis.ts';
import { versionFaults } from './version-faults.ts';

/** One in this many runs is an upgrade. */
const UPDATES = 6;

const LONGEST_MS = 5_000;

export function isOfVersions(kind: FaultKind): boolean {
  return Object.hasOwn(versionFaults, kind);
}

/** An upgrade kills hosts, so a fixed world has one only if its own faults do that too. */
export function allowsUpdate(seed: number, world: SeedWorld | undefined): boolean {
  // The earlier version can neither spread addresses nor replace nodes.
  if ((world?.topology?.spreadAddresses ?? world?.topology?.spares) !== undefined) return false;
  return world === undefined || (world.faults?.includes('kill') === true && !hasFailedWithoutWorldUpdates(seed));
}

/** Empty for most runs. */
export function planUpdate(seed: number, durationMs: number): readonly Omit<PlannedFault, 'number'>[] {
  const random = new SeededRandom(seed ^ 0x0bd8);
  if (random.below(UPDATES) > 0) return [];
  const at = (kind: FaultKind): Omit<PlannedFault, 'number'> => plannedAt(random, kind, durationMs);
  const restarts = Array.from({ length: 2 + random.below(6) }, () => at('another version'));
  return [...restarts, at('format level raised'), at('format level raised')];
}

function plannedAt(random: Random, kind: FaultKind, durationMs: number): Omit<PlannedFault, 'number'> {
  const [atMs, lastsMs, seed] = [durationMs, LONGEST_MS, 0x1_0000_0000].map((limit) => random.below(limit));
  return { kind, atMs: atMs ?? 0, lastsMs: lastsMs ?? 0, seed: seed ?? 0 };
}
