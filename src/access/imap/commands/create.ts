/** CREATE (RFC 3501 6.3.3). */
import type { Folder } from '../../../store/mail-store.ts';
import { type Completion, defineCommand, type SessionContext } from '../command.ts';
import { newFolderPlace, readFolderName } from '../syntax/folder-name.ts';
import { mailboxIdCode } from '../syntax/object-ids.ts';

export const create = defineCommand({
  name: 'CREATE',
  parse: readFolderName,
  run: async (session, name) => {
    const place = newFolderPlace(session, name);
    return created(session, await session.store.createFolder(place.mailboxId, place.name, session.once));
  },
  done: (session, name) => {
    const uidValidity = session.once && session.store.answerTo(session.once)?.uidValidity;
    return uidValidity ? created(session, { mailboxId: newFolderPlace(session, name).mailboxId, uidValidity }) : {};
  },
});

/** RFC 8474 4.1 */
function created({ store }: SessionContext, folder: Pick<Folder, 'mailboxId' | 'uidValidity'>): Completion {
  const code = mailboxIdCode(store, folder);
  return code === undefined ? {} : { code };
}
