/** New-Mailbox: makes a mailbox, or those of a list, through the active copy and its log like any other change. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { declareCommand } from '../../command.ts';
import { adminLimits } from '../../limits.ts';
import { chooseStorageGroup } from '../../objects.ts';
import { fileText, lineOfText, mailAddress, name, password } from '../../schemas.ts';
import { createMailbox, mailboxColumns, mailboxRow } from '../mailboxes.ts';
import { makeMailboxes } from '../many-mailboxes.ts';
import { checkAddresses } from '../people.ts';
import { readPeopleList } from '../people-list.ts';

export const newMailbox = declareCommand({
  name: 'New-Mailbox',
  synopsis: 'Makes a mailbox, or many from a list.',
  description:
    'Makes a mailbox with its folders INBOX, Drafts, Sent, Trash, Junk and Archive. When the command succeeds, the mailbox is on every copy that the mode of the storage group names. Without a password nobody can log in. With -FromCsv it makes one for each line of a list, and the whole list is checked before. Who is there already stays as he is, so the same list can be given again.',
  parameters: () =>
    z.strictObject({
      Identity: mailAddress.describe('The mail address; its domain must be an accepted one.').optional(),
      DisplayName: lineOfText(adminLimits.nameCharacters).default('').describe('The name that people see.'),
      Password: password.optional(),
      FromCsv: fileText(
        'A list of people as a spreadsheet saves it, or as Active Directory, Exchange, Microsoft 365 or Google Workspace export it, with a line that names the columns: EmailAddress, DisplayName (or FirstName and LastName), Password, OtherAddresses, Quota, StorageGroup.',
      ).optional(),
      StorageGroup: name(
        'The storage group, as server\\name or by its name; needed only when there are several.',
      ).optional(),
    }),
  aliases: { Name: 'DisplayName', PrimarySmtpAddress: 'Identity', UserPrincipalName: 'Identity' },
  permission: 'Recipient Administrator',
  change: {
    asks: false,
    describe: ({ Identity: address, FromCsv: list }) =>
      list === undefined
        ? `Make mailbox ${address}`
        : `Make the mailboxes of the list (${readPeopleList(list).people.length})`,
  },
  columns: mailboxColumns,
  table: ['Name', 'PrimarySmtpAddress', 'ServerName', 'StorageGroup'],
  examples: [
    {
      line: "New-Mailbox anna@example.test -DisplayName 'Anna Berg' -Password secret",
      what: 'Makes a mailbox that Anna can log in to at once.',
    },
    { line: 'New-Mailbox -FromCsv people.csv', what: 'Makes the mailboxes of a whole organisation.' },
  ],
  handler: async (context, parameters) => {
    const { Identity: address, DisplayName: displayName, Password: secret, FromCsv: list } = parameters;
    if (list !== undefined) {
      if (address !== undefined || displayName !== '' || secret !== undefined) throw oneOrMany();
      const made = await makeMailboxes(context, list, parameters.StorageGroup);
      return made.map(({ group, mailbox }) => mailboxRow(group, mailbox));
    }
    if (address === undefined) throw oneOrMany();
    const group = chooseStorageGroup(await context.register(), parameters.StorageGroup);
    await checkAddresses(context, group, [address]);
    const credential = secret === undefined ? null : await context.loginCredential(secret);
    return [mailboxRow(group, await createMailbox(context, group, { address, displayName, credential }))];
  },
});

function oneOrMany(): Problem {
  return new Problem(
    'ParameterInvalid',
    'Cannot run New-Mailbox: -Identity makes one mailbox, -FromCsv alone many. Get-Help New-Mailbox says more.',
  );
}
