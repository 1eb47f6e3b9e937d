/** Creates, renames and deletes folders, once for each command (messages/command-memory.ts). */
import { present as mustBe } from '../base/assert.ts';
import { UidSet } from '../mail/uid-set.ts';
import type { ChangePort } from './database/change-port.ts';
import type { Folder, SpecialUse } from './mail-store.ts';
import { type IdempotencyKey, knownAnswer, noteOf, refuseDone } from './messages/command-memory.ts';
import { copyOrMove } from './messages/copied-messages.ts';
import { folderNamed, type PlanContext, planDelete, planFolder, planRename } from './messages/plan-folders.ts';
import { planFirstRemoval } from './retention/plan-retention.ts';
import { inheritedRights } from './sharing/folder-rights.ts';

interface Named {
  readonly mailboxId: number;
  readonly name: string;
  readonly once: IdempotencyKey | undefined;
}

interface Asked {
  readonly mailboxId: number;
  readonly from: string;
  readonly to: string;
  readonly once: IdempotencyKey | undefined;
}

export function createFolder(
  port: ChangePort,
  { mailboxId, name, once }: Named,
  use?: SpecialUse,
  isPrivate = false,
): Promise<Folder> {
  return port.change((present) => {
    refuseDone(present, once);
    const fact = planFolder(present, mailboxId, name, use);
    const made = mustBe(fact.folders.at(-1), 'At least the wanted folder is missing');
    const note = noteOf(present, once, { uidValidity: made.uidValidity, pairs: [] });
    port.record([...note, fact, ...(isPrivate ? [] : inheritedRights(present, fact))]);
    return mustBe(present.queries.folderById(made.id), 'The folder was just made');
  });
}

/** What was in it is removed first, in slices; the folder itself goes together with the last of them. */
export async function deleteFolder(port: ChangePort, { mailboxId, name, once }: Named): Promise<void> {
  for (let isGone = false; !isGone; ) {
    isGone = await port.change((present) => {
      refuseDone(present, once);
      const deletion = planDelete(present, mailboxId, name);
      const removals = deletion.folderIds.map((id) => planFirstRemoval(present, id));
      const isLast = removals.every(({ isWhole }) => isWhole);
      const facts = removals.flatMap(({ fact }) => fact ?? []);
      port.record(isLast ? [...facts, ...noteOf(present, once), deletion] : facts);
      return isLast;
    });
    if (!isGone) await port.yieldTurn();
  }
}

/**
 * An INBOX stays, and its messages move to a new folder (RFC 3501 6.3.5). That is several changes. The first one makes
 * the folder and notes which UIDs are to move, so the next copy can go on.
 */
export async function renameFolder(port: ChangePort, asked: Asked): Promise<void> {
  const move = await port.change((present) => {
    const lastUid = knownAnswer(present, asked.once)?.pairs[0]?.count ?? begin(port, present, asked);
    if (lastUid === undefined) return undefined;
    const idOf = (name: string): number => folderNamed(present, asked.mailboxId, name).id;
    return { folderId: idOf(asked.from), uids: new UidSet().add(1, lastUid), targetFolderId: idOf(asked.to) };
  });
  // What has moved is no longer in the INBOX, so nothing moves twice.
  if (move !== undefined) await copyOrMove(port, 'MessagesMoved', move);
}

/** Returns up to which UID messages are to move, if any are. */
function begin(port: ChangePort, present: PlanContext, { mailboxId, from, to, once }: Asked): number | undefined {
  refuseDone(present, once);
  const { facts, lastUid } = planRename(present, mailboxId, from, to);
  const pairs = lastUid === undefined ? [] : [{ source: 1, target: 1, count: lastUid }];
  port.record([...facts.slice(0, -1), ...noteOf(present, once, { uidValidity: 0, pairs }), ...facts.slice(-1)]);
  return lastUid;
}
