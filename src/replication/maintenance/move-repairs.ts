/**
 * Finishes the repairs that `restore-cluster` has planned for mailboxes that were being moved
 * (store/moves/interrupted-moves.ts). The restore writes no records itself, because the old site has used the LSNs
 * after the restored log. So the copy writes them in its first epoch, before it has clients or followers.
 */

import { decodeCheckedJson, encodeCheckedJson } from '../../base/checked-json.ts';
import { isProblem } from '../../base/problem.ts';
import type { Disk } from '../../log/disk.ts';
import { encodeFact } from '../../store/facts.ts';
import { type MoveRepair, planMoveRepair } from '../../store/moves/interrupted-moves.ts';
import { Queries } from '../../store/queries.ts';
import type { CopyFiles } from '../copy-files.ts';
import type { CopyOptions } from '../copy-options.ts';

const MOVES_FILE = 'moves.json';

export interface RepairParts extends Pick<CopyOptions, 'clock' | 'logger'> {
  readonly storage: { readonly disk: Disk };
}

/** Replaces the repairs that an earlier attempt of the restore has stored. */
export async function noteMoveRepairs(disk: Disk, repairs: readonly MoveRepair[]): Promise<void> {
  if (repairs.length === 0) await disk.remove(MOVES_FILE);
  else await disk.writeAtomically(MOVES_FILE, encodeCheckedJson({ repairs }));
}

/** Call it after the epoch has begun and the whole log is applied. It is safe to interrupt at any point. */
export async function repairMoves(files: CopyFiles, parts: RepairParts): Promise<void> {
  const { disk } = parts.storage;
  const size = await disk.size(MOVES_FILE);
  if (size === undefined) return;
  const repairs = decodeCheckedJson(await disk.read(MOVES_FILE, 0, size))?.['repairs'] as MoveRepair[] | undefined;
  if (repairs === undefined)
    parts.logger.error(
      { file: MOVES_FILE },
      "a state file is damaged: check the moved mailboxes of the restore's report",
    );
  for (const repair of repairs ?? []) await carryOut(files, repair, parts);
  await disk.remove(MOVES_FILE);
  await disk.syncFolder('');
}

async function carryOut(files: CopyFiles, repair: MoveRepair, parts: RepairParts): Promise<void> {
  const { database } = files.openStore;
  const { address, home } = repair;
  try {
    const facts = planMoveRepair(new Queries(database), repair, parts.clock.wallMs());
    for (const fact of facts) {
      const { kind, payload } = encodeFact(fact);
      files.log.append(kind, payload);
    }
    await files.applyAll();
    parts.logger.info({ address, home }, 'the interrupted move of a mailbox is repaired');
  } catch (error) {
    if (!isProblem(error, 'AddressTaken')) throw error;
    parts.logger.error({ address, reason: error.message }, 'a moved mailbox needs Connect-Mailbox -MoveSource -User');
  }
}
