/** Requests of hubs and front ends to the active copy: deliveries, recipients, logins and accounts. */

import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { MIB } from '../../base/units.ts';
import { BYTES, defineMethod } from '../../base/wire/method.ts';
import { mailAddress as address, count, list, matching, text } from '../../base/wire/schemas.ts';
import { byCommands, byFrontEnds, byHubs, mailboxGuid } from '../copy-protocol.ts';
import { directoryLimits as limits } from '../limits.ts';
import { roomSchema } from '../recipients/domain-methods.ts';

const credential = text(limits.maxCredentialCharacters);
const addresses = list(address, limits.maxAddressesPerRequest);
const aliases = list(address, limits.maxAddressesPerUser);
const identity = text(1_024);
/** Nodes call it too, to return quarantined mail. The caller extends the timeout for the size of the message. */
const delivering = { callers: ['hub', 'mailbox'], timeoutMs: 3_000, request: BYTES, response: BYTES } as const;

/** Absent if all are allowed. */
const disabledProtocols = v.optional(v.array(v.string()));

/** The user has a second factor, or the mailbox requires one. Absent otherwise. */
const needsSecondFactor = v.optional(v.boolean());

/** `appPasswords` and `webSessions`: their hashes. */
const account = v.object({
  /** Needed because an id can be reused after a loss or a restore. */
  guid: v.string(),
  phc: v.nullable(v.string()),
  generation: v.number(),
  appPasswords: v.optional(v.array(v.string())),
  disabledProtocols,
  needsSecondFactor,
  /** The delegate may only read. */
  isReadOnly: v.optional(v.boolean()),
  webSessions: v.optional(v.array(v.string())),
});

