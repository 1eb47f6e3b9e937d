/** Requests by which commands read and change mailboxes and groups. */

import * as v from 'valibot';
import { defineMethod } from '../../base/wire/method.ts';
import { mailAddress as address, count, list, text } from '../../base/wire/schemas.ts';
import { profileSchema } from '../../mail/profile.ts';
import { limitSettings, mailboxSettings } from '../../settings/mailbox-settings.ts';
import { protocolSettings } from '../../settings/protocol-settings.ts';
import { storedEntries } from '../../settings/setting.ts';
import { byCommands } from '../copy-protocol.ts';
import { directoryLimits as limits } from '../limits.ts';
import { domainIds, domainList, roomSchema } from './domain-methods.ts';

const displayName = text(limits.maxDisplayNameCharacters);
const credential = v.nullable(text(limits.maxCredentialCharacters));
const addresses = v.optional(list(address, limits.maxAddressesOfMailbox));
const members = list(address, limits.maxMembersPerRequest);
const guids = list(text(64), limits.maxSendersOfMailbox);
/** The capacity of the mailbox's future domain, if that has limits. */
const room = v.optional(roomSchema);
/** The domains of a domain administrator: recipients of other domains count as absent. */
const domains = v.optional(domainList);
const ofMailbox = v.strictObject({ address });
/** Null: the storage group as a whole. */
const ofMailboxOrAll = v.strictObject({ address: v.nullable(address) });

const limitsOf = <S extends v.GenericSchema>(limit: S) =>
  ({ retentionMs: limit, warningBytes: limit, storageBytes: limit, messages: limit }) as const;

const named = { guid: v.string(), address: v.string(), displayName: v.string(), createdMs: v.number() };
const mailbox = v.object({
  ...named,
  /** Omitted in the response that creates the mailbox. */
  otherAddresses: v.optional(v.array(v.string())),
  /** Its aliases in the user directory. Absent if there are none. */
  directoryAliases: v.optional(v.array(v.string())),
  /** `guid`: of a target in another storage group; `to` is then its last known address. */
  forwarding: v.nullish(v.object({ to: v.string(), keepsCopy: v.boolean(), guid: v.optional(v.string()) })),
  /** Only the settings that were set explicitly. */
  settings: v.optional(v.object(storedEntries({ ...mailboxSettings, ...protocolSettings }))),
  profile: v.optional(profileSchema),
  /** The GUIDs of those who may send on its behalf. */
  sendOnBehalf: v.optional(v.array(v.string())),
  /** Absent unless the account is locked. */
  lockedMs: v.optional(v.number()),
  /** A domain administrator cannot lift its lock. */
  isLockedByOperator: v.optional(v.boolean()),
  /** The scheme of a password hash from another server, until a login replaces it. */
  importedScheme: v.optional(v.string()),
  /** Absent for a user's mailbox. */
  isShared: v.optional(v.boolean()),
  /** A room is shared too. */
  isRoom: v.optional(v.boolean()),
  /** Omitted in the response that creates the mailbox. */
  quota: v.optional(v.object({ ...limitsOf(v.number()), usedBytes: v.number(), usedMessages: v.number() })),
});
/** The optional fields are absent unless they are set. */
const sendingRights = v.strictObject({
  guid: v.string(),
  senders: guids,
  sendOnBehalf: v.optional(guids),
  copiesSentAs: v.optional(v.literal(true)),
  copiesSentOnBehalf: v.optional(v.literal(true)),
});
const senderList = list(address, limits.maxAcceptedSenders);
const group = v.object({
  ...named,
  isHidden: v.optional(v.boolean()),
  requiresLogin: v.optional(v.boolean()),
  acceptedSenders: v.optional(senderList),
  acceptedGroups: v.optional(senderList),
  otherAddresses: v.array(v.string()),
  members: v.number(),
});
export const removedMailboxSchema = v.object({
  ...named,
  removedMs: v.number(),
  importedScheme: v.optional(v.string()),
  isShared: v.optional(v.boolean()),
  isRoom: v.optional(v.boolean()),
  /** The ids of its addresses' domains when it was removed, except original ones. */
  domainIds,
  /** Absent if it had none. */
  otherAddresses: v.optional(v.array(v.string())),
});

