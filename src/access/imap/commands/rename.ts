/** RENAME (RFC 3501 6.3.5). */
import { defineCommand } from '../command.ts';
import { decodedName, newFolderName, readFolderName } from '../syntax/folder-name.ts';

export const rename = defineCommand({
  name: 'RENAME',
  parse: (args) => ({ from: readFolderName(args), to: readFolderName(args) }),
  run: async ({ account, once }, { from, to }) => {
    await account.renameFolder(decodedName(from), newFolderName(to), once);
    return {};
  },
});
