/** COPY and UID COPY (RFC 3501 6.4.7), with COPYUID (RFC 4315 3). */
import { UidSet } from '../../../mail/uid-set.ts';
import { type CommandDefinition, defineCommand } from '../command.ts';
import { demandSelected, rightsIn, settableFlags } from '../folder-rights.ts';
import { type Numbering, readMessageSet, resolveMessages } from '../message-set.ts';
import { copyUid } from '../syntax/copy-uid.ts';
import { existingFolder, orTryCreate, readFolderName } from '../syntax/folder-name.ts';

function define(name: string, numbering: Numbering): CommandDefinition {
  return defineCommand({
    name,
    needsSelected: true,
    parse: (args) => ({ set: readMessageSet(args, numbering), target: readFolderName(args) }),
    run: async (session, { set, target }) => {
      const folder = demandSelected(session, session.selectedFolder(), 'r');
      const uids = resolveMessages(folder, set);
      const targetFolder = existingFolder(session, target, { needs: 'i', orElse: 'TRYCREATE' });
      if (uids.length === 0) return {};
      const { once } = session;
      const keeps = settableFlags(rightsIn(session, targetFolder));
      const copied = session.store.copy(folder.folderId, UidSet.of(uids), targetFolder.id, { keeps, once });
      const result = await orTryCreate(copied);
      session.teacher?.onFiled(session.store, folder.folderId, targetFolder, result);
      return copyUid(result);
    },
  });
}

export const copy = define('COPY', 'sequence');
export const uidCopy = define('UID COPY', 'uid');
