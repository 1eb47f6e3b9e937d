/** The commands for published calendars. */
export { getMailboxCalendarFolder } from './get-mailbox-calendar-folder.ts';
export { setMailboxCalendarFolder } from './set-mailbox-calendar-folder.ts';
