/** RENAME (RFC 3501 6.3.5). */
import { INBOX } from '../../../mail/mailbox-name.ts';
import { defineCommand, type SessionContext } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import { notPermitted } from '../folder-rights.ts';
import { type FolderPlace, placeOfName } from '../other-users.ts';
import { existingFolder, newFolderPlace, readFolderName } from '../syntax/folder-name.ts';

export const rename = defineCommand({
  name: 'RENAME',
  parse: (args) => ({ from: readFolderName(args), to: readFolderName(args) }),
  run: async (session, { from, to }) => {
    const source = existingPlace(session, from);
    const place = newFolderPlace(session, to);
    if (place.mailboxId !== source.mailboxId) throw new CommandRefused('CANNOT', 'A folder stays in its mailbox');
    // What is in another one's INBOX is not moved away by renaming it.
    if (source.name === INBOX && source.mailboxId !== session.mailboxId) throw notPermitted();
    await session.store.renameFolder(source.mailboxId, source.name, place.name, session.once);
    return {};
  },
});

/** In one's own mailbox it may be a name without a folder, which takes those below it along. */
function existingPlace(session: SessionContext, name: string): FolderPlace {
  const place = placeOfName(session, name);
  return place?.mailboxId === session.mailboxId ? place : existingFolder(session, name, { needs: 'x' });
}
