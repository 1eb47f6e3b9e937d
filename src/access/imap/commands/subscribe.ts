/** SUBSCRIBE (RFC 3501 6.3.6). It refuses a missing folder, as the RFC allows: the name is usually a mistake. */
import { normaliseMailboxName } from '../../../mail/mailbox-name.ts';
import { defineCommand, ownMailbox } from '../command.ts';
import type { SessionContext } from '../session-context.ts';
import { existingFolder, readFolderName } from '../syntax/folder-name.ts';

/** The name under which LIST shows the folder. */
async function listedName(session: SessionContext, name: string): Promise<string> {
  const others = (await session.remote.placeOf(name)) && (await session.remote.list([], [name]));
  const wanted = normaliseMailboxName(others?.renamed.get(name) ?? name);
  const elsewhere = others?.folders.find((folder) => normaliseMailboxName(folder.name) === wanted);
  return elsewhere?.name ?? session.account.nameOf(existingFolder(session, name, { needs: 'l' }));
}

export const subscribe = defineCommand({
  name: 'SUBSCRIBE',
  parse: readFolderName,
  folderName: ownMailbox,
  run: async (session, name) => {
    await session.account.subscribe(await listedName(session, name));
    return {};
  },
});
