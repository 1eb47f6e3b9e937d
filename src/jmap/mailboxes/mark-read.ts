/**
 * Mailbox/markRead and Mailbox/markUnread are extensions for "mark all as read" and its undo. They change a folder's
 * messages by UID, as IMAP's STORE does. Email/set would need each email's id from the client, and plans each alone.
 */
import * as v from 'valibot';
import { present } from '../../base/assert.ts';
import { isProblem } from '../../base/problem.ts';
import { FLAG_SEEN } from '../../mail/flags.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { accountLimits } from '../../mailbox/account/limits.ts';
import { foldersByObjectId } from '../../mailbox/account/object-ids.ts';
import type { Folder } from '../../store/mail-types.ts';
import { invalidArguments, MethodError } from '../core/errors.ts';
import { id, unsignedInt } from '../core/json.ts';
import { jmapLimits } from '../core/limits.ts';
import { defineJmapMethod, MAIL, type MethodContext, resolveId } from '../core/method.ts';

export const mailboxMarkRead = defineJmapMethod('Mailbox/markRead', {
  capability: MAIL,
  writes: true,
  arguments: { id, afterUid: v.optional(unsignedInt, 0) },
  run: async (args, context) => {
    const folder = markableFolder(context, args.id);
    // A retry must report the messages that the interrupted attempt has already marked.
    const page = await context.remember('unread', () => unreadPage(context, folder, args.afterUid));
    if (page.uids !== null) await changeSeen(context, folder, 'add', present(UidSet.parse(page.uids), 'It has UIDs'));
    return page;
  },
});

export const mailboxMarkUnread = defineJmapMethod('Mailbox/markUnread', {
  capability: MAIL,
  writes: true,
  arguments: { id, uids: v.string() },
  run: async (args, context) => {
    const uids = UidSet.parse(args.uids);
    if (uids === undefined || uids.size > jmapLimits.markedMessages)
      throw invalidArguments(`Cannot run the method: uids must list at most ${jmapLimits.markedMessages} UIDs.`);
    await changeSeen(context, markableFolder(context, args.id), 'remove', uids);
    return {};
  },
});

/** MethodError('notFound' | 'forbidden') */
function markableFolder(context: MethodContext, mailboxId: string): Folder {
  const folder = foldersByObjectId(context.store, context.mailbox, context.folders()).get(
    resolveId(context, mailboxId),
  );
  if (folder === undefined) throw noSuchMailbox();
  context.account.demand(folder, 'rs');
  return folder;
}

async function changeSeen({ account }: MethodContext, folder: Folder, operation: 'add' | 'remove', uids: UidSet) {
  try {
    await account.changeFlags(folder, uids, { operation, flags: FLAG_SEEN, keywords: [] });
  } catch (error) {
    throw isProblem(error, 'FolderNotFound') ? noSuchMailbox() : error;
  }
}

function noSuchMailbox(): MethodError {
  return new MethodError('notFound', 'Cannot mark the emails: the mailbox does not exist.');
}

/** The first unread messages above `afterUid`. The result's `afterUid` is null if the folder has no further ones. */
async function unreadPage({ account }: MethodContext, folder: Folder, afterUid: number) {
  const uids: number[] = [];
  const pageOf = (next: number | null) => ({ uids: UidSet.of(uids).toString() || null, afterUid: next });
  for (let lastUid = afterUid; ; await account.slice.step()) {
    const rows = account.messages.rows(folder.id, lastUid + 1, folder.uidNext - 1, accountLimits.pageRows);
    if (rows.length === 0) return pageOf(null);
    for (const { uid, flags } of rows) {
      if (uids.length === jmapLimits.markedMessages) return pageOf(lastUid);
      if ((flags & FLAG_SEEN) === 0) uids.push(uid);
      lastUid = uid;
    }
  }
}
