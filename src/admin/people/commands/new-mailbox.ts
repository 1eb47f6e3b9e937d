/** New-Mailbox: makes a mailbox, or those of a list, through the active copy and its log like any other change. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { declareCommand } from '../../command.ts';
import { adminLimits } from '../../limits.ts';
import { placeRecipient } from '../../placement/place-mailboxes.ts';
import { fileText, flag, lineOfText, mailAddress, name, password } from '../../schemas.ts';
import { withAddresses } from '../claimed-addresses.ts';
import { createMailbox, createSharedMailbox, mailboxColumns, mailboxRow } from '../mailboxes.ts';
import { makeMailboxes } from '../many-mailboxes.ts';
import { readPeopleList } from '../people-list.ts';

export const newMailbox = declareCommand({
  name: 'New-Mailbox',
  synopsis: "Creates a user's mailbox or a shared one, or many from a CSV file.",
  description:
    'Creates a mailbox with the folders INBOX, Drafts, Sent, Trash, Junk and Archive. On success, the mailbox is on every copy that the replication mode requires. Without a password the user cannot log in. With -FromCsv, validates the whole file and then creates one mailbox per row. Existing users are left unchanged, so the same file can be run again.',
  parameters: () =>
    z.strictObject({
      Identity: mailAddress.describe('The mail address, in an accepted domain.').optional(),
      DisplayName: lineOfText(adminLimits.nameCharacters).default('').describe('The name that users see.'),
      Password: password.optional(),
      Shared: flag('Creates a shared mailbox: it has no password, and users open it by Add-MailboxPermission.'),
      FromCsv: fileText(
        'A CSV file of users from a spreadsheet, Active Directory, Exchange, Microsoft 365 or Google Workspace, with a header row: EmailAddress, DisplayName (or FirstName and LastName), Password, OtherAddresses, Quota, StorageGroup.',
      ).optional(),
      StorageGroup: name(
        'The storage group, as server\\name or by name. Default: chosen by space and load, keeping a domain together.',
      ).optional(),
    }),
  aliases: { Name: 'DisplayName', PrimarySmtpAddress: 'Identity', UserPrincipalName: 'Identity' },
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  unboundOnly: ['StorageGroup'],
  change: {
    asks: false,
    describe: ({ Identity: address, FromCsv: list }) =>
      list === undefined
        ? `Make mailbox ${address}`
        : `Create the mailboxes of the list (${readPeopleList(list).people.length})`,
  },
  columns: mailboxColumns,
  table: ['Name', 'PrimarySmtpAddress', 'ServerName', 'StorageGroup'],
  examples: [
    {
      line: "New-Mailbox anna@example.test -DisplayName 'Anna Berg' -Password secret",
      what: 'Creates a mailbox that Anna can log in to immediately.',
    },
    { line: 'New-Mailbox info@example.test -Shared', what: 'Creates a mailbox that several users will read.' },
    { line: 'New-Mailbox -FromCsv people.csv', what: 'Creates the mailboxes of a whole organisation.' },
  ],
  handler: async (context, parameters) => {
    const { Identity: address, DisplayName: displayName, Password: secret, FromCsv: list } = parameters;
    if (list !== undefined) {
      if (address !== undefined || displayName !== '' || secret !== undefined || parameters.Shared) throw oneOrMany();
      const made = await makeMailboxes(context, list, parameters.StorageGroup);
      return made.map(({ group, mailbox }) => mailboxRow(group, mailbox));
    }
    if (address === undefined) throw oneOrMany();
    if (parameters.Shared && secret !== undefined)
      throw new Problem('ParameterInvalid', `Cannot create ${address}: a shared mailbox has no password. Omit it.`);
    const group = await placeRecipient(
      context,
      { address, staysWithDomain: parameters.Shared },
      parameters.StorageGroup,
    );
    const credential = secret === undefined ? null : await context.loginCredential(secret);
    const mailbox = await withAddresses(context, { group, needed: [address] }, () =>
      parameters.Shared
        ? createSharedMailbox(context, group, { address, displayName })
        : createMailbox(context, group, { address, displayName, credential }),
    );
    return [mailboxRow(group, mailbox)];
  },
});

function oneOrMany(): Problem {
  return new Problem(
    'ParameterInvalid',
    'Cannot run New-Mailbox: -Identity creates one mailbox, -FromCsv alone many. Get-Help New-Mailbox says more.',
  );
}
