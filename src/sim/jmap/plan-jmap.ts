/** Decides which seeds have JMAP clients. The draw is separate, so that all other seeds keep their histories. */
import { SeededRandom } from '../../base/random.ts';
import type { ReplicationMode } from '../../cluster/register/register-document.ts';
import { failedAsDrawn, failedOnEtcd, failedSeeds } from '../failed-seeds.ts';

export function drawsJmap(seed: number, mode: ReplicationMode): boolean {
  if ([failedSeeds, failedOnEtcd, failedAsDrawn].some((seeds) => seeds.includes(seed))) return false;
  const percent = mode === 'async' ? 75 : 10;
  return new SeededRandom(seed ^ 0x8620).below(100) < percent;
}
