/**
 * MOVE and UID MOVE (RFC 6851). Within a storage group, one log record both adds and removes a message, so it is always
 * in exactly one of the two folders.
 */
import { type CommandDefinition, defineCommand } from '../command.ts';
import { fileMessages } from '../filing.ts';
import { type Numbering, readMessageSet, resolveMessages } from '../message-set.ts';
import { afterRemoval } from '../resync.ts';
import { refuseReadOnly } from '../selected-folder.ts';
import { copyUid } from '../syntax/copy-uid.ts';
import { readFolderName } from '../syntax/folder-name.ts';
import { untagged } from '../wire/print.ts';

function define(name: string, numbering: Numbering): CommandDefinition {
  return defineCommand({
    name,
    needsSelected: true,
    parse: (args) => ({ set: readMessageSet(args, numbering), target: readFolderName(args) }),
    run: async (session, { set, target }) => {
      const selected = refuseReadOnly(session.selectedFolder());
      session.account.demand(selected.folder, 'rte');
      const result = await fileMessages(session, 'move', resolveMessages(selected, set), target);
      const { code } = copyUid(result);
      // COPYUID must precede the EXPUNGE responses (RFC 6851 4.3), which are sent with the updates after the command.
      if (code !== undefined) session.out.text(untagged('OK', 'Moved', code));
      return afterRemoval(session, selected, result.sourceUids);
    },
  });
}

export const move = define('MOVE', 'sequence');
export const uidMove = define('UID MOVE', 'uid');
