/** Remove-Mailbox: takes a mailbox out of use, so that it can be brought back for a time. */
import { z } from 'zod';
import { recipientMethods } from '../../../copy-api/recipient-methods.ts';
import { declareCommand } from '../../command.ts';
import { currentDomainIds } from '../../hosting/domain-owners.ts';
import { mailboxIdentity } from '../../schemas.ts';
import { findMailbox } from '../mailboxes.ts';
import { bindPostmaster } from '../postmaster.ts';

export const removeMailbox = declareCommand({
  name: 'Remove-Mailbox',
  synopsis: "Removes a user's mailbox; it can be restored for 30 days.",
  description:
    'Soft-deletes a mailbox. Its sessions are closed, its logins and mail are rejected, and its addresses can be reused. Get-Mailbox -SoftDeletedMailbox lists it, and Connect-Mailbox restores it with all its contents. It is deleted permanently after its storage group has been online for 30 days.',
  parameters: () =>
    z.strictObject({
      Identity: mailboxIdentity,
    }),
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  prepare: bindPostmaster,
  change: { asks: true, describe: ({ Identity: identity }) => `Remove mailbox ${identity}` },
  examples: [
    { line: 'Remove-Mailbox anna@example.test', what: 'Removes the mailbox after confirmation.' },
    { line: 'Remove-Mailbox anna@example.test -Confirm:false', what: 'Skips the confirmation.' },
  ],
  handler: async (context, { Identity: identity }) => {
    const { group, mailbox } = await findMailbox(context, identity);
    await context.askActiveCopy(group.name, recipientMethods.removeMailbox, {
      address: mailbox.address,
      ...(await currentDomainIds(context)),
    });
  },
});
