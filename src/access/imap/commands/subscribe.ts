/**
 * SUBSCRIBE (RFC 3501 6.3.6). A folder that is not there can be refused, and is: the name would be a mistake mostly.
 */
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
