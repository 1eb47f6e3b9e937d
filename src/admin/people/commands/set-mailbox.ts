/** Set-Mailbox: a mailbox's name and addresses, who gets its mail, what it may hold, and its password. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { peopleMethods } from '../../../copy-api/people-methods.ts';
import { limitSettings, mailboxSettings } from '../../../settings/mailbox-settings.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { flag, name, password } from '../../schemas.ts';
import { allowedSettings, givenSettings, settingParameters } from '../../setting-parameters.ts';
import { warnOfAppPasswords } from '../app-passwords.ts';
import { changeForwarding, recipientsNamed } from '../further-recipients.ts';
import { unbindMailbox } from '../ldap-directory.ts';
import { type FoundMailbox, findMailbox, lockAccount, setCredential, setLimits, setShared } from '../mailboxes.ts';
import { givenNames, nameParameters } from '../name-parameters.ts';
import { warnOfPasskeys } from '../passkeys.ts';
import { type Forwarding, renameMailbox } from '../people.ts';
import { bindPostmaster } from '../postmaster.ts';

export const setMailbox = declareCommand({
  name: 'Set-Mailbox',
  synopsis: "Sets a user's name, aliases, forwarding and quota; resets the password; locks the account.",
  description:
    "Omitted settings are unchanged. Every address of the mailbox receives mail and works as a login. For quotas, default reverts to the storage group's setting (Set-MailboxDatabase). Over quota, incoming mail is refused with 452 4.2.2, and APPEND and COPY with OVERQUOTA. Deleted items do not count.",
  parameters: () =>
    z.strictObject({
      Identity: name('The mailbox: its mail address, local part, display name or GUID.'),
      ...nameParameters,
      ...settingParameters(limitSettings),
      ...settingParameters(mailboxSettings),
      ForwardingAddress: name(
        'Where to forward its mail: a mailbox, a group or an external address; none stops forwarding.',
      ).optional(),
      DeliverToMailboxAndForward: z
        .boolean()
        .describe('Whether the mailbox also keeps a copy of forwarded mail; initially false.')
        .optional(),
      AccountDisabled: z
        .boolean()
        .describe(
          'true locks the account: logins are refused, open connections are closed and its outgoing mail is held; it still receives mail. false unlocks it.',
        )
        .optional(),
      Type: z
        .enum(['Regular', 'Shared'])
        .describe('Converts the mailbox. A shared one loses its password and app passwords, and nobody logs in as it.')
        .optional(),
      Password: password.optional(),
      ResetDirectoryBinding: flag(
        'Unlinks the mailbox from its LDAP entry. It then belongs to the directory user with its address, unless that user has another mailbox.',
      ),
      RemovePassword: flag(
        'Removes the local password. The LDAP password then applies (Set-LdapDirectory); without one the user cannot log in.',
      ),
    }),
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  unboundOnly: ['RetainDeletedItemsFor', 'ExternalRecipientsPerHour', 'ExternalRecipientsPerDay', 'ExternalRedirect'],
  prepare: bindPostmaster,
  change: { asks: false, describe: ({ Identity: identity }) => `Change the settings of mailbox ${identity}` },
  examples: [
    {
      line: 'Set-Mailbox anna@example.test -AddEmailAddress info@example.test,sales@example.test',
      what: 'Adds two aliases for Anna.',
    },
    {
      line: 'Set-Mailbox anna@example.test -PrimarySmtpAddress anna.berg@example.test',
      what: "Changes Anna's primary address; the old one becomes an alias.",
    },
    {
      line: 'Set-Mailbox anna@example.test -IssueWarningQuota 900MB -ProhibitSendReceiveQuota 1GB',
      what: 'Warns at 900 MB and refuses mail at 1 GB.',
    },
    {
      line: 'Set-Mailbox anna@example.test -ForwardingAddress bo@example.test -DeliverToMailboxAndForward:true',
      what: 'Bo gets a copy of all mail to Anna.',
    },
    { line: 'Set-Mailbox anna@example.test -RetainDeletedItemsFor 30', what: 'Keeps deleted items for 30 days.' },
    {
      line: 'Set-Mailbox anna@example.test -RemovePassword',
      what: 'Switches her to her LDAP password.',
    },
    {
      line: 'Set-Mailbox anna@example.test -AccountDisabled:true',
      what: 'Locks her account; she still receives mail.',
    },
    { line: 'Set-Mailbox info@example.test -Type Shared', what: 'Converts it to a shared mailbox.' },
    { line: 'Set-Mailbox anna@example.test -Password secret', what: "Resets Anna's password." },
  ],
  handler: async (context, { Identity: identity, ...given }) => {
    const { Password: secret, RemovePassword: removesPassword } = given;
    if (secret !== undefined && removesPassword)
      throw new Problem('ParameterInvalid', 'Cannot both set and remove a password: give one of the two.');
    const found = await findMailbox(context, identity);
    const isShared = given.Type === undefined ? found.mailbox.isShared === true : given.Type === 'Shared';
    if (secret !== undefined && isShared)
      throw new Problem('MailboxIsShared', `Cannot set a password: ${identity} would be shared. Use -Type Regular.`);
    const names = givenNames(given);
    const limits = givenSettings(limitSettings, given);
    const wished = givenSettings(mailboxSettings, given);
    const settings = allowedSettings(await context.register(), mailboxSettings, wished, `Cannot change ${identity}`);
    const forwarding = await givenForwarding(context, found, given);
    const { AccountDisabled: isLocked } = given;
    const isOther =
      removesPassword ||
      Object.keys(wished).length > 0 ||
      [secret, names, forwarding, isLocked, given.Type].some((each) => each !== undefined);
    // Locked before the password changes and unlocked after it, so that the old one opens nothing in between.
    if (isLocked === true) await lockAccount(context, found, true);
    if (given.Type !== undefined) await setShared(context, found, isShared);
    if (secret !== undefined) for (const warn of [warnOfAppPasswords, warnOfPasskeys]) await warn(context, found);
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
