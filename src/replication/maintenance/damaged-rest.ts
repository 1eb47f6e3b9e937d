/**
 * A damaged log is opened up to its last good record. What follows goes to quarantine, and a note that outlives this
 * process keeps the copy from leading: the active copy has everything that was ever answered, this one has not.
 *
 * A start checks only the newest files. Behind a cut those are others, so it may meet further damage, and cuts again.
 */
import type { Logger } from '../../base/logger.ts';
import { formatLsn } from '../../base/lsn.ts';
import { LogDamaged } from '../../log/damage.ts';
import type { Disk } from '../../log/disk.ts';
import { putTailAside, QUARANTINE } from '../divergent-tails.ts';
import type { LackNote } from './lack-note.ts';

export interface LogOpening {
  readonly disk: Disk;
  readonly folder: string;
  readonly lack: LackNote;
  readonly logger: Logger;
  readonly open: () => Promise<void>;
  /** Lets go of what a failed `open` holds. */
  readonly close: () => Promise<void>;
}

/** Problem('LogDamaged' | 'LogCutImpossible'): nothing of it can be used. Those of `open`. */
export async function openUpToDamage(opening: LogOpening): Promise<void> {
  for (let endLsn = Number.POSITIVE_INFINITY; ; ) {
    try {
      return await opening.open();
    } catch (error) {
      if (!(error instanceof LogDamaged)) throw error;
      const { lastGoodLsn } = error.damage;
      if (lastGoodLsn === 0 || lastGoodLsn >= endLsn) throw error;
      endLsn = lastGoodLsn;
      await putRestAside(opening, error);
    }
  }
}

async function putRestAside({ disk, folder, lack, logger, close }: LogOpening, damaged: LogDamaged): Promise<void> {
  const { lastGoodLsn: lsn, file, fromByte } = damaged.damage;
  await close();
  await lack.write(lsn, damaged.message);
  const tail = { folder: `${QUARANTINE}/damaged-behind-${lsn}`, behindLsn: lsn, isDamaged: true, returns: true };
  const { quarantineFolder } = await putTailAside(disk, folder, tail);
  logger.error(
    { file, fromByte, lastGoodLsn: formatLsn(lsn), quarantineFolder },
    'the log is damaged: the rest was quarantined and is fetched again',
  );
}
