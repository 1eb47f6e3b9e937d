/** CREATE (RFC 3501 6.3.3). */
import type { Folder } from '../../../store/mail-store.ts';
import { type Completion, defineCommand, type SessionContext } from '../command.ts';
import { newFolderName, readFolderName } from '../syntax/folder-name.ts';
import { mailboxIdCode } from '../syntax/object-ids.ts';

export const create = defineCommand({
  name: 'CREATE',
  parse: readFolderName,
  run: async (session, name) => created(session, await session.account.createFolder(newFolderName(name), session.once)),
  done: (session, name) => {
    const uidValidity = session.once && session.store.answerTo(session.once)?.uidValidity;
    if (!uidValidity) return {};
    return created(session, { mailboxId: session.account.newFolderPlace(newFolderName(name)).mailboxId, uidValidity });
  },
});

/** RFC 8474 4.1 */
function created({ store }: SessionContext, folder: Pick<Folder, 'mailboxId' | 'uidValidity'>): Completion {
  const code = mailboxIdCode(store, folder);
  return code === undefined ? {} : { code };
}
