/** Opens the state that an access process shares with its siblings, in the service's folder (shared-folder.ts). */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { Counts } from '../../base/shared/counts.ts';
import type { SharedState } from '../../base/shared/shared-state.ts';
import { MINUTE_MS } from '../../base/units.ts';
import { CountFiles } from './count-files.ts';
import { MapDatabase } from './map-database.ts';
import { type SiblingPlace, sharedFiles } from './shared-folder.ts';

export async function openSharedState(place: SiblingPlace, clock: Clock, logger: Logger): Promise<SharedState> {
  const { folder, key, index, count } = place;
  let nextLogMs = Number.NEGATIVE_INFINITY;
  const onFailure = (reason: string): void => {
    if (clock.monotonicMs() < nextLogMs) return;
    nextLogMs = clock.monotonicMs() + MINUTE_MS;
    logger.error({ folder, reason }, 'cannot share state with the other access processes: check the free space there');
  };
  const paths = Array.from({ length: count }, (_, each) => sharedFiles.counts(folder, each));
  const files = new CountFiles({
    ownPath: sharedFiles.counts(folder, index),
    siblingPaths: paths.toSpliced(index, 1),
    salt: key,
    onFailure,
  });
  const counts = (name: string): Counts =>
    new Counts({
      publish: (each, value) => files.publish(`${name}\0${each}`, value),
      sum: (each) => files.sum(`${name}\0${each}`),
      clock,
    });
  const open = async () => new MapDatabase(sharedFiles.maps(folder), onFailure);
  const maps = await counts('start').exclusively('maps', open);
  return { counts, map: (...args) => maps.map(...args), key: Buffer.from(key, 'hex') };
}
