/** GETACL, LISTRIGHTS and MYRIGHTS (RFC 4314 3.3 to 3.5). */

import { ALL_RIGHTS } from '../../../store/mailbox-state.ts';
import { hasAny } from '../../../store/sharing/rights.ts';
import { defineCommand } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import { granteeOf, identifiersOf, printRights } from '../syntax/acl-rights.ts';
import { existingFolder, printFolderName, readFolderName } from '../syntax/folder-name.ts';
import { astring, line } from '../wire/print.ts';

export const getAcl = defineCommand({
  name: 'GETACL',
  parse: readFolderName,
  folderName: (name) => name,
  run: async (session, name) => {
    const folder = existingFolder(session, name, { needs: 'a' });
    const owner = session.store.mailboxById(folder.mailboxId);
    const entries = [...(owner ? [{ ...owner, rights: ALL_RIGHTS }] : []), ...session.account.grants(folder)];
    const identifierOf = await identifiersOf(session, entries);
    const printed = entries.map(({ guid, rights }) => `${astring(identifierOf(guid))} ${printRights(rights)}`);
    session.out.text(line(`* ACL ${printFolderName(session, name)} ${printed.join(' ')}`));
    return {};
  },
});

/** Each right can be granted separately. The owner's rights cannot be removed. */
export const listRights = defineCommand({
  name: 'LISTRIGHTS',
  parse: (args) => ({ name: readFolderName(args), identifier: args.astring() }),
  folderName: ({ name }) => name,
  run: async (session, { name, identifier }) => {
    const folder = existingFolder(session, name, { needs: 'a' });
    const { guid } = await granteeOf(session, folder, identifier);
    const isOwner = guid === session.store.mailboxById(folder.mailboxId)?.guid;
    const rights = isOwner ? printRights(ALL_RIGHTS) : `"" ${[...ALL_RIGHTS.split(''), 'c', 'd'].join(' ')}`;
    session.out.text(line(`* LISTRIGHTS ${printFolderName(session, name)} ${astring(identifier)} ${rights}`));
    return {};
  },
});

export const myRights = defineCommand({
  name: 'MYRIGHTS',
  parse: readFolderName,
  folderName: (name) => name,
  run: (session, name) => {
    const folder = existingFolder(session, name, { needs: '' });
    const rights = session.account.rightsIn(folder);
    if (!hasAny(rights, 'lrikxa')) throw new CommandRefused('NONEXISTENT', 'No such folder');
    session.out.text(line(`* MYRIGHTS ${printFolderName(session, name)} ${printRights(rights)}`));
    return {};
  },
});
