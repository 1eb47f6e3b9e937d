/** COPY and UID COPY (RFC 3501 6.4.7), with COPYUID (RFC 4315 3). */
import { type CommandDefinition, defineCommand } from '../command.ts';
import { fileMessages } from '../filing.ts';
import { type Numbering, readMessageSet, resolveMessages } from '../message-set.ts';
import { copyUid } from '../syntax/copy-uid.ts';
import { readFolderName } from '../syntax/folder-name.ts';

function define(name: string, numbering: Numbering): CommandDefinition {
  return defineCommand({
    name,
    needsSelected: true,
    parse: (args) => ({ set: readMessageSet(args, numbering), target: readFolderName(args) }),
    run: async (session, { set, target }) => {
      const uids = resolveMessages(session.selectedFolder(), set);
      return copyUid(await fileMessages(session, 'copy', uids, target));
    },
  });
}

export const copy = define('COPY', 'sequence');
export const uidCopy = define('UID COPY', 'uid');
