/** SUBSCRIBE (RFC 3501 6.3.6). It refuses a missing folder, as the RFC allows: the name is usually a mistake. */
import { defineCommand } from '../command.ts';
import { existingFolder, readFolderName } from '../syntax/folder-name.ts';

export const subscribe = defineCommand({
  name: 'SUBSCRIBE',
  parse: readFolderName,
  run: async (session, name) => {
    await session.account.subscribe(existingFolder(session, name, { needs: 'l' }));
    return {};
  },
});
