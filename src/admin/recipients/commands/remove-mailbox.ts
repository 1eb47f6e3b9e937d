/** Remove-Mailbox: takes a mailbox out of use, so that it can be brought back for a time, or erases it. */

import { z } from 'zod';
import { recipientMethods } from '../../../copy-api/recipient-methods.ts';
import { declareCommand } from '../../command.ts';
import { currentDomainIds } from '../../hosting/domain-owners.ts';
import { checkRemoval } from '../../policy-storage/named-recipients.ts';
import { flag, mailboxIdentity } from '../../schemas.ts';
import { eraseMailbox, guidToErase } from '../erasure/erase-mailbox.ts';
import { erasureColumns, remainingData } from '../erasure/remaining-data.ts';
import { findMailbox } from '../mailboxes.ts';
import { bindPostmaster } from '../postmaster.ts';

export const removeMailbox = declareCommand({
  name: 'Remove-Mailbox',
  synopsis: "Removes a user's mailbox; it can be restored for 30 days, unless it is erased.",
  description:
    'Soft-deletes a mailbox. Its sessions are closed, its logins and mail are rejected, and its addresses can be reused. Get-Mailbox -SoftDeletedMailbox lists it, and Connect-Mailbox restores it with all its contents. It is deleted permanently after its storage group has been online for 30 days. A mailbox is refused while it is on litigation hold, or a transport rule copies mail to it. With -Permanent, every storage group must be online; the copies wipe their files in the background, and the result lists what remains elsewhere.',
  parameters: () =>
    z.strictObject({
      Identity: mailboxIdentity,
      Permanent: flag(
        'Erases the mailbox, also a removed one, from the files of every copy. Only for a Server Administrator.',
      ),
    }),
  permission: 'Recipient Administrator',
  serverOnlyUse: (given) => (given['Permanent'] === true ? 'erase a mailbox' : undefined),
  confinedTo: 'domains',
  unboundOnly: ['Permanent'],
  prepare: bindPostmaster,
  change: {
    asks: true,
    describe: ({ Identity: identity, Permanent: erases }) =>
      erases ? `Erase mailbox ${identity} and all its mail; this cannot be undone` : `Remove mailbox ${identity}`,
  },
  columns: erasureColumns,
  table: ['StorageGroup', 'Location', 'Status', 'Until', 'Detail'],
  examples: [
    { line: 'Remove-Mailbox anna@example.test', what: 'Removes the mailbox after confirmation.' },
    { line: 'Remove-Mailbox anna@example.test -Confirm:false', what: 'Skips the confirmation.' },
    { line: 'Remove-Mailbox anna@example.test -Permanent', what: 'Erases it, and lists what remains.' },
  ],
  handler: async (context, { Identity: identity, Permanent: erases }) => {
    if (erases) {
      const guid = await guidToErase(context, identity);
      await checkRemoval(context, { guid, address: identity });
      await eraseMailbox(context, guid);
      context.reportProgress(`The copies are wiping their files. Get-MailboxErasure ${guid} shows their progress`);
      return await remainingData(context, guid);
    }
    const { group, mailbox } = await findMailbox(context, identity);
    await checkRemoval(context, mailbox);
    await context.askActiveCopy(group.name, recipientMethods.removeMailbox, {
      address: mailbox.address,
      ...(await currentDomainIds(context)),
    });
    return [];
  },
});
