/** Add-MailboxFolderPermission: shares a calendar or address book, or changes the level of a share. */
import { z } from 'zod';
import { SHARE_ROLES } from '../../../mail/share-levels.ts';
import { declareCommand } from '../../command.ts';
import { addShare, shareColumns, shareParameters } from '../access/collection-shares.ts';

export const addMailboxFolderPermission = declareCommand({
  name: 'Add-MailboxFolderPermission',
  synopsis: 'Shares a calendar or address book with a user or group.',
  description:
    "Works for users, shared mailboxes and rooms, across storage groups and within one customer. It also changes the level of an existing share, as Exchange's Set-MailboxFolderPermission does. A group's share applies to its current members. Private events show only their times.",
  parameters: () =>
    z.strictObject({
      ...shareParameters,
      AccessRights: z
        .enum(Object.values(SHARE_ROLES))
        .describe('AvailabilityOnly: only the times, of a calendar. Reviewer: read. Editor: read and write.'),
    }),
  positional: ['Identity', 'User', 'AccessRights'],
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: {
    asks: false,
    describe: ({ Identity: identity, User: user, AccessRights: role }) => `Share ${identity} with ${user} as ${role}`,
  },
  columns: shareColumns,
  examples: [
    {
      line: 'Add-MailboxFolderPermission room1@example.test:/Calendar -User staff@example.test -AccessRights Reviewer',
      what: "The members of staff@example.test may read the room's calendar.",
    },
  ],
  handler: async (context, given) => [await addShare(context, given.Identity, given.User, given.AccessRights)],
});
