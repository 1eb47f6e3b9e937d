/** SETACL and DELETEACL (RFC 4314 3.1, 3.2). The owner always keeps all rights. */

import type { Folder } from '../../../store/mail-types.ts';
import { type Completion, defineCommand } from '../command.ts';
import type { SessionContext } from '../session-context.ts';
import { changedRights, granteeOf, parseRights, type RightsChange } from '../syntax/acl-rights.ts';
import { existingFolder, readFolderName } from '../syntax/folder-name.ts';

async function change(
  session: SessionContext,
  folder: Folder,
  identifier: string,
  wanted: RightsChange,
): Promise<Completion> {
  const grantee = await granteeOf(session, folder, identifier);
  const before = session.account.grants(folder).find(({ guid }) => guid === grantee.guid)?.rights ?? '';
  await session.account.setRights(folder, { ...grantee, rights: changedRights(before, wanted) });
  return {};
}

export const setAcl = defineCommand({
  name: 'SETACL',
  parse: (args) => ({ name: readFolderName(args), identifier: args.astring(), wanted: parseRights(args.astring()) }),
  folderName: ({ name }) => name,
  run: (session, { name, identifier, wanted }) =>
    change(session, existingFolder(session, name, { needs: 'a' }), identifier, wanted),
});

export const deleteAcl = defineCommand({
  name: 'DELETEACL',
  parse: (args) => ({ name: readFolderName(args), identifier: args.astring() }),
  folderName: ({ name }) => name,
  run: (session, { name, identifier }) =>
    change(session, existingFolder(session, name, { needs: 'a' }), identifier, { operation: 'replace', rights: '' }),
});
