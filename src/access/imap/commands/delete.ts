/** DELETE (RFC 3501 6.3.4). A session that deletes its selected folder also leaves it. */
import { defineCommand } from '../command.ts';
import { existingFolder, readFolderName } from '../syntax/folder-name.ts';

export const deleteFolder = defineCommand({
  name: 'DELETE',
  parse: readFolderName,
  folderName: (name) => name,
  run: async (session, name) => {
    const folder = existingFolder(session, name, { needs: 'x' });
    const { selected } = session;
    const isSelected = selected?.folder.id === folder.id;
    await session.account.deleteFolder(folder, session.once);
    if (isSelected) session.select(undefined);
    return {};
  },
});
