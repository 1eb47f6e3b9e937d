/** Wires the two ways in which a copy recovers without an administrator: repairing a damaged part, and reseeding. */
import type { CopyFiles } from '../copy-files.ts';
import type { CopyOptions } from '../copy-options.ts';
import { helloOf } from '../passive/followed-copy.ts';
import type { CopySeeding } from '../seeding/copy-seeding.ts';
import { OwnSeed } from '../seeding/own-seed.ts';
import { type CopyCondition, damageOf, seedNeedOf } from './copy-condition.ts';
import { CopyRepair, type CopyRepairOptions } from './copy-repair.ts';

export interface SelfRepairParts extends Pick<CopyRepairOptions, 'replaceFiles'> {
  readonly files: CopyFiles;
  readonly seeding: CopySeeding;
  readonly condition: () => CopyCondition;
  readonly isShortOfRoom: () => boolean;
}

export function selfRepair(options: CopyOptions, parts: SelfRepairParts): { repair: CopyRepair; ownSeed: OwnSeed } {
  const { files, seeding, condition, replaceFiles, isShortOfRoom } = parts;
  const repair = new CopyRepair({
    ...options,
    seeding,
    replaceFiles,
    damage: () => damageOf(condition()),
    hello: () => ({ ...helloOf(options, files, []), logSignature: '', seededLsn: 0 }),
    logReachesBack: () => files.generation > 0 && files.log.firstReadableLsn === 0,
    closeFiles: () => files.close(),
    onMended: (what) => options.onMended?.(what),
  });
  const ownSeed = new OwnSeed({
    ...options,
    need: () => (isShortOfRoom() ? undefined : seedNeedOf(condition())),
    isFollowing: () => condition().follower?.state.following === true,
    seed: (order) => replaceFiles(() => seeding.receive(order, (line) => options.logger.info({ line }, 'seed')), true),
  });
  return { repair, ownSeed };
}
