/** Remove-Mailbox: takes a mailbox out of use, so that it can be brought back for a time. */
import { z } from 'zod';
import { peopleMethods } from '../../../copy-api/people-methods.ts';
import { declareCommand } from '../../command.ts';
import { name } from '../../schemas.ts';
import { findMailbox } from '../mailboxes.ts';

export const removeMailbox = declareCommand({
  name: 'Remove-Mailbox',
  synopsis: 'Removes a mailbox; it can be brought back for 30 days.',
  description:
    'Takes a mailbox out of use. Its sessions end, nobody can log in to it, mail to it is refused, and its addresses are free for others. Get-Mailbox -SoftDeletedMailbox lists it, and Connect-Mailbox brings it back with everything in it. After 30 days in which its storage group was served it is deleted for good.',
  parameters: () =>
    z.strictObject({
      Identity: name('The mail address, the name before its @, the display name or the GUID of the mailbox.'),
    }),
  permission: 'Recipient Administrator',
  change: { asks: true, describe: ({ Identity: identity }) => `Remove mailbox ${identity}` },
  examples: [
    { line: 'Remove-Mailbox anna@example.test', what: 'Asks, then takes the mailbox out of use.' },
    { line: 'Remove-Mailbox anna@example.test -Confirm:false', what: 'Does not ask.' },
  ],
  handler: async (context, { Identity: identity }) => {
    const { group, mailbox } = await findMailbox(context, identity);
    await context.askActiveCopy(group.name, peopleMethods.removeMailbox, { address: mailbox.address });
  },
});
