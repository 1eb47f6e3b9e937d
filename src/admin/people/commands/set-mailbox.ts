/** Set-Mailbox: a mailbox's name and addresses, who gets its mail, what it may hold, and its password. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { peopleMethods } from '../../../copy-api/people-methods.ts';
import { limitSettings, mailboxSettings } from '../../../settings/mailbox-settings.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { flag, name, password } from '../../schemas.ts';
import { allowedSettings, givenSettings, settingParameters } from '../../setting-parameters.ts';
import { changeForwarding, recipientsNamed } from '../further-recipients.ts';
import { unbindMailbox } from '../ldap-directory.ts';
import { type FoundMailbox, findMailbox, lockAccount, setCredential, setLimits } from '../mailboxes.ts';
import { givenNames, nameParameters } from '../name-parameters.ts';
import { type Forwarding, renameMailbox } from '../people.ts';

export const setMailbox = declareCommand({
  name: 'Set-Mailbox',
  synopsis: 'Sets the name, the addresses, the forwarding, the limits and the password of a mailbox.',
  description:
    'Changes what is given; the rest stays as it is. Mail to every address reaches the mailbox, and each of them is good for a login. For limits, default takes a setting back, so that the storage group decides (Set-MailboxDatabase). Above a limit, mail from outside is refused with 452 4.2.2, and APPEND and COPY with OVERQUOTA. Deleted items do not count.',
  parameters: () =>
    z.strictObject({
      Identity: name('The mail address, the name before its @, the display name or the GUID of the mailbox.'),
      ...nameParameters,
      ...settingParameters(limitSettings),
      ...settingParameters(mailboxSettings),
      ForwardingAddress: name(
        'Who gets its mail from now on: a mailbox, a group, or an address in another domain; none takes it back.',
      ).optional(),
      DeliverToMailboxAndForward: z
        .boolean()
        .describe('Whether its own inbox gets what is forwarded, too; false unless it was said.')
        .optional(),
      AccountDisabled: z
        .boolean()
        .describe(
          'true locks the account: nobody logs in, open connections end, what it has submitted is held, and mail still comes. false unlocks it.',
        )
        .optional(),
      Password: password.optional(),
      ResetDirectoryBinding: flag(
        'Forgets whose mailbox it is in the LDAP directory. It becomes that of whoever has its address there, if he has no other.',
      ),
      RemovePassword: flag(
        'Takes the password away. Then the one in the LDAP directory counts (Set-LdapDirectory); without it nobody can log in.',
      ),
    }),
  permission: 'Recipient Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Change the settings of mailbox ${identity}` },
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
    { line: 'Set-Mailbox anna@example.test -AccountDisabled:true', what: 'Locks her account; her mail still comes.' },
    { line: 'Set-Mailbox anna@example.test -Password secret', what: 'Anna logs in with this password from now on.' },
  ],
  handler: async (context, { Identity: identity, ...given }) => {
    const { Password: secret, RemovePassword: removesPassword } = given;
    if (secret !== undefined && removesPassword)
      throw new Problem('ParameterInvalid', 'Cannot set a password and take it away: give one of the two.');
    const found = await findMailbox(context, identity);
    const names = givenNames(given);
    const limits = givenSettings(limitSettings, given);
    const wished = givenSettings(mailboxSettings, given);
    const settings = allowedSettings(await context.register(), mailboxSettings, wished, `Cannot change ${identity}`);
    const forwarding = await givenForwarding(context, found, given);
    const { AccountDisabled: isLocked } = given;
    const isOther =
      removesPassword ||
      Object.keys(wished).length > 0 ||
      [secret, names, forwarding, isLocked].some((each) => each !== undefined);
    // Locked before the password changes and unlocked after it, so that the old one opens nothing in between.
    if (isLocked === true) await lockAccount(context, found, true);
    // The password first: a login by the new address then has it already.
    if (secret !== undefined) await setCredential(context, found, await context.loginCredential(secret));
    if (removesPassword) await setCredential(context, found, null);
    if (isLocked === false) await lockAccount(context, found, false);
    if (!(isOther || given.ResetDirectoryBinding) || Object.keys(limits).length > 0)
      await setLimits(context, found.group, { address: found.mailbox.address, limits });
    if (Object.keys(settings).length > 0)
      await context.askActiveCopy(found.group.name, peopleMethods.setSettings, {
        address: found.mailbox.address,
        settings,
      });
    if (forwarding !== undefined) await changeForwarding(context, found, forwarding);
    if (given.ResetDirectoryBinding) await unbindMailbox(context, found.group.name, found.mailbox.address);
    if (names !== undefined) await renameMailbox(context, found, names);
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
  const { addresses, ...places } = await recipientsNamed(context, { group, address }, [identity]);
  return { to: addresses[0] ?? null, ...keeping, ...places };
}

/** PowerShell's word works in quotes. */
const NOBODY = /^(none|\$null)$/i;
