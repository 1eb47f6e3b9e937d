/** Set-Mailbox: a mailbox's name and addresses, who gets its mail, what it may hold, and its password. */
import { z } from 'zod';
import { Problem } from '../../base/problem.ts';
import { declareCommand } from '../command.ts';
import type { AdminContext } from '../context.ts';
import { changeForwarding, takersNamed } from '../mail-takers.ts';
import { givenLimits, limitParameters, retentionParameter } from '../mailbox-limits.ts';
import { type FoundMailbox, findMailbox, setCredential, setLimits } from '../mailboxes.ts';
import { givenNames, nameParameters } from '../name-parameters.ts';
import { type Forwarding, renameMailbox } from '../people.ts';
import { flag, name, password } from '../schemas.ts';

export const setMailbox = declareCommand({
  name: 'Set-Mailbox',
  synopsis: 'Sets the name, the addresses, the forwarding, the limits and the password of a mailbox.',
  description:
    'Changes what is given; the rest stays as it is. Mail to every address reaches the mailbox, and each of them is good for a login. For limits, default takes a setting back, so that the storage group decides (Set-MailboxDatabase). Above a limit, mail from outside is refused with 452 4.2.2, and APPEND and COPY with OVERQUOTA. Deleted items do not count.',
  parameters: () =>
    z.strictObject({
      Identity: name('The mail address, the name before its @, the display name or the GUID of the mailbox.'),
      ...nameParameters,
      ...limitParameters,
      RetainDeletedItemsFor: retentionParameter.describe(
        'Days for which deleted items can be got back; 0 keeps none, default asks the storage group.',
      ),
      ForwardingAddress: name(
        'Who gets its mail from now on: a mailbox, a group, or an address in another domain; none takes it back.',
      ).optional(),
      DeliverToMailboxAndForward: z
        .boolean()
        .describe('Whether its own inbox gets what is forwarded, too; false unless it was said.')
        .optional(),
      Password: password.optional(),
      RemovePassword: flag(
        'Takes the password away. Then the one in the LDAP directory counts (Set-LdapDirectory); without it nobody can log in.',
      ),
    }),
  positional: ['Identity'],
  permission: 'Recipient Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Change the settings of mailbox ${identity}` },
  columns: [],
  table: [],
  examples: [
    {
      line: 'Set-Mailbox anna@example.test -AddEmailAddress info@example.test,sales@example.test',
      what: 'Anna gets the mail to these addresses too.',
    },
    {
      line: 'Set-Mailbox anna@example.test -PrimarySmtpAddress anna.berg@example.test',
      what: 'Anna is called so from now on; mail to the old address still reaches her.',
    },
    {
      line: 'Set-Mailbox anna@example.test -IssueWarningQuota 900MB -ProhibitSendReceiveQuota 1GB',
      what: 'Warns at 900 MB and takes nothing more at 1 GB.',
    },
    {
      line: 'Set-Mailbox anna@example.test -ForwardingAddress bo@example.test -DeliverToMailboxAndForward:true',
      what: 'Bo gets a copy of all mail to Anna.',
    },
    { line: 'Set-Mailbox anna@example.test -RetainDeletedItemsFor 30', what: 'Keeps deleted items for 30 days.' },
    {
      line: 'Set-Mailbox anna@example.test -RemovePassword',
      what: 'From now on her password in the LDAP directory counts.',
    },
    { line: 'Set-Mailbox anna@example.test -Password secret', what: 'Anna logs in with this password from now on.' },
  ],
  handler: async (context, { Identity: identity, ...given }) => {
    const { RetainDeletedItemsFor: retentionDays, Password: secret, RemovePassword: removesPassword } = given;
    if (secret !== undefined && removesPassword)
      throw new Problem('ParameterInvalid', 'Cannot set a password and take it away: give one of the two.');
    const found = await findMailbox(context, identity);
    const names = givenNames(given);
    const limits = givenLimits({ ...given, retentionDays });
    const forwarding = await givenForwarding(context, found, given);
    const isOther = secret !== undefined || removesPassword || names !== undefined || forwarding !== undefined;
    // The password first: a login by the new address then has it already.
    if (secret !== undefined) await setCredential(context, found, await context.loginCredential(secret));
    if (removesPassword) await setCredential(context, found, null);
    if (!isOther || Object.keys(limits).length > 0)
      await setLimits(context, found.group, { address: found.mailbox.address, limits });
    if (forwarding !== undefined) await changeForwarding(context, found, forwarding);
    if (names !== undefined) await renameMailbox(context, found, names);
    return [];
  },
});

/** Undefined when nothing of it is given. */
async function givenForwarding(
  context: AdminContext,
  { group, mailbox: { address } }: FoundMailbox,
  given: { ForwardingAddress?: string | undefined; DeliverToMailboxAndForward?: boolean | undefined },
): Promise<Forwarding | undefined> {
  const { ForwardingAddress: identity, DeliverToMailboxAndForward: keepsCopy } = given;
  if (identity === undefined && keepsCopy === undefined) return undefined;
  const keeping = keepsCopy === undefined ? {} : { keepsCopy };
  if (identity === undefined) return keeping;
  if (NOBODY.test(identity)) return { to: null, ...keeping };
  const { addresses, ...places } = await takersNamed(context, { group, address }, [identity]);
  return { to: addresses[0] ?? null, ...keeping, ...places };
}

/** PowerShell's word works in quotes. */
const NOBODY = /^(none|\$null)$/i;
