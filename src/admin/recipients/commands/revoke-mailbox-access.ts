/** Revoke-MailboxAccess: ends everything that somebody with the user's password could have set up. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { name } from '../../schemas.ts';
import { accessEntryColumns, accessEntryRow, inListingOrder } from '../access/access-rows.ts';
import { accessAfter, warnOfRemainingAccess } from '../access/remaining-access.ts';
import { endUserAccess } from '../access/revoke-access.ts';
import { findMailbox } from '../mailboxes.ts';

const columns = accessEntryColumns.filter((column) => !/^(SuspendedBy|EndWith)$/.test(column.name));

export const revokeMailboxAccess = declareCommand({
  name: 'Revoke-MailboxAccess',
  synopsis: "Ends everything that an attacker could have set up with a user's password.",
  description:
    "Removes app passwords, passkeys and folder rights, closes the user's sessions, and turns off the user's own forwarding, rules and automatic replies. Scripts are kept for inspection with Get-SieveScript. The password and what administrators have granted stay, and are named in warnings. The result lists what was ended.",
  parameters: () =>
    z.strictObject({ Identity: name('The mailbox: its mail address, local part, display name or GUID.') }),
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: {
    asks: true,
    describe: ({ Identity: identity }) =>
      `End the app passwords, passkeys, sessions, folder rights, own forwarding, rules and automatic replies of ${identity}`,
  },
  columns,
  table: ['Type', 'Name', 'Details'],
  examples: [{ line: 'Revoke-MailboxAccess anna@example.test', what: "Cleans up after Anna's password was stolen." }],
  handler: async (context, { Identity: identity }) => {
    const found = await findMailbox(context, identity);
    const ended = await endUserAccess(context, found);
    await warnOfRemainingAccess(context, found, accessAfter.revocation);
    return inListingOrder(ended).map((entry) => {
      const { SuspendedBy: _suspendedBy, EndWith: _endWith, ...row } = accessEntryRow(entry);
      return row;
    });
  },
});
