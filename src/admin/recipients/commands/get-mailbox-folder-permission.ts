/** Get-MailboxFolderPermission: with whom calendars and address books are shared. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { shareColumns, shareParameters, shareRows } from '../access/collection-shares.ts';

export const getMailboxFolderPermission = declareCommand({
  name: 'Get-MailboxFolderPermission',
  synopsis: 'Shows with whom a calendar or address book is shared.',
  description:
    'Lists the shares that the user or an administrator has granted. With a mailbox alone, it lists all its calendars and address books. Get-MailboxAccess shows the rights on mail folders.',
  parameters: () => z.strictObject({ Identity: shareParameters.Identity }),
  permission: 'View-Only Administrator',
  confinedTo: 'domains',
  columns: shareColumns,
  examples: [
    { line: 'Get-MailboxFolderPermission anna@example.test', what: "Lists Anna's calendars and address books." },
  ],
  handler: (context, { Identity: identity }) => shareRows(context, identity),
});
