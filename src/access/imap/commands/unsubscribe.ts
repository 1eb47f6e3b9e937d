/** UNSUBSCRIBE (RFC 3501 6.3.7). It also works for a folder that no longer exists. */
import { defineCommand } from '../command.ts';
import { readFolderName } from '../syntax/folder-name.ts';

export const unsubscribe = defineCommand({
  name: 'UNSUBSCRIBE',
  parse: readFolderName,
  run: async (session, name) => {
    await session.account.unsubscribe(name);
    return {};
  },
});
