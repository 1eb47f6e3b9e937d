/** The kinds of data that describe a mailbox's owner, who can access it, and who gets its mail (data-kind.ts). */

import * as v from 'valibot';
import { count, matching } from '../../base/wire/schemas.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { directoryProfile, photoData, profileTexts, textsFrom } from '../../mail/profile.ts';
import { idFor } from '../delivery/further-recipients.ts';
import type { Fact } from '../facts.ts';
import type { Mailbox } from '../mail-types.ts';
import { planMailboxSettings } from '../mailbox-settings/plan-settings.ts';
import type { PlanContext } from '../plan-context.ts';
import { planEndOfSessions, planLock } from '../recipients/accounts/plan-account.ts';
import { recipientsSet, referencesTo } from '../recipients/plan-recipients.ts';
import { planProfile } from '../recipients/profiles/plan-profile.ts';
import { tiesIn } from '../rules/ties.ts';
import { BY_MAILBOX, type DataKind, ONLY_MOVED, part, type Revocation } from './data-kind.ts';

const text = v.string();
const guid = matching(/^[0-9a-f]{32}$/);
const limit = v.nullable(count);

/** This kind's MailboxNamed record puts the arriving mailbox into use. */
export const names: DataKind = {
  name: 'names and password',
  tables: { mailbox: { by: 'id' }, further_address: BY_MAILBOX, distribution_group: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: {
        guid,
        address: text,
        otherAddresses: v.array(text),
        displayName: text,
        credential: v.nullable(text),
        createdMs: count,
      },
      read: ({ queries }, { id, guid, address, displayName, credential, createdMs }: Mailbox) => {
        return {
          guid,
          address,
          otherAddresses: queries.recipients.addressesOf(id),
          displayName,
          credential,
          createdMs,
        };
      },
      plan: (_state, { id: mailboxId }, { address, otherAddresses, displayName, credential }) => {
        const named = (each: string) => ({ address: each, key: canonicalAddress(each) });
        return [
          { type: 'CredentialSet', mailboxId, credential },
          { type: 'MailboxNamed', mailboxId, displayName, address: named(address), others: otherAddresses.map(named) },
        ];
      },
    }),
  },
  ...ONLY_MOVED,
};

export const whereabouts: DataKind = {
  name: 'state of a removal or move',
  tables: {
    removed_mailbox: BY_MAILBOX,
    moving_mailbox: BY_MAILBOX,
    moving_address: BY_MAILBOX,
    arriving_folder: BY_MAILBOX,
  },
  ...ONLY_MOVED,
  move: 'stays',
};

export const directoryIdentity: DataKind = {
  name: 'directory identity',
  tables: { directory_identity: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: { identity: v.optional(text) },
      read: ({ queries }, { id }: Mailbox) => ({ identity: queries.identities.identityOf(id) }),
      plan: (state, { id }, { identity }) => planIdentity(state, id, identity),
    }),
  },
  ...ONLY_MOVED,
};

export function planIdentity({ queries }: PlanContext, mailboxId: number, identity: string | undefined): Fact[] {
  if (queries.identities.identityOf(mailboxId) === identity) return [];
  return [{ type: 'IdentityBound', mailboxId, identity: identity ?? null }];
}

export const limits: DataKind = {
  name: 'limits',
  tables: { mailbox_limit: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: {
        limits: v.strictObject({ retentionMs: limit, warningBytes: limit, storageBytes: limit, messages: limit }),
      },
      read: ({ mailboxState }, { id }: Mailbox) => ({ limits: mailboxState.limits(id) }),
      plan: (_state, { id }, moved) => [{ type: 'MailboxLimitsSet', mailboxId: id, limits: moved.limits }],
    }),
  },
  ...ONLY_MOVED,
};

export const settings: DataKind = {
  name: 'settings',
  tables: { mailbox_setting: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: { settings: v.optional(v.record(text, v.unknown())) },
      read: ({ queries }, { id }: Mailbox) => {
        const own = queries.settings.of(id);
        return Object.keys(own).length === 0 ? {} : { settings: own };
      },
      plan: (state, { id }, moved) => planMailboxSettings(state, id, moved.settings ?? {}),
    }),
  },
  ...ONLY_MOVED,
  revoke: (state, { id }) => {
    const own = state.queries.settings.of(id);
    const kinds = [own.senderLists && 'SenderLists', own.publications && 'PublishedCalendars'] as const;
    const facts = planMailboxSettings(state, id, { ...own, senderLists: null, publications: null });
    // One record holds all settings, so the facts of the first revocation end both kinds.
    return kinds.flatMap((kind) => kind ?? []).map((kind, at) => ({ kind, name: '', facts: at === 0 ? facts : [] }));
  },
};

/** A restore may fill another person's mailbox, so it leaves the profile alone. */
export const profile: DataKind = {
  name: 'profile and photo',
  tables: { profile: BY_MAILBOX, photo_chunk: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: {
        profile: v.optional(
          v.strictObject({ texts: profileTexts, photo: photoData, imported: v.optional(directoryProfile) }),
        ),
      },
      read: ({ queries: { profiles } }, { id }: Mailbox) => {
        const { profile: own, imported } = profiles.of(id);
        const [texts, photo] = [textsFrom((field) => own?.[field]), profiles.photoOf(id).toString('base64')];
        return { profile: (own ?? imported) && { texts, photo, imported } };
      },
      plan: (state, { id }, moved) => planProfile(state, id, moved.profile ?? {}),
    }),
  },
  ...ONLY_MOVED,
};

