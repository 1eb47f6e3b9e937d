/**
 * The register's record of a copy's folder during a move. A command and the copy's host may work on the same move, so
 * each change applies only to the state that its author has read.
 */
import { setTraits } from '../../cluster/register/configuration-changes.ts';
import { member, type RegisterDocument, traitsOf } from '../../cluster/register/register-document.ts';

/** In `movingTo`, and as a person writes it: the folder in the host's data folder. */
export const USUAL_FOLDER = 'default';

/** With this a passive copy is suspended for the time of the move. */
export const MOVING_COMMENT = 'its files are being moved';

export interface CopyMove {
  readonly storageGroup: string;
  readonly copy: string;
  /** Null: the usual folder. */
  readonly from: string | null;
  readonly to: string | null;
}

/** `elsewhere`: the copy is gone, or another move has come between. */
export type MoveState = 'at-start' | 'on-the-way' | 'at-end' | 'elsewhere';

export function moveState(document: RegisterDocument, { storageGroup, copy, from, to }: CopyMove): MoveState {
  const group = member(document.storageGroups, storageGroup);
  if (group?.copies.includes(copy) !== true) return 'elsewhere';
  const { folder = null, movingTo } = traitsOf(group, copy);
  if (movingTo !== undefined) return folder === from && movingTo === (to ?? USUAL_FOLDER) ? 'on-the-way' : 'elsewhere';
  if (folder === to) return 'at-end';
  return folder === from ? 'at-start' : 'elsewhere';
}

/** From the start on the way, and from there to either end. Undefined when the move is not where that can follow. */
export function advanceMove(
  document: RegisterDocument,
  move: CopyMove,
  next: Exclude<MoveState, 'elsewhere'>,
): RegisterDocument | undefined {
  const { storageGroup, copy, from, to } = move;
  const group = member(document.storageGroups, storageGroup);
  if (group === undefined || moveState(document, move) !== (next === 'on-the-way' ? 'at-start' : 'on-the-way'))
    return undefined;
  const { folder: _folder, movingTo: _movingTo, ...others } = traitsOf(group, copy);
  const folder = next === 'at-end' ? to : from;
  const way = next === 'on-the-way' && { movingTo: to ?? USUAL_FOLDER };
  return setTraits(document, storageGroup, copy, { ...others, ...(folder !== null && { folder }), ...way });
}
