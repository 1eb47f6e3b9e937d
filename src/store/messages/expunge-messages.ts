/** Removes the messages that are marked as deleted, in slices, so that other sessions get turns in between. */
import { MAX_UID } from '../../mail/limits.ts';
import { UidSet } from '../../mail/uid-set.ts';
import type { ChangePort } from '../change-port.ts';
import { runsOf } from '../database/uid-ranges.ts';
import { folderOrProblem } from '../folders/plan-folders.ts';
import { CHANGE_SLICE_MESSAGES } from '../limits.ts';
import { planRemoval } from './plan-messages.ts';

const ALL_UIDS = new UidSet().add(1, MAX_UID);

export async function expungeMessages(port: ChangePort, folderId: number, uids = ALL_UIDS): Promise<readonly number[]> {
  const folder = folderOrProblem(port.state(), folderId);
  const removed: number[] = [];
  for (let after = 0; after < MAX_UID;) {
    if (after > 0) await port.yieldTurn();
    await port.change((state) => {
      const marked = state.queries.deletedUids(folderId, after, CHANGE_SLICE_MESSAGES);
      after = marked.length < CHANGE_SLICE_MESSAGES ? MAX_UID : (marked.at(-1) ?? MAX_UID);
      const slice = uids.select(marked);
      if (slice.length === 0) return;
      port.record([planRemoval(state, folder, runsOf(slice))]);
      removed.push(...slice);
    });
  }
  return removed;
}
