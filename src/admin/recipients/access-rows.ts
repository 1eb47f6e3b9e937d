/** How each way into or out of a mailbox is shown, and which command ends it. */
import { shellWord } from '../../base/text/shell-word.ts';
import type { AccessEntry, AccessType } from '../../copy-api/accounts/review-methods.ts';
import type { Column, Row } from '../command.ts';
import { isoTime } from '../objects.ts';

/** The parts of a command line, quoted for a shell. */
interface Words {
  /** The mailbox that the entry belongs to. */
  readonly mailbox: string;
  /** The mailbox that was asked about. */
  readonly user: string;
  readonly name: string;
  readonly guid: string | undefined;
  readonly rule: string;
}

/** Returns null if no command ends the entry without harm to another user. */
type Ending = (words: Words) => string | null;

const revoke: Ending = ({ mailbox }) => `Revoke-MailboxAccess ${mailbox}`;

/** In the order of the listing. */
const endings: Readonly<Record<AccessType, Ending>> = {
  Password: ({ mailbox }) => `Set-Mailbox ${mailbox} -AccountDisabled:true`,
  AppPassword: revoke,
  Passkey: revoke,
  SecondFactor: ({ mailbox }) => `Reset-SecondFactor ${mailbox}`,
  OpenIdLink: revoke,
  Session: (words) => (words.guid ? `Remove-MailboxPermission ${words.mailbox} -User ${words.guid}` : revoke(words)),
  MobileDevice: revoke,
  FullAccess: ({ mailbox, name }) => `Remove-MailboxPermission ${mailbox} -User ${name}`,
  ReadPermission: ({ mailbox, name }) => `Remove-MailboxPermission ${mailbox} -User ${name}`,
  FolderRight: revoke,
  PublishedCalendar: revoke,
  SendAs: ({ mailbox, name }) => `Remove-ADPermission ${mailbox} -User ${name}`,
  SendOnBehalf: ({ mailbox, name }) => `Set-Mailbox ${mailbox} -RemoveSendOnBehalfTo ${name}`,
  Forwarding: ({ mailbox }) => `Set-Mailbox ${mailbox} -ForwardingAddress none`,
  UserForwarding: revoke,
  Redirect: revoke,
  Notification: revoke,
  AutoReply: revoke,
  Script: revoke,
  IdentityAddress: revoke,
  HeldMessage: revoke,
  SenderList: revoke,
  OrganizationRedirect: () => 'Set-SieveScript',
  RuleCopy: ({ rule }) => `Disable-TransportRule ${rule}`,
  CanOpen: ({ mailbox, user }) => `Remove-MailboxPermission ${mailbox} -User ${user}`,
  CanOpenFolder: () => null,
  CanSendAs: ({ mailbox, user }) => `Remove-ADPermission ${mailbox} -User ${user}`,
  CanSendOnBehalf: ({ mailbox, user }) => `Set-Mailbox ${mailbox} -RemoveSendOnBehalfTo ${user}`,
  DelegatedRule: revoke,
  MemberOf: ({ mailbox, user }) => `Remove-DistributionGroupMember ${mailbox} -Member ${user}`,
};
const types = Object.keys(endings);

export const accessEntryColumns: readonly Column[] = [
  {
    name: 'Identity',
    type: 'text',
    description: "The mailbox; null for the organisation's script and for transport rules.",
  },
  { name: 'Type', type: 'text', description: `${types.slice(0, -1).join(', ')} or ${types.at(-1)}.` },
  { name: 'Name', type: 'text', description: 'The device, user, target, script, other mailbox or group.' },
  { name: 'Details', type: 'text', description: 'For example the folders and their rights, or the script.' },
  {
    name: 'External',
    type: 'boolean',
    description: 'Whether the target can be outside your accepted domains; null if no mail is forwarded.',
  },
  {
    name: 'SuspendedBy',
    type: 'text',
    description:
      'Why it has no effect at present: PasswordReset, Conversion, DisabledInDirectory, AccountDisabled, ExternalRedirect, CalendarPublishingEnabled, or, during an upgrade, StorageGroup. Otherwise null.',
  },
  { name: 'Since', type: 'time', description: 'When the credential was created or the session began.' },
  {
    name: 'EndWith',
    type: 'text',
    description: "The command that ends it; null for rights on another user's folders.",
  },
];

const settingNames = {
  reset: 'PasswordReset',
  conversion: 'Conversion',
  directory: 'DisabledInDirectory',
  lock: 'AccountDisabled',
  policy: 'ExternalRedirect',
  absence: 'StorageGroup',
  publishing: 'CalendarPublishingEnabled',
};

/** `user`: the address of the mailbox that was asked about. */
export function accessEntryRow(entry: AccessEntry, user = entry.mailbox): Row {
  const cause = entry.suspension ?? entry.suspendedBy;
  return {
    Identity: user || null,
    Type: entry.type,
    Name: printable(entry.name),
    Details: printable(entry.details ?? ''),
    External: entry.isExternal ?? null,
    SuspendedBy: cause === undefined ? null : settingNames[cause],
    Since: isoTime(entry.sinceMs ?? null),
    EndWith: endingOf(entry, user),
  };
}

export function endingOf(
  { type, mailbox, name, guid, includedScript, throughGroup, transportRule = '' }: AccessEntry,
  user: string,
): string | null {
  const words = {
    mailbox: pastedWord(mailbox),
    user: pastedWord(user),
    name: pastedWord(name),
    guid,
    rule: pastedWord(transportRule),
  };
  if (throughGroup !== undefined) return endings.MemberOf({ ...words, mailbox: pastedWord(throughGroup) });
  if (includedScript === undefined) return endings[type](words);
  return `Remove-SieveScript ${pastedWord(includedScript)} -Mailbox ${words.mailbox}`;
}

export function inListingOrder(entries: readonly AccessEntry[]): readonly AccessEntry[] {
  return entries.toSorted((one, other) => types.indexOf(one.type) - types.indexOf(other.type));
}

/** An attacker chooses these names, and must not be able to reorder or hide text in a terminal. */
export function printable(text: string): string {
  return text.replace(/[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu, '?');
}

/** Administrators paste these commands into a shell. */
function pastedWord(text: string): string {
  return shellWord(printable(text));
}
