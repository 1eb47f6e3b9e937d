/** RENAME (RFC 3501 6.3.5). */
import { defineCommand } from '../command.ts';
import { decodedName, newFolderName, readFolderName, sendRespelled, spellingToKeep } from '../syntax/folder-name.ts';

export const rename = defineCommand({
  name: 'RENAME',
  parse: (args) => ({ from: readFolderName(args), to: readFolderName(args) }),
  folderName: ({ from }) => from,
  run: async (session, { from, to }) => {
    await session.account.renameFolder(decodedName(from), spellingToKeep(session, newFolderName(to)), session.once);
    sendRespelled(session, newFolderName(to));
    return {};
  },
});
