/** Get-MailboxCalendarFolder: which calendars of a mailbox are published. */
import { z } from 'zod';
import { declareCommand } from '../command.ts';
import { calendarIdentity, publicationColumns, publicationRows } from './published-calendars.ts';

export const getMailboxCalendarFolder = declareCommand({
  name: 'Get-MailboxCalendarFolder',
  synopsis: 'Shows whether a calendar is published.',
  description:
    'With a mailbox alone, it lists all its calendars. It omits the URL, which opens the calendar. Set-MailboxCalendarFolder -PublishEnabled:true shows that, and is audited.',
  parameters: () => z.strictObject({ Identity: calendarIdentity }),
  permission: 'View-Only Administrator',
  confinedTo: 'domains',
  columns: publicationColumns,
  examples: [{ line: 'Get-MailboxCalendarFolder anna@example.test', what: "Lists Anna's calendars." }],
  handler: (context, { Identity: identity }) => publicationRows(context, identity),
});
