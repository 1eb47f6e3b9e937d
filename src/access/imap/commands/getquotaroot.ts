/** GETQUOTAROOT (RFC 9208 4.1.3): the limits that apply to a folder, and their usage. */
import { defineCommand } from '../command.ts';
import { existingFolder, printFolderName, readFolderName } from '../syntax/folder-name.ts';
import { printQuota, quotaRootOf } from '../syntax/quota-lines.ts';
import { astring, line } from '../wire/print.ts';

export const getQuotaRoot = defineCommand({
  name: 'GETQUOTAROOT',
  parse: readFolderName,
  folderName: (name) => name,
  run: (session, name) => {
    const { mailboxId } = existingFolder(session, name, { needs: 'r' });
    const root = quotaRootOf(session, mailboxId);
    const roots = root === undefined ? '' : ` ${astring(root)}`;
    session.out.text(line(`* QUOTAROOT ${printFolderName(session, name)}${roots}`));
    if (root !== undefined) session.out.text(printQuota(session, mailboxId, root));
    return {};
  },
});
