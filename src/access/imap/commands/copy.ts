/** COPY and UID COPY (RFC 3501 6.4.7), with COPYUID (RFC 4315 3). */
import { UidSet } from '../../../mail/uid-set.ts';
import { type CommandDefinition, defineCommand } from '../command.ts';
import { type Numbering, readMessageSet, resolveMessages } from '../message-set.ts';
import { copyUid } from '../syntax/copy-uid.ts';
import { existingFolder, orTryCreate, readFolderName } from '../syntax/folder-name.ts';

function define(name: string, numbering: Numbering): CommandDefinition {
  return defineCommand({
    name,
    needsSelected: true,
    parse: (args) => ({ set: readMessageSet(args, numbering), target: readFolderName(args) }),
    run: async (session, { set, target }) => {
      const selected = session.selectedFolder();
      const uids = resolveMessages(selected, set);
      const targetFolder = existingFolder(session, target, { needs: 'i', orElse: 'TRYCREATE' });
      if (uids.length === 0) return {};
      const copied = await orTryCreate(
        session.account.copy(selected.folder, UidSet.of(uids), targetFolder, session.once),
      );
      selected.recordOwnChange(targetFolder, copied.targetUids);
      return copyUid(copied);
    },
  });
}

export const copy = define('COPY', 'sequence');
export const uidCopy = define('UID COPY', 'uid');
