/** The settings of one mailbox (Set-Mailbox). They are stored in its storage group's log, and move with it. */
import { neededLevel } from '../base/format-levels.ts';
import { DAY_MS } from '../base/units.ts';
import { type Settings, UNLIMITED } from './setting.ts';

/**
 * A storage group has these settings too, as defaults for the mailboxes that have none of their own
 * (Set-MailboxDatabase).
 */
export const ageLimitSettings = {
  trashAgeLimitMs: {
    kind: 'ageLimit',
    name: 'AgeLimitForTrash',
    description: 'Days in Trash after which a message expires and becomes a deleted item; or unlimited, or default.',
  },
  junkAgeLimitMs: {
    kind: 'ageLimit',
    name: 'AgeLimitForJunk',
    description: 'Days in Junk after which a message expires; or unlimited, or default.',
  },
  mailAgeLimitMs: {
    kind: 'ageLimit',
    name: 'AgeLimitForAllMail',
    description: 'Days in any one folder after which a message expires; or unlimited, or default.',
  },
} as const satisfies Settings;

export type AgeLimits = { readonly [K in keyof typeof ageLimitSettings]?: number | null | undefined };

/** The limit of a folder with this special use. */
export function ageLimitFor(limits: AgeLimits, specialUse: string | null | undefined): number {
  const special = { '\\Trash': limits.trashAgeLimitMs, '\\Junk': limits.junkAgeLimitMs }[specialUse ?? ''];
  return Math.min(special ?? UNLIMITED, limits.mailAgeLimitMs ?? UNLIMITED);
}

/** A new room's AgeLimitForAllMail. Nobody empties its inbox, and a full mailbox would refuse bookings. */
export const ROOM_MAIL_AGE_LIMIT_MS = 30 * DAY_MS;

/** A group has these settings too (Set-DistributionGroup). */
export const addressListSettings = {
  isHidden: {
    name: 'HiddenFromAddressListsEnabled',
    kind: 'truth',
    byDefault: false,
    description: 'Whether it is left out of the global address list. It still receives mail and invitations.',
  },
} as const satisfies Settings;

const sentCopy = { kind: 'truth', byDefault: false } as const;

/** See store/messages/sent-copies.ts. */
export const sentCopySettings = {
  copiesSentAs: {
    ...sentCopy,
    name: 'MessageCopyForSentAsEnabled',
    description: 'Whether mail that another user sends as this mailbox is filed in its Sent folder.',
  },
  copiesSentOnBehalf: {
    ...sentCopy,
    name: 'MessageCopyForSendOnBehalfEnabled',
    description: 'Whether mail that another user sends on its behalf is filed in its Sent folder.',
  },
} as const satisfies Settings;

/** Each setting is a row of the table `mailbox_setting`, and is read with `queries.settings.of(mailboxId)`. */
export const mailboxSettings = {
  recipientsPerHour: {
    name: 'ExternalRecipientsPerHour',
    kind: 'countLimit',
    description: 'The maximum number of external recipients per hour; default: as in Set-TransportConfig.',
  },
  recipientsPerDay: {
    name: 'ExternalRecipientsPerDay',
    kind: 'countLimit',
    description: 'The maximum number of external recipients per day; default: as in Set-TransportConfig.',
  },
  ...ageLimitSettings,
  isOnHold: {
    name: 'LitigationHoldEnabled',
    kind: 'truth',
    byDefault: false,
    description:
      'Whether all deleted mail is kept and the mailbox cannot be removed. Only a Server Administrator can change it.',
  },
  requiresSecondFactor: {
    name: 'RequireSecondFactor',
    kind: 'truth',
    byDefault: false,
    description: 'Whether this user needs a second factor on the web page, and app passwords in mail clients.',
  },
  ...addressListSettings,
  ...sentCopySettings,
  hasPrivateReadMarks: {
    name: 'PerUserReadStateEnabled',
    kind: 'truth',
    byDefault: false,
    level: neededLevel.readMarks,
    description:
      'Whether each user who opens the mailbox has her own read marks. When it is turned off, mail that anybody has read becomes read for all.',
  },
  externalRedirect: {
    name: 'ExternalRedirect',
    kind: 'word',
    words: ['default', 'allow', 'deny'],
    description: "Whether the user's own rules may redirect mail to other domains; default: as in Set-SieveConfig.",
  },
} as const satisfies Settings;

/** How much a published calendar shows, and what commands call that. */
export const PUBLISHED_DETAILS = { freeBusy: 'AvailabilityOnly', full: 'FullDetails' } as const;

