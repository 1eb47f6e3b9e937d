/** Connect-Mailbox: brings a removed mailbox back, as it was called or under another address. */

import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { isUniqueName } from '../../../copy-api/mailbox-names.ts';
import { peopleMethods } from '../../../copy-api/people-methods.ts';
import { declareCommand } from '../../command.ts';
import { listAll } from '../../each-storage-group.ts';
import { roomFor } from '../../hosting/domain-use.ts';
import { mailAddress, name } from '../../schemas.ts';
import { findMailbox, mailboxColumns, mailboxRow, selectNamed } from '../mailboxes.ts';
import { checkAddresses, type FoundRemoved, removedMailboxesIn } from '../people.ts';

export const connectMailbox = declareCommand({
  name: 'Connect-Mailbox',
  synopsis: "Restores (undeletes) a user's removed mailbox.",
  description:
    'Restores a mailbox removed with Remove-Mailbox, with its folders, messages, quotas and password. Without -User it regains its primary address and any aliases that are still free.',
  parameters: () =>
    z.strictObject({
      Identity: name('The former mail address, the display name or the GUID of the removed mailbox.'),
      User: mailAddress.describe('Its new and only mail address.').optional(),
    }),
  aliases: { PrimarySmtpAddress: 'User' },
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: { asks: false, describe: ({ Identity: identity }) => `Restore mailbox ${identity}` },
  columns: mailboxColumns,
  table: ['Name', 'PrimarySmtpAddress', 'ServerName', 'StorageGroup'],
  examples: [
    { line: 'Connect-Mailbox anna@example.test', what: 'Restores the mailbox as it was.' },
    {
      line: 'Connect-Mailbox anna@example.test -User anna.former@example.test',
      what: 'Restores it under another address, because the old one has been reused.',
    },
  ],
  handler: async (context, { Identity: identity, User: address = null }) => {
    const removed = await listAll(context, removedMailboxesIn, isUniqueName(identity));
    const { group, mailbox } = onlyOne(selectNamed(removed, identity), identity);
    await checkAddresses(context, group, [address ?? mailbox.address]);
    const within = await roomFor(context, group, address ?? mailbox.address);
    await context.askActiveCopy(group.name, peopleMethods.connectMailbox, { guid: mailbox.guid, address, ...within });
    const found = await findMailbox(context, mailbox.guid);
    return [mailboxRow(found.group, found.mailbox)];
  },
});

function onlyOne(found: readonly FoundRemoved[], identity: string): FoundRemoved {
  const [first] = found;
  if (first === undefined)
    throw new Problem(
      'MailboxNotFound',
      `Cannot find a removed mailbox ${identity}: there is none. Get-Mailbox -SoftDeletedMailbox lists all.`,
    );
  if (found.length === 1) return first;
  const guids = found.map(({ mailbox }) => mailbox.guid).join(', ');
  throw new Problem('ParameterInvalid', `Cannot tell which mailbox ${identity} is: give one of the GUIDs ${guids}.`);
}