export const access: DataKind = {
  name: 'delegates, app passwords and passkeys',
  tables: { shared_mailbox: BY_MAILBOX, full_access: BY_MAILBOX, app_password: BY_MAILBOX, passkey: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: {
        access: v.optional(
          v.strictObject({
            isShared: v.boolean(),
            delegates: v.array(guid),
            appPasswords: v.array(v.strictObject({ name: text, hash: text, createdMs: count })),
            passkeys: v.array(v.strictObject({ id: text, name: text, site: text, publicKey: text, createdMs: count })),
          }),
        ),
      },
      read: ({ queries: { access: rows } }, { id }: Mailbox) => {
        const [isShared, delegates] = [rows.isShared(id), rows.delegatesOf(id)];
        const [appPasswords, passkeys] = [rows.appPasswordsOf(id), rows.passkeysOf(id)];
        const hasAny = isShared || delegates.length + appPasswords.length + passkeys.length > 0;
        return hasAny ? { access: { isShared, delegates, appPasswords, passkeys } } : {};
      },
      plan: (_state, { id: mailboxId }, { access: moved }) => {
        if (moved === undefined) return [];
        return [
          { type: 'MailboxTypeSet', mailboxId, isShared: moved.isShared },
          ...moved.delegates.map((userGuid): Fact => ({ type: 'FullAccessSet', mailboxId, userGuid, isGranted: true })),
          ...moved.appPasswords.map((each): Fact => ({ type: 'AppPasswordAdded', mailboxId, ...each })),
          ...moved.passkeys.map((each): Fact => ({ type: 'PasskeyAdded', mailboxId, ...each })),
        ];
      },
    }),
  },
  export: null,
  restore: null,
  // Delegates stay: only an administrator can add one.
  revoke: ({ queries }, { id: mailboxId }) => [
    ...queries.access.appPasswordsOf(mailboxId).map(({ name }): Revocation => {
      return { kind: 'AppPassword', name, facts: [{ type: 'AppPasswordRemoved', mailboxId, name }] };
    }),
    ...queries.access.passkeysOf(mailboxId).map(({ id, name }): Revocation => {
      return { kind: 'Passkey', name, facts: [{ type: 'PasskeyRemoved', mailboxId, id }] };
    }),
  ],
};

export const account: DataKind = {
  name: 'lock and sessions',
  tables: { account: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: { lockedMs: v.optional(count) },
      read: ({ queries }, { id }: Mailbox) => ({ lockedMs: queries.accounts.of(id).lockedMs ?? undefined }),
      plan: (state, { id }, { lockedMs }) => planLock(state, id, lockedMs ?? null),
    }),
  },
  export: null,
  restore: null,
  revoke: (state, { id }) =>
    planEndOfSessions(state, id).map((fact) => ({ kind: 'Sessions', name: '', facts: [fact] })),
};

export const sendingCounts: DataKind = {
  name: 'sending counts',
  tables: { sent_count: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: {
        sentCounts: v.optional(v.array(v.strictObject({ fromMs: count, recipients: count, isRefused: v.boolean() }))),
      },
      isSentLast: true,
      read: ({ queries }, { id }: Mailbox) => ({
        sentCounts: queries.sentCounts.of(id).map(({ mailboxId: _id, ...period }) => period),
      }),
      plan: (_state, { id: mailboxId }, { sentCounts = [] }) =>
        sentCounts.map((period) => ({ type: 'SentCounted', mailboxId, ...period, keptFromMs: 0 })),
    }),
  },
  ...ONLY_MOVED,
};

export const forwarding: DataKind = {
  name: 'forwarding',
  tables: { forwarding: BY_MAILBOX, recipient: BY_MAILBOX, recipient_elsewhere: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: { keepsCopy: v.boolean(), ties: v.strictObject({ sendsOnTo: v.array(text), sharedFolders: count }) },
      read: (source, mailbox: Mailbox) => {
        const [{ queries }, { id }] = [source, mailbox];
        const { keepsCopy = false, recipientIds = [], elsewhere = [] } = queries.recipients.recipientsOf(id) ?? {};
        const sendsOnTo = [...referencesTo(queries, recipientIds), ...elsewhere];
        const ties = tiesIn(source).filter(({ owner, user }) => [owner, user].includes(mailbox.guid));
        return { keepsCopy, ties: { sendsOnTo, sharedFolders: ties.length } };
      },
      plan: ({ queries }, { id }, { keepsCopy, ties: { sendsOnTo } }) => {
        if (sendsOnTo.length === 0) return [];
        const recipientIds = sendsOnTo.flatMap((reference) => idFor(queries, reference) ?? []);
        const elsewhere = sendsOnTo.filter((reference) => idFor(queries, reference) === undefined);
        return recipientsSet(id, { keepsCopy, recipientIds, elsewhere }, undefined);
      },
    }),
  },
  ...ONLY_MOVED,
};
