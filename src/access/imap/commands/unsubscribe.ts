/** UNSUBSCRIBE (RFC 3501 6.3.7). It also works for a folder that no longer exists. */
import { defineCommand, ownMailbox } from '../command.ts';
import { readFolderName } from '../syntax/folder-name.ts';

export const unsubscribe = defineCommand({
  name: 'UNSUBSCRIBE',
  parse: readFolderName,
  folderName: ownMailbox,
  run: async (session, name) => {
    const others = (await session.remote.placeOf(name)) && (await session.remote.list());
    await session.account.unsubscribe(name, others?.renamed);
    return {};
  },
});
