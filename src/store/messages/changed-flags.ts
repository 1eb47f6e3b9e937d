/** Changes the flags of a folder's messages, in slices: those of one message change at once. */
import type { UidSet } from '../../mail/uid-set.ts';
import type { ChangePort } from '../database/change-port.ts';
import { existingRuns, type Neighbours, rowsOf, sliceRuns, unchangedRuns } from '../database/existing.ts';
import { runsOf } from '../database/uid-ranges.ts';
import { CHANGE_SLICE_MESSAGES } from '../limits.ts';
import type { FlagChange, MessageRow } from '../mail-store.ts';
import { knownAnswer, noteOf, sameUids, uidsOf } from './command-memory.ts';
import { folderOrProblem, type Present } from './plan-folders.ts';
import { planFlags } from './plan-messages.ts';

type Port = Pick<ChangePort, 'present' | 'change' | 'record' | 'giveWay'>;

interface Asked {
  readonly folderId: number;
  readonly uids: UidSet;
  readonly change: FlagChange;
}

export async function changeFlags(port: Port, { folderId, uids, change }: Asked): Promise<readonly MessageRow[]> {
  const { queries } = port.present();
  folderOrProblem(port.present(), folderId);
  const rows: MessageRow[] = [];
  const slices = sliceRuns(existingRuns(queries, folderId, uids), CHANGE_SLICE_MESSAGES);
  for (const [index, runs] of slices.entries()) {
    if (index > 0) await port.giveWay();
    const part = (change.once?.part ?? 0) + index * CHANGE_SLICE_MESSAGES;
    const once = change.once && { ...change.once, part };
    await port.change((present) => {
      const changed = changeSlice(port, present, { folderId, runs, change: { ...change, once } });
      for (const run of changed) rows.push(...rowsOf(queries, folderId, run));
    });
  }
  return rows;
}

/** Returns those that were meant, now or when the same command was done before. */
function changeSlice(
  port: Port,
  present: Present,
  { folderId, runs, change }: Omit<Asked, 'uids'> & { readonly runs: readonly Neighbours[] },
): readonly Neighbours[] {
  const { queries } = present;
  const known = knownAnswer(present, change.once);
  if (known !== undefined)
    return runsOf(uidsOf(known.pairs, 'source')).map(({ first, last }) => queries.uidsBetween(folderId, first, last));
  const meant = unchangedRuns(queries, folderId, runs, change.unchangedSince);
  const fact = planFlags(queries, folderId, meant, change);
  if (fact !== undefined) port.record([...noteOf(present, change.once, sameUids(meant)), fact]);
  return meant;
}
