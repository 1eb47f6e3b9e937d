/** The settings of all hubs (Set-TransportConfig), with Exchange's names and defaults. They are in the register. */

import { DAY_MS, GIB, KIB, MIB } from '../base/units.ts';
import type { ConnectionLimits } from '../base/wire/connection-limiter.ts';
import { connectionSettings } from './connection-settings.ts';
import { defaultsOf, type Settings, type ValuesOf } from './setting.ts';

/** The copies recognise a redelivered message for one day longer than this. */
export const MAX_DUMPSTER_MS = 7 * DAY_MS;
export const LARGEST_MESSAGE_BYTES = 50 * MIB;

const messageSize = {
  kind: 'size',
  least: 10 * KIB,
  most: LARGEST_MESSAGE_BYTES,
  byDefault: LARGEST_MESSAGE_BYTES,
} as const;

export const hubSettings = {
  maxDumpsterBytes: {
    name: 'MaxDumpsterSizePerStorageGroup',
    kind: 'size',
    most: MIB * MIB,
    // 1.5 times Exchange's largest message of 12 MB.
    byDefault: 18 * MIB,
    description: "The maximum size of a hub's transport dumpster, such as 75MB.",
  },
  maxDumpsterMs: {
    name: 'MaxDumpsterTime',
    kind: 'duration',
    most: MAX_DUMPSTER_MS,
    byDefault: MAX_DUMPSTER_MS,
    description: 'How long a message stays in the transport dumpster, such as 7.00:00:00.',
  },
  checksSenders: {
    name: 'CheckSenders',
    kind: 'truth',
    byDefault: true,
    description: 'Whether incoming mail is checked (SPF, DKIM, DMARC, ARC), with the result in Authentication-Results.',
  },
  junksDmarcFailures: {
    name: 'JunkDmarcFailures',
    kind: 'truth',
    byDefault: true,
    description:
      'Whether mail that fails a DMARC policy of quarantine or reject goes to Junk. -HonorDmarcPolicy takes precedence.',
  },
  honorsDmarc: {
    name: 'HonorDmarcPolicy',
    kind: 'truth',
    byDefault: false,
    description:
      "Whether mail that fails DMARC is rejected or quarantined, as its sender's domain asks. Needs -CheckSenders.",
  },
  maxReceiveBytes: {
    name: 'MaxReceiveSize',
    ...messageSize,
    description: 'The largest message that other servers and devices may send, such as 25MB.',
  },
  maxSendBytes: {
    name: 'MaxSendSize',
    ...messageSize,
    description: 'The largest message that users may submit, such as 25MB.',
  },
  signedAddresses: {
    name: 'SignedAddresses',
    kind: 'addresses',
    byDefault: [],
    description:
      'Addresses and networks of machines that send as your domains without a login, such as an application or a scanner: their mail is signed when forwarded. Never list a server that relays third-party mail.',
  },
  internalServers: {
    name: 'InternalSMTPServers',
    kind: 'addresses',
    byDefault: [],
    description:
      'Addresses and networks of your own mail servers and gateways: their mail is not checked again, and by LMTP not filtered.',
  },
  spamFilter: {
    name: 'SpamFilter',
    kind: 'url',
    byDefault: '',
    description: 'The address of the rspamd that scans incoming mail for spam, as seen from each hub; none: no filter.',
  },
  defersUnfiltered: {
    name: 'SpamFilterFailureAction',
    kind: 'choice',
    words: ['Pass', 'Defer'],
    byDefault: false,
    description:
      'What to do while the spam filter or its virus scan fails. Pass: accept mail. Defer: senders must retry.',
  },
  spamController: {
    name: 'SpamFilterController',
    kind: 'url',
    byDefault: '',
    description:
      "The address of rspamd's controller, as seen from each hub. It is trained on what users move into and out of Junk; none: no training.",
  },
  maxTrackingMs: {
    name: 'MessageTrackingLogMaxAge',
    kind: 'duration',
    most: 3_650 * DAY_MS,
    byDefault: 30 * DAY_MS,
    description: 'How long each host keeps its message tracking log, such as 30d; 0 turns tracking off.',
  },
  maxTrackingBytes: {
    name: 'MessageTrackingLogMaxDirectorySize',
    kind: 'size',
    most: 16 * GIB,
    byDefault: 2 * GIB,
    description:
      "The maximum size of the message tracking log on each host, with its copies of other hosts' logs. The oldest files are deleted first.",
  },
  tracksSubjects: {
    name: 'MessageTrackingLogSubjectLoggingEnabled',
    kind: 'truth',
    byDefault: true,
    description: 'Whether subjects are recorded in the message tracking log, which every administrator may read.',
  },
} as const satisfies Settings;

export const smtpConnectionSettings = connectionSettings(1_000, 100);
export const defaultSmtpConnections = defaultsOf(smtpConnectionSettings);

const recipientsIn = (span: string) =>
  ({
    kind: 'count',
    most: 1_000_000_000,
    description: `The maximum number of external recipients per account in ${span}, across all hubs; 0: unlimited.`,
  }) as const;

export const sendingLimitSettings = {
  recipientsPerHour: { name: 'ExternalRecipientsPerHour', ...recipientsIn('an hour') },
  recipientsPerDay: { name: 'ExternalRecipientsPerDay', ...recipientsIn('a day') },
} as const satisfies Settings;

export type SendingLimits = ValuesOf<typeof sendingLimitSettings>;
export const noSendingLimits: SendingLimits = { recipientsPerHour: 0, recipientsPerDay: 0 };
/** For a new cluster: more than a person sends, but too few for an attacker to get a domain onto a block list. */
export const advisedSendingLimits: SendingLimits = { recipientsPerHour: 1_000, recipientsPerDay: 2_500 };

export interface TransportSettings extends ValuesOf<typeof hubSettings> {
  readonly connections?: Partial<ConnectionLimits>;
  /** If absent, no administrator has decided yet, and no limits apply. */
  readonly sendingLimits?: SendingLimits;
  /** The password of the spam filter's controller, encrypted with the hosts' key; '' if there is none. */
  readonly sealedSpamPassword: string;
  /** Accepted domains whose unknown recipients are relayed through a send connector (Set-AcceptedDomain). */
  readonly relayDomains?: readonly string[];
}

export const defaultTransportSettings: TransportSettings = { ...defaultsOf(hubSettings), sealedSpamPassword: '' };