/** The secret URL of a calendar. */
export interface Publication {
  /** The last part of the calendar's CalDAV URL, which a rename does not change. */
  readonly calendar: string;
  readonly detail: keyof typeof PUBLISHED_DETAILS;
  /** It is not hashed, because the owner needs the URL again for each further subscriber. */
  readonly secret: string;
  readonly createdMs: number;
}

export const ACCESS_KINDS = ['AppPassword', 'Passkey', 'Redirect'] as const;
/** An administrator's reset, the conversion to a shared mailbox, or an account that the directory has disabled. */
export const SUSPENSIONS = ['reset', 'conversion', 'directory'] as const;
export type Suspension = (typeof SUSPENSIONS)[number];

/** The origin and state of an app password, a passkey, or a target of the mailbox's scripts. */
export interface AccessMark {
  readonly kind: (typeof ACCESS_KINDS)[number];
  /** The device, the target's canonical address, or ANY_TARGET (store/rules/redirect-marks.ts). */
  readonly name: string;
  /** When it was made, or the user last confirmed it. 0 for an imported script. */
  readonly sinceMs: number;
  readonly isByAdministrator?: true | undefined;
  /** The recipient that the target is bound to. Mail goes to that recipient even if its address has a new owner. */
  readonly guid?: string | undefined;
  readonly suspendedBy?: Suspension | undefined;
}

/** Further rows of `mailbox_setting`, which no parameter sets. */
export interface InternalSettings {
  /** For each domain of the mailbox's addresses: the domain's id when the mailbox was last removed. */
  readonly domainIds: Readonly<Record<string, string>>;
  /** A domain administrator has locked the account. Any other lock is the operator's. */
  readonly isLockedByCustomer: true;
  /** A group's sender restrictions. The lists hold references (mail/transit/recipient-reference.ts). */
  readonly requiresLogin: true;
  readonly acceptedSenders: readonly string[];
  readonly acceptedGroups: readonly string[];
  /** A shared mailbox that stands for a room, and responds to invitations itself. */
  readonly isRoom: true;
  /** It was a user's mailbox or a room before it became shared, so its private events are not the delegates'. */
  readonly isConverted: true;
  /** How long the spam quarantine's mailbox keeps a message. */
  readonly quarantineAgeLimitMs: number;
  /** A hold has kept the items that were deleted before this date beyond their retention. */
  readonly hiddenBeforeMs: number;
  /** The user's block list and allow list (mail/policy/sender-lists.ts). */
  readonly senderLists: { readonly blocked: readonly string[]; readonly allowed: readonly string[] };
  /** Canonical and sorted (store/recipients/accounts/directory-aliases.ts). */
  readonly directoryAliases: readonly string[];
  /** The users who have read marks of their own, in the order of their first (mail/read-marks.ts). */
  readonly markReaders: { readonly tag: string; readonly guids: readonly string[] };
  /** See store/mailbox-settings/plan-publications.ts. */
  readonly publications: readonly Publication[];
  /** See store/recipients/accounts/suspensions.ts. */
  readonly accessMarks: readonly AccessMark[];
  /** The GUIDs of the users and groups that may send on its behalf. */
  readonly sendOnBehalf: readonly string[];
  /** The GUIDs of the users and groups with read-only access. */
  readonly readers: readonly string[];
}
export type InternalChange = { readonly [K in keyof InternalSettings]?: InternalSettings[K] | null };

/**
 * The columns of the table `mailbox_limit`, which every delivery reads. A storage group has them too, for the mailboxes
 * that have none of their own (Set-MailboxDatabase).
 */
export const limitSettings = {
  warningBytes: {
    name: 'IssueWarningQuota',
    kind: 'sizeLimit',
    description: 'The quota above which clients and administrators are warned, such as 900MB, unlimited or default.',
  },
  storageBytes: {
    name: 'ProhibitSendReceiveQuota',
    kind: 'sizeLimit',
    description: 'The quota above which mail is refused, such as 1GB, unlimited or default.',
  },
  messages: {
    name: 'MessageLimit',
    kind: 'countLimit',
    description: 'How many messages the mailbox may hold: a number, unlimited, default.',
  },
  retentionMs: {
    name: 'RetainDeletedItemsFor',
    kind: 'days',
    description:
      "Days for which deleted items are recoverable; 0 keeps none, default uses the storage group's setting.",
  },
} as const satisfies Settings;
