/** STATUS (RFC 3501 6.3.10). */
import { defineCommand } from '../command.ts';
import { printStatus, readStatusItems } from '../status-items.ts';
import { existingFolder, readFolderName } from '../syntax/folder-name.ts';

export const status = defineCommand({
  name: 'STATUS',
  parse: (args) => ({ name: readFolderName(args), items: readStatusItems(args) }),
  folderName: ({ name }) => name,
  run: async (session, { name, items }) => {
    session.out.text(await printStatus(session, existingFolder(session, name, { needs: 'r' }), items));
    return {};
  },
});
