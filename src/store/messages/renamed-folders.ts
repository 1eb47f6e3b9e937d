/**
 * Renames a folder, once for each command. An INBOX stays, and its messages move to a new folder (RFC 3501 6.3.5). That
 * is several changes. The first one makes the folder and notes which UIDs are to move, so the next copy can go on.
 */
import { UidSet } from '../../mail/uid-set.ts';
import type { ChangePort } from '../database/change-port.ts';
import { knownAnswer, noteOf, type Once, refuseDone } from './command-memory.ts';
import { copyOrMove } from './copied-messages.ts';
import { folderNamed, type Present, planRename } from './plan-folders.ts';

interface Asked {
  readonly mailboxId: number;
  readonly from: string;
  readonly to: string;
  readonly once: Once | undefined;
}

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
function begin(port: ChangePort, present: Present, { mailboxId, from, to, once }: Asked): number | undefined {
  refuseDone(present, once);
  const { facts, lastUid } = planRename(present, mailboxId, from, to);
  const pairs = lastUid === undefined ? [] : [{ source: 1, target: 1, count: lastUid }];
  port.record([...facts.slice(0, -1), ...noteOf(present, once, { uidValidity: 0, pairs }), ...facts.slice(-1)]);
  return lastUid;
}