export const recipientMethods = {
  /**
   * A page of mailboxes, sorted by address: `limit` or a few more, except at the end. `after`: '' or the `next` of the
   * page before. `isBrief`: names and addresses only. `total`: the number in the storage group.
   */
  mailboxPage: defineMethod('mailbox-page', {
    ...byCommands,
    request: v.strictObject({
      after: v.string(),
      limit: v.pipe(count, v.minValue(1), v.maxValue(limits.mailboxesAPage)),
      isBrief: v.boolean(),
      domains,
    }),
    response: v.object({ mailboxes: v.array(mailbox), next: v.nullable(v.string()), total: count }),
  }),
  /** The mailboxes that have one of the names (mailbox-names.ts), also as a secondary address. */
  namedMailboxes: defineMethod('named-mailboxes', {
    ...byCommands,
    request: v.strictObject({ names: list(v.string(), limits.describedATurn) }),
    response: v.array(mailbox),
  }),
  mailbox: defineMethod('own-mailbox', { ...byCommands, request: ofMailbox, response: mailbox }),
  /** `quotaBytes`: with `room`, in place of the domain's default. */
  createMailbox: defineMethod('create-mailbox', {
    ...byCommands,
    request: v.strictObject({ address, displayName, credential, room, quotaBytes: v.optional(count) }),
    response: mailbox,
  }),
  createSharedMailbox: defineMethod('create-shared-mailbox', {
    ...byCommands,
    request: v.strictObject({ address, displayName, room, isRoom: v.optional(v.boolean()) }),
    response: mailbox,
  }),
  setCredential: defineMethod('set-credential', { ...byCommands, request: v.strictObject({ address, credential }) }),
  /** Sets it only for a user who has an imported hash, or neither a password nor a directory account. */
  importCredential: defineMethod('import-credential', {
    ...byCommands,
    request: v.strictObject({ guid: text(64), address, credential: text(limits.maxCredentialCharacters) }),
    response: v.object({ isSet: v.boolean(), hasSuspended: v.optional(v.boolean()) }),
  }),
  renameMailbox: defineMethod('rename-mailbox', {
    ...byCommands,
    request: v.strictObject({
      address,
      change: v.strictObject({
        displayName: v.optional(displayName),
        address: v.optional(address),
        others: addresses,
        added: addresses,
        removed: addresses,
      }),
      room,
    }),
  }),
  /**
   * Omitted fields are unchanged. A null `to` ends the forwarding. `elsewhere` is a reference to `to`, if that is in
   * another storage group.
   */
  forwardMailbox: defineMethod('forward-mailbox', {
    ...byCommands,
    request: v.strictObject({
      address,
      to: v.optional(v.nullable(address)),
      keepsCopy: v.optional(v.boolean()),
      elsewhere: v.optional(list(address, 1)),
      domains,
    }),
  }),
  removeMailbox: defineMethod('remove-mailbox', { ...byCommands, request: v.strictObject({ address, domainIds }) }),
  removedMailboxes: defineMethod('removed-mailboxes', {
    ...byCommands,
    response: v.array(removedMailboxSchema),
  }),
  /** With a null `address`, the mailbox gets its former one. */
  connectMailbox: defineMethod('connect-mailbox', {
    ...byCommands,
    request: v.strictObject({ guid: v.string(), address: v.nullable(address), room }),
    response: v.object({ address: v.string() }),
  }),
  /** `isByCustomer`: the caller is bound to domains. */
  lockAccount: defineMethod('lock-account', {
    ...byCommands,
    request: v.strictObject({ address, isLocked: v.boolean(), isByCustomer: v.optional(v.boolean()) }),
  }),
  /** The accounts that have reached their limit of recipients. */
  limitedAccounts: defineMethod('limited-accounts', {
    ...byCommands,
    response: v.object({ addresses: v.array(v.string()) }),
  }),
  /** Unbinds a mailbox from its directory user. */
  unbindMailbox: defineMethod('unbind-mailbox', { ...byCommands, request: ofMailboxOrAll }),

  limits: defineMethod('get-limits', {
    ...byCommands,
    request: ofMailboxOrAll,
    response: v.object(limitsOf(v.nullable(v.number()))),
  }),
  /** An omitted limit is unchanged, and null removes one. */
  setLimits: defineMethod('set-limits', {
    ...byCommands,
    request: v.strictObject({
      ...ofMailboxOrAll.entries,
      limits: v.strictObject(storedEntries(limitSettings)),
      room,
    }),
  }),

  /** An omitted setting is unchanged, and null removes one. */
  setSettings: defineMethod('set-mailbox-settings', {
    ...byCommands,
    request: v.strictObject({ address, settings: v.strictObject(storedEntries(mailboxSettings)) }),
  }),
  setProtocols: defineMethod('set-mailbox-protocols', {
    ...byCommands,
    request: v.strictObject({ guid: text(64), address, settings: v.strictObject(storedEntries(protocolSettings)) }),
  }),

  /** `senders`: GUIDs of those who may send as this mailbox. */
  senders: defineMethod('senders', {
    ...byCommands,
    request: ofMailbox,
    response: v.strictObject({ found: v.nullable(sendingRights) }),
  }),
  changeSendOnBehalf: defineMethod('change-send-on-behalf', {
    ...byCommands,
    request: v.strictObject({ address, added: guids, removed: guids }),
  }),
  setSenders: defineMethod('set-senders', { ...byCommands, request: v.strictObject({ address, senders: guids }) }),

  groups: defineMethod('groups', { ...byCommands, response: v.array(group) }),
  /** A group's settings. An omitted one is unchanged, and null removes one. */
  limitSenders: defineMethod('limit-senders', {
    ...byCommands,
    request: v.strictObject({
      address,
      settings: v.strictObject({
        requiresLogin: v.nullish(v.literal(true)),
        acceptedSenders: v.nullish(senderList),
        acceptedGroups: v.nullish(senderList),
        isHidden: v.nullish(v.boolean()),
      }),
    }),
  }),
  /** For a member in another storage group, only the GUID and the last known address are available. */
  groupMembers: defineMethod('group-members', {
    ...byCommands,
    request: ofMailbox,
    response: v.array(
      v.union([
        v.object({ guid: v.string(), address: v.string(), displayName: v.string(), isGroup: v.boolean() }),
        v.object({ address: v.string(), guid: v.optional(v.string()), isElsewhere: v.literal(true) }),
      ]),
    ),
  }),
  /** The GUIDs of the groups that have one of these addresses or references as a direct member. */
  groupsWith: defineMethod('groups-with', {
    ...byCommands,
    request: v.strictObject({ members, domains }),
    response: v.array(v.string()),
  }),
  /** `elsewhere`: references to the members that are not in this storage group. */
  createGroup: defineMethod('create-group', {
    ...byCommands,
    request: v.strictObject({ address, displayName, members, elsewhere: v.optional(members), domains }),
  }),
  changeMembers: defineMethod('change-members', {
    ...byCommands,
    request: v.strictObject({ address, added: members, removed: members, elsewhere: v.optional(members), domains }),
  }),
  removeGroup: defineMethod('remove-group', { ...byCommands, request: ofMailbox }),
};
