/** Creates, renames and deletes folders, once for each command (idempotency/command-history.ts). */

import { present as mustBe } from '../base/assert.ts';
import { MAX_MAILBOX_LEVELS } from '../mail/limits.ts';
import { UidSet } from '../mail/uid-set.ts';
import type { ChangePort } from './change-port.ts';
import type { FactOf } from './facts.ts';
import { folderNamed, planDelete, planFolder, planRename } from './folders/plan-folders.ts';
import { knownResponse, planCommandRecord, refuseDone } from './idempotency/command-history.ts';
import { MAX_RIGHTS } from './limits.ts';
import type { Folder, IdempotencyKey, SpecialUse } from './mail-types.ts';
import { copyOrMove } from './messages/copy-messages.ts';
import { planFolderOrigins } from './messages/origins.ts';
import type { PlanContext } from './plan-context.ts';
import { planFirstRemoval } from './retention/plan-retention.ts';
import { inheritedRights } from './sharing/folder-rights.ts';

interface FolderRequest {
  readonly mailboxId: number;
  readonly name: string;
  readonly once: IdempotencyKey | undefined;
}

interface RenameRequest {
  readonly mailboxId: number;
  readonly from: string;
  readonly to: string;
  readonly once: IdempotencyKey | undefined;
}

/**
 * Creates the missing parents too. Each new folder inherits a record for every grantee, so with many grantees each
 * parent is created in a change of its own.
 */
export async function createFolder(
  port: ChangePort,
  { mailboxId, name, once }: FolderRequest,
  use?: SpecialUse,
  isPrivate = false,
): Promise<Folder> {
  for (let changes = 1; ; changes++) {
    const folder = await port.change((state) => {
      refuseDone(state, once);
      const withRights = (created: FactOf<'FoldersCreated'>) => [
        created,
        ...(isPrivate ? [] : inheritedRights(state, created)),
      ];
      const fact = planFolder(state, mailboxId, name, use);
      const levels = fact.folders.length;
      const top = withRights({ ...fact, folders: fact.folders.slice(0, 1) });
      if (levels > 1 && levels * top.length > MAX_RIGHTS && changes < MAX_MAILBOX_LEVELS) return void port.record(top);
      const made = mustBe(fact.folders.at(-1), 'At least the wanted folder is missing');
      const note = planCommandRecord(state, once, { uidValidity: made.uidValidity, pairs: [] });
      port.record([...note, ...(levels > 1 ? withRights(fact) : top)]);
      return mustBe(state.queries.folderById(made.id), 'The folder was just made');
    });
    if (folder !== undefined) return folder;
    await port.yieldTurn();
  }
}

export function deleteFolder(port: ChangePort, { mailboxId, name, once }: FolderRequest): Promise<void> {
  return removeFolder(port, (state) => planDelete(state, mailboxId, name), once);
}

/** Removes the messages first, in slices. The folder is deleted together with the last slice. */
export async function removeFolder(
  port: ChangePort,
  plan: (state: PlanContext) => FactOf<'FoldersDeleted'>,
  once?: IdempotencyKey,
): Promise<void> {
  for (let isGone = false; !isGone;) {
    isGone = await port.change((state) => {
      refuseDone(state, once);
      const deletion = plan(state);
      const removals = deletion.folderIds.map((id) => planFirstRemoval(state, id));
      const isLast = removals.every(({ isWhole }) => isWhole);
      const facts = removals.flatMap(({ fact }) => fact ?? []);
      port.record(isLast ? [...facts, ...planCommandRecord(state, once), deletion] : facts);
      return isLast;
    });
    if (!isGone) await port.yieldTurn();
  }
}

/**
 * An INBOX stays, and its messages move to a new folder (RFC 3501 6.3.5), which takes several changes. The first one
 * creates the folder and records which UIDs are to move, so that the next active copy can continue.
 */
export async function renameFolder(port: ChangePort, request: RenameRequest): Promise<void> {
  const move = await port.change((state) => {
    const lastUid = knownResponse(state, request.once)?.pairs[0]?.count ?? begin(port, state, request);
    if (lastUid === undefined) return undefined;
    const idOf = (name: string): number => folderNamed(state, request.mailboxId, name).id;
    return { folderId: idOf(request.from), uids: new UidSet().add(1, lastUid), targetFolderId: idOf(request.to) };
  });
  // Messages that have already moved are no longer in the INBOX, so none moves twice.
  if (move !== undefined) await copyOrMove(port, 'MessagesMoved', move);
}

/** Returns the highest UID to move, if there are messages to move. */
function begin(port: ChangePort, state: PlanContext, { mailboxId, from, to, once }: RenameRequest): number | undefined {
  refuseDone(state, once);
  const { facts, lastUid } = planRename(state, mailboxId, from, to);
  const pairs = lastUid === undefined ? [] : [{ source: 1, target: 1, count: lastUid }];
  port.record([
    ...facts.flatMap((fact) => planFolderOrigins(state.queries, fact)),
    ...facts.slice(0, -1),
    ...planCommandRecord(state, once, { uidValidity: 0, pairs }),
    ...facts.slice(-1),
  ]);
  return lastUid;
}
