/** The message that tells an owner what has changed, when, by which way, and what to do about it. */
import { formatMessageDate } from '../../mail/internal-date.ts';
import { oneLine, printNotice, type ReplyStamp } from '../../mail/sieve/replies.ts';
import { MAX_NOTICE_LINES } from '../limits.ts';
import type { ChangeSource } from '../mail-types.ts';

export interface Notice {
  readonly address: string;
  readonly changes: readonly [AccessChange, ...AccessChange[]];
  readonly source: ChangeSource;
  /** The day's limit is reached with this notice. */
  readonly isLast: boolean;
}

const SUBJECTS = {
  password: 'Your password was changed',
  suspension: 'Some access to your account was suspended',
  'app-password': 'An app password was added to your account',
  passkey: 'A passkey was added to your account',
  'second-factor': 'The second factor of your account was changed',
  publication: 'One of your calendars was published',
  forwarding: 'Your mail is forwarded to a new address',
  notification: 'A new address is notified of your mail',
  computed: 'Your mail is forwarded to a new address',
  large: 'Your mail may be forwarded to a new address',
};

const SOURCES = {
  administrator: 'by an administrator',
  'self-service': 'on the self-service page, after a login to your account',
  managesieve: 'by a program that edits mail rules (ManageSieve), after a login to your account',
};

const SUSPENDED = [
  'These were set up recently, perhaps by someone who knew your password. Mail that is not forwarded stays here.',
  'In the settings of the webmail, confirm those that are yours, and remove the others. Or ask your administrator.',
];

const LAST = 'Further changes of this kind will not be reported until midnight UTC. Check your settings then.';

export interface AccessChange {
  /** `computed` is a redirect whose target a script builds from variables. `large`: the scripts were not parsed. */
  readonly kind:
    | 'password'
    | 'suspension'
    | 'app-password'
    | 'passkey'
    | 'second-factor'
    | 'publication'
    | 'forwarding'
    | 'notification'
    | 'computed'
    | 'large';
  /** The name of the credential, or the target. Never a secret. */
  readonly detail: string;
}

/** The notice contains no link, so that users need not inspect one to distinguish it from phishing. */
export function printOwnerNotice({ address, changes, source, isLast }: Notice, stamp: ReplyStamp): Buffer {
  const more = changes.length - MAX_NOTICE_LINES;
  const suspends = changes.some(({ kind }) => kind === 'suspension');
  const advice =
    source === 'administrator'
      ? ['If you did not expect this, ask your administrator about it.']
      : [
          'If this was you, there is nothing to do. If not, someone else has access to your account:',
          'tell your administrator at once. Changing the password yourself does not end app passwords, passkeys or forwardings.',
        ];
  const text = [
    `The account ${address} was changed:`,
    '',
    ...changes.slice(0, MAX_NOTICE_LINES).map((change) => `- ${sentenceOf(change)}`),
    ...(more > 0
      ? [suspends ? `- There are ${more} more changes.` : `- Mail can be forwarded to ${more} more addresses.`]
      : []),
    ...(suspends ? ['', ...SUSPENDED] : []),
    '',
    `When: ${formatMessageDate(stamp.nowMs)}`,
    `How: ${SOURCES[source]}`,
    '',
    ...advice,
    ...(isLast ? ['', LAST] : []),
  ];
  return printNotice(address, SUBJECTS[changes[0].kind], text, stamp);
}

function sentenceOf({ kind, detail }: AccessChange): string {
  const text = oneLine(detail);
  if (kind === 'password') return 'A new password was set.';
  if (kind === 'suspension') return `${text} was suspended.`;
  if (kind === 'second-factor') return `An authenticator app was ${text} as the second factor.`;
  if (kind === 'publication')
    return `A calendar was published. Anyone who has its link sees ${detail === 'full' ? 'its events' : 'its busy times'}.`;
  if (kind === 'forwarding') return `New mail can be forwarded to <${text}>.`;
  if (kind === 'notification') return `Notifications of new mail, which can quote it, can be sent to <${text}>.`;
  if (kind === 'large') return 'Your rules were changed. They can forward mail, and are too large to list the targets.';
  if (kind === 'computed') return `A rule can forward new mail to an address that it computes: ${text}`;
  return `${kind === 'passkey' ? 'A passkey' : 'An app password'} named ${JSON.stringify(text)} was added.`;
}
