/**
 * Storms in which copies stay away for long while the log goes on and is truncated. By chance alone both would rarely
 * meet: a storm is short, and its log files are kept for backups that nobody takes. In half of them everything that a
 * copy may ask for is kept, and then no copy may ever need a seed; in the others so little that many do, by themselves.
 */
import { SeededRandom } from '../../base/random.ts';
import type { ReplicationMode } from '../../cluster/register/register-document.ts';
import { replicationLimits } from '../../replication/limits.ts';
import type { ClusterOptions } from '../cluster-options.ts';
import { type SimulatedCluster, Violation } from '../simulated-cluster.ts';
import { type FaultKind, type NemesisPlan, withFaults } from './nemesis.ts';

/** One storm of so many. */
const TRUNCATIONS = 5;
const SHORTEST_MS = 60_000;
/** Kept for a copy that is away where little is. */
const MOST_FILES = 5;
const BLOCK_BYTES = 4_096;
/** So little that log files go as soon as they can, and enough for everything. */
const DISK_BYTES = replicationLimits.roomyBytes / 2;

/** Of what copies that are away may ask for. With little of it they are reseeded. */
export type KeptLog = 'all' | 'little';

export interface TruncationPlan {
  readonly options: Pick<ClusterOptions, 'circularLogging' | 'fileSizeBytes' | 'logBounds'>;
  readonly isTight: boolean;
}

/** After these a copy may have to be reseeded, whatever is kept of the log. */
const COSTS_A_SEED: ReadonlySet<FaultKind> = new Set<FaultKind>([
  'copy disk lost',
  'copy removed',
  'copy restored',
  'database rotten',
  'disk nearly full',
  'last copy lost',
  'log rotten',
  'node evicted',
]);

/**
 * Most storms: none. `keptLog`: for a planted bug that shows nowhere else. In async a takeover may lose records, and
 * who was away then is not seeded by itself: there everything is kept.
 */
export function planTruncation(seed: number, mode: ReplicationMode, keptLog?: KeptLog): TruncationPlan | undefined {
  const random = new SeededRandom(seed ^ 0x7c07);
  if (random.below(TRUNCATIONS) > 0 && keptLog === undefined) return undefined;
  const fileSizeBytes = BLOCK_BYTES * (2 + random.below(3));
  const drawn = random.below(2) === 0 && mode !== 'async' ? 'little' : 'all';
  const isTight = (keptLog ?? drawn) === 'little';
  const absentLogBytes = isTight ? fileSizeBytes * (1 + random.below(MOST_FILES)) : Number.POSITIVE_INFINITY;
  const logBounds = { keptLogFiles: random.below(4), absentLogBytes, marginBytes: 0 };
  return { options: { circularLogging: true, fileSizeBytes, logBounds }, isTight };
}

/** The plan with copies that are away for long; without what would cost a seed where none may be needed. */
export function withLongAbsences(plan: NemesisPlan, seed: number, { isTight }: TruncationPlan): NemesisPlan {
  const random = new SeededRandom(seed ^ 0x7c08);
  const durationMs = Math.max(plan.durationMs, SHORTEST_MS);
  // A copy that comes from a backup is for an administrator to decide about.
  const mayHappen = (kind: FaultKind): boolean => (isTight ? kind !== 'copy restored' : !COSTS_A_SEED.has(kind));
  const faults = plan.faults.filter(({ kind }) => mayHappen(kind));
  const absences = Array.from({ length: 1 + random.below(4) }, () => {
    const atMs = random.below(durationMs / 2);
    const lastsMs = random.below(durationMs - atMs);
    return { kind: 'passive copy away' as const, atMs, lastsMs, seed: random.below(0x1_0000_0000) };
  });
  const afterSeed = { kind: 'power loss after a seed' as const, atMs: 0, lastsMs: durationMs, seed };
  const further = isTight && plan.kinds.includes('power loss') ? [...absences, afterSeed] : absences;
  return withFaults({ ...plan, durationMs, faults, kinds: plan.kinds.filter(mayHappen) }, further);
}

export function limitDisks({ hosts }: SimulatedCluster): void {
  for (const { disk } of hosts) disk.sizeBytes = DISK_BYTES;
}

/** L2: a copy is reseeded only for a reason. */
export function checkSeeds(
  { story, group, revertedCopies }: SimulatedCluster,
  plan: NemesisPlan,
  truncation: TruncationPlan | undefined,
): void {
  if (truncation?.isTight === true || plan.faults.some(({ kind }) => COSTS_A_SEED.has(kind))) return;
  // No log is kept for what a reverted copy had acknowledged before.
  if (group?.forks !== undefined || revertedCopies.size > 0) return;
  const line = story.lines.find(
    (each) => each.includes('reseeded by itself') || each.includes('of this copy is reseeded'),
  );
  if (line !== undefined) throw new Violation('L2', `a copy was reseeded although the log it missed was kept: ${line}`);
}
