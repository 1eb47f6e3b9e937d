/** SETACL and DELETEACL (RFC 4314 3.1, 3.2). The owner always keeps all rights. */

import type { Folder } from '../../../store/mail-types.ts';
import { type Completion, defineCommand } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import type { SessionContext } from '../session-context.ts';
import { changedRights, granteeOf, inactiveNamed, parseRights, type RightsChange } from '../syntax/acl-rights.ts';
import { existingFolder, readFolderName } from '../syntax/folder-name.ts';

async function change(
  session: SessionContext,
  folder: Folder,
  identifier: string,
  wanted: RightsChange,
): Promise<Completion> {
  const inactive = inactiveNamed(session, folder, identifier);
  if (inactive.some(({ rights }) => changedRights(rights, wanted) !== ''))
    throw new CommandRefused('CANNOT', 'That user was moved or removed, so these rights can only be deleted');
  for (const { guid } of inactive) await session.account.removeRights(folder, guid);
  if (inactive.length > 0) return {};
  const granteeId = granteeOf(session, folder, identifier);
  const rights = changedRights(session.store.settings.givenRights(folder.id, granteeId), wanted);
  await session.account.setRights(folder, { granteeId, rights });
  return {};
}

export const setAcl = defineCommand({
  name: 'SETACL',
  parse: (args) => ({ name: readFolderName(args), identifier: args.astring(), wanted: parseRights(args.astring()) }),
  run: (session, { name, identifier, wanted }) =>
    change(session, existingFolder(session, name, { needs: 'a' }), identifier, wanted),
});

export const deleteAcl = defineCommand({
  name: 'DELETEACL',
  parse: (args) => ({ name: readFolderName(args), identifier: args.astring() }),
  run: (session, { name, identifier }) =>
    change(session, existingFolder(session, name, { needs: 'a' }), identifier, { operation: 'replace', rights: '' }),
});
