/**
 * Requests about delegates, app passwords and passkeys (store/recipients/accounts/mailbox-access.ts). Commands send
 * them, and so may a front end for a logged-in user.
 */
import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { defineMethod } from '../../base/wire/method.ts';
import { mailAddress as address, count, text } from '../../base/wire/schemas.ts';
import { ACCESS_KINDS } from '../../settings/mailbox-settings.ts';
import { byCommands, mailboxGuid } from '../copy-protocol.ts';
import { directoryLimits as limits } from '../limits.ts';

/** The store enforces the limit that users see. */
const name = text(limits.maxDisplayNameCharacters);
const appPassword = { name: v.string(), createdMs: count };
/** WebAuthn allows an id of 1,023 bytes, and an RSA key of 4,096 bits has some 530. Both are in base64url. */
const keyText = text(1_400);
const passkey = { id: keyText, name, site: text(255), publicKey: keyText };
const passkeys = v.array(v.object({ ...passkey, createdMs: count }));
/** An app password, a passkey or a target of the user's scripts. */
export const suspendedAccess = { kind: v.picklist(ACCESS_KINDS), name: text(1_024) };
const ofMailbox = v.strictObject({ address });

export const accessMethods = {
  setShared: defineMethod('set-shared', {
    ...byCommands,
    request: v.strictObject({ address, isShared: v.boolean(), isRoom: v.optional(v.boolean()) }),
  }),
  /** The GUIDs of the users and groups that have full access to the mailbox. */
  delegates: defineMethod('delegates', { ...byCommands, request: ofMailbox, response: v.array(v.string()) }),
  /** It replaces or ends read-only access too. */
  setDelegate: defineMethod('set-delegate', {
    ...byCommands,
    request: v.strictObject({ address, userGuid: mailboxGuid, isGranted: v.boolean() }),
  }),

  appPasswords: defineMethod('app-passwords', {
    ...byCommands,
    request: ofMailbox,
    response: v.array(v.object(appPassword)),
  }),
  /** The response is the only place where the password ever appears. */
  addAppPassword: defineMethod('add-app-password', {
    ...byCommands,
    request: v.strictObject({ address, name }),
    response: v.object({ ...appPassword, password: v.string() }),
  }),
  /** A null `name` removes all app passwords. */
  removeAppPassword: defineMethod('remove-app-password', {
    ...byCommands,
    request: v.strictObject({ address, name: v.nullable(name) }),
  }),

  /** What waits for the user's confirmation (store/recipients/accounts/suspensions.ts). */
  suspended: defineMethod('suspended-access', {
    ...byCommands,
    level: neededLevel.suspendedAccess,
    request: ofMailbox,
    response: v.array(v.object({ ...suspendedAccess, name: v.string(), sinceMs: count })),
  }),
  confirm: defineMethod('confirm-access', {
    ...byCommands,
    level: neededLevel.suspendedAccess,
    request: v.strictObject({ address, ...suspendedAccess }),
  }),

  passkeys: defineMethod('passkeys', { ...byCommands, request: ofMailbox, response: passkeys }),
  /** For a login. Null: there is no such mailbox here. */
  passkeyOwner: defineMethod('passkey-owner', {
    ...byCommands,
    callers: ['access'],
    request: v.strictObject({ guid: mailboxGuid }),
    response: v.nullable(v.object({ address, passkeys })),
  }),
  addPasskey: defineMethod('add-passkey', { ...byCommands, request: v.strictObject({ address, ...passkey }) }),
  /** A null `name` removes all passkeys. */
  removePasskey: defineMethod('remove-passkey', {
    ...byCommands,
    request: v.strictObject({ address, name: v.nullable(name) }),
  }),
};
