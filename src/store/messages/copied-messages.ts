/**
 * Copies messages to another folder, or moves them, in slices. What an earlier copy of the storage group has done of
 * the same command is part of the answer and is not done again.
 */
import { UidSet } from '../../mail/uid-set.ts';
import type { ChangePort } from '../database/change-port.ts';
import { endsOf, existingRuns } from '../database/existing.ts';
import { CHANGE_SLICE_MESSAGES } from '../limits.ts';
import type { CopyHow, CopyResult } from '../mail-store.ts';
import { type IdempotencyKey, knownAnswer, noteOf, uidsOf } from './command-memory.ts';
import { folderOrProblem, type PlanContext } from './plan-folders.ts';
import { checkCopy, planCopiedFlags, planCopy } from './plan-messages.ts';
import { planSaved } from './save-dates.ts';

type CopyType = 'MessagesCopied' | 'MessagesMoved';

interface Asked extends CopyHow {
  readonly folderId: number;
  readonly uids: UidSet;
  readonly targetFolderId: number;
}

type Port = Pick<ChangePort, 'present' | 'change' | 'record' | 'yieldTurn'>;

/** Whether all of it fits is asked before the first slice. */
export async function copyOrMove(port: Port, type: CopyType, asked: Asked): Promise<CopyResult> {
  const { folderId, targetFolderId } = asked;
  const { uidValidity } = folderOrProblem(port.present(), targetFolderId);
  const result = { uidValidity, sourceUids: [] as number[], targetUids: [] as number[] };
  let left: readonly number[] = existingRuns(port.present().queries, folderId, asked.uids).flat();
  for (let part = 0, isKnown = true; isKnown || left.length > 0; part++) {
    if (part > 0) await port.yieldTurn();
    const once = asked.once && { ...asked.once, part };
    await port.change((present) => {
      const known = knownAnswer(present, once);
      if (part === 0 && known === undefined && left.length > CHANGE_SLICE_MESSAGES)
        checkCopy(present, type, { ...foldersOf(present, asked), uids: left });
      const slice = left.slice(0, CHANGE_SLICE_MESSAGES);
      const pairs = known?.pairs ?? copySlice(port, present, type, { ...asked, slice, once });
      const sources = uidsOf(pairs, 'source');
      result.sourceUids.push(...sources);
      result.targetUids.push(...uidsOf(pairs, 'target'));
      isKnown = known !== undefined;
      left = isKnown ? without(left, sources) : left.slice(slice.length);
    });
  }
  return result;
}

function copySlice(
  port: Port,
  present: PlanContext,
  type: CopyType,
  {
    slice,
    once,
    keeps,
    ...asked
  }: Asked & { readonly slice: readonly number[]; readonly once: IdempotencyKey | undefined },
) {
  const { queries } = present;
  const folders = foldersOf(present, asked);
  // Looked at again: another session may have removed some since.
  const uids = UidSet.of(slice).select(queries.uidsBetween(asked.folderId, ...endsOf([slice])));
  const fact = planCopy(present, type, { ...folders, uids });
  if (fact === undefined) return [];
  const flags = planCopiedFlags(queries, { ...folders, uids }, keeps);
  const note = noteOf(present, once, { uidValidity: folders.target.uidValidity, pairs: fact.pairs });
  port.record([
    ...note,
    fact,
    ...(flags === undefined ? [] : [flags]),
    ...planSaved(present, folders.target, uids.length),
  ]);
  return fact.pairs;
}

function without(uids: readonly number[], done: readonly number[]): number[] {
  const gone = new Set(done);
  return uids.filter((uid) => !gone.has(uid));
}

function foldersOf(present: PlanContext, { folderId, targetFolderId }: Pick<Asked, 'folderId' | 'targetFolderId'>) {
  return { source: folderOrProblem(present, folderId), target: folderOrProblem(present, targetFolderId) };
}