export const mailMethods = {
  ping: defineMethod('ping', byCommands),
  /** The binary format is in mail/transit/delivery.ts. */
  deliver: defineMethod('deliver', delivering),
  /** Announces a large message, whose pieces the copy then pulls (message-pieces.ts). */
  announce: defineMethod('announce-delivery', { ...delivering }),
  /** `id` is the delivery id in hex. The response is the reason if the recipient has refused the message. */
  deliverAlert: defineMethod('deliver-alert', {
    callers: ['access'],
    timeoutMs: delivering.timeoutMs,
    level: neededLevel.inboxAlerts,
    request: v.strictObject({
      id: matching(/^[0-9a-f]{32}$/),
      acceptedMs: count,
      recipient: address,
      message: text(MIB),
    }),
    response: v.nullable(v.string()),
  }),

  resolve: defineMethod('resolve', {
    ...byFrontEnds,
    request: v.strictObject({ addresses }),
    response: v.strictObject({ known: v.array(v.boolean()) }),
  }),
  /** `sizeBytes` is the message's size, as far as it is known. `problem` is why its delivery would be refused now. */
  room: defineMethod('mailbox-room', {
    ...byHubs,
    timeoutMs: limits.roomTimeoutMs,
    request: v.strictObject({ address, sizeBytes: count }),
    response: v.strictObject({ problem: v.nullable(v.picklist(['MailboxUnknown', 'MailboxFull', 'MailboxTooSmall'])) }),
  }),
  /**
   * `digest` describes the caller's list. The response has addresses only if the copy's list differs. The copy then
   * pushes every change on this channel until the epoch ends.
   */
  followAddresses: defineMethod('follow-addresses', {
    ...byFrontEnds,
    request: v.strictObject({ digest: text(64) }),
    response: v.strictObject({ digest: text(64), addresses: v.nullable(list(address, limits.maxMailboxes)) }),
  }),
  /** The response follows all changes pushed so far. `isWhole` is false while a moving mailbox is on no list. */
  confirmAddresses: defineMethod('confirm-addresses', {
    ...byFrontEnds,
    response: v.strictObject({ isWhole: v.boolean() }),
  }),

  /** Returns the password hash: to front ends for logins, and to commands that check whether there is a password. */
  credential: defineMethod('credential', {
    ...byCommands,
    /** `userGuid`: the user who wants to open the mailbox as a delegate. */
    request: v.strictObject({ address, userGuid: v.optional(mailboxGuid) }),
    response: v.strictObject({
      found: v.nullable(
        v.strictObject({
          mailboxId: count,
          address,
          phc: v.nullable(credential),
          /** Absent unless the account is locked. */
          isLocked: v.optional(v.boolean()),
          /** Further addresses; absent without any. */
          others: v.optional(list(address, limits.maxAddressesOfMailbox)),
          access: v.strictObject({
            guid: mailboxGuid,
            isShared: v.boolean(),
            appPasswords: v.array(v.strictObject({ name: v.string(), hash: v.string() })),
            /** Whether the user `userGuid` may open the mailbox. */
            isOpen: v.boolean(),
            /** Set with `userGuid` if the mailbox has readers or is open to everyone (sharingMethods.holders). */
            hasHolders: v.optional(v.boolean()),
            /** The session ends when the account has another one. */
            generation: count,
            disabledProtocols,
            needsSecondFactor,
            /** The user has no password, here or in a directory, and logs in through the OpenID provider. */
            isProviderOnly: v.optional(v.boolean()),
          }),
        }),
      ),
    }),
  }),
  /** Whether every user with a password has SCRAM keys, and none has an app password, which has no keys. */
  loginKeys: defineMethod('login-keys', {
    ...byFrontEnds,
    response: v.strictObject({ isComplete: v.boolean() }),
  }),
  setLoginKeys: defineMethod('set-login-keys', {
    ...byFrontEnds,
    request: v.strictObject({ address: credential, phc: credential, keys: v.nullable(credential) }),
  }),
  /** Replaces the imported hash that `phc` was made for. It does nothing if the password has changed since. */
  rehash: defineMethod('rehash-password', {
    ...byFrontEnds,
    request: v.strictObject({ address, phc: credential }),
  }),
  /** The state of the accounts that have sessions. */
  accounts: defineMethod('accounts', {
    ...byFrontEnds,
    request: v.strictObject({
      mailboxIds: list(count, limits.maxAccountsAtOnce),
      /** In the same order: the delegate whose session it is, or null for the owner. Absent: owners only. */
      userGuids: v.optional(list(v.nullable(mailboxGuid), limits.maxAccountsAtOnce)),
    }),
    response: v.object({
      /** No account has changed while this stays the same. */
      version: v.number(),
      /** In the order of the request. Null if the account is gone, locked to its owner, or not open to the delegate. */
      accounts: v.array(v.nullable(account)),
    }),
  }),
  /** The accounts that have changed between an earlier `version` and the current one. Null if any may have. */
  changedAccounts: defineMethod('changed-accounts', {
    ...byFrontEnds,
    level: neededLevel.changedAccounts,
    request: v.strictObject({ sinceVersion: v.number() }),
    response: v.object({ version: v.number(), mailboxIds: v.nullable(v.array(count)) }),
  }),

  /**
   * Finds the mailboxes of a directory user, by identity and by addresses (store/recipients/accounts/identities.ts).
   */
  holders: defineMethod('address-holders', {
    ...byFrontEnds,
    request: v.strictObject({ identity: v.nullable(identity), addresses }),
    response: v.strictObject({
      /** Always true. Release 0.5.0 requires it. */
      isKept: v.boolean(),
      own: v.nullable(address),
      /** `aliases`: the holder's recorded aliases in the user directory. */
      holders: v.array(
        v.strictObject({ address, identity: v.nullable(identity), isLocal: v.boolean(), aliases: v.optional(aliases) }),
      ),
    }),
  }),
  changeIdentity: defineMethod('change-identity', {
    ...byFrontEnds,
    request: v.strictObject({
      change: v.picklist(['bind', 'release', 'rename']),
      address,
      identity,
      room: v.optional(roomSchema),
    }),
  }),
  /** With a null address, the aliases belong to a mailbox of another storage group. */
  setDirectoryAliases: defineMethod('set-directory-aliases', {
    ...byFrontEnds,
    request: v.strictObject({ address: v.nullable(address), aliases }),
  }),
  /** The next few mailboxes that have aliases in the user directory. */
  aliasedMailboxes: defineMethod('aliased-mailboxes', {
    ...byHubs,
    request: v.strictObject({ afterId: count }),
    response: v.array(v.object({ id: count, address, aliases })),
  }),
  /** The next page of mailboxes that are not bound to a directory user. */
  unboundMailboxes: defineMethod('unbound-mailboxes', {
    ...byHubs,
    request: v.strictObject({ afterId: count }),
    response: v.strictObject({
      mailboxes: v.array(
        v.strictObject({ id: count, guid: identity, addresses: v.array(address), wasRead: v.boolean() }),
      ),
    }),
  }),
};
