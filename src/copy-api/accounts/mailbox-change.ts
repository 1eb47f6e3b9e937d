/**
 * Requests that select a mailbox or group by GUID, after a command has resolved its name.
 *
 * `changeMailbox` is several changes as a single request, which the active copy accepts or refuses as a whole.
 * Each part is the request of a method that also exists alone. A part therefore has one schema and one confinement
 * rule.
 */

import * as v from 'valibot';
import { BYTES, defineMethod, encodeBody, type Method, type RequestOf } from '../../base/wire/method.ts';
import { mailAddress, text } from '../../base/wire/schemas.ts';
import { byCommands } from '../copy-protocol.ts';
import { messageMethods } from '../mailboxes/message-methods.ts';
import { ruleMethods } from '../mailboxes/rule-methods.ts';
import { profileMethods } from '../recipients/profile-methods.ts';
import { recipientMethods } from '../recipients/recipient-methods.ts';
import { accessMethods } from './access-methods.ts';
import { sharingMethods } from './sharing-methods.ts';
import { signInMethods } from './sign-in-methods.ts';

/**
 * In the order in which they are sent one by one. The old password opens nothing between a lock and an unlock, and the
 * names come last because the other parts use the old address.
 */
const partMethods = {
  lock: recipientMethods.lockAccount,
  type: accessMethods.setShared,
  credential: recipientMethods.setCredential,
  unlock: recipientMethods.lockAccount,
  limits: recipientMethods.setLimits,
  settings: recipientMethods.setSettings,
  senders: recipientMethods.limitSenders,
  sendOnBehalf: recipientMethods.changeSendOnBehalf,
  profile: profileMethods.set,
  forwarding: recipientMethods.forwardMailbox,
  unbind: recipientMethods.unbindMailbox,
  names: recipientMethods.renameMailbox,
};

type PartName = keyof typeof partMethods;
export type ChangeParts = { readonly [K in PartName]?: RequestOf<(typeof partMethods)[K]> | undefined };

const partSchemas = Object.entries(partMethods).map(([name, { request }]) => {
  const decoded = v.transform((part: unknown) => request.decode(encodeBody(part)));
  return [name, v.optional(v.pipe(v.unknown(), decoded))];
});

/** `guid` selects the mailbox. `address` is its primary address when the command found it. */
export const changeMailbox = defineMethod('change-mailbox', {
  ...byCommands,
  request: v.strictObject({
    guid: text(64),
    address: mailAddress,
    parts: v.strictObject(Object.fromEntries(partSchemas)) as v.GenericSchema<unknown, ChangeParts>,
  }),
});

export interface PartRequest {
  readonly name: string;
  readonly method: Method;
  readonly question: unknown;
}

/** The parts that are present, in order. */
export function requestsOf(parts: ChangeParts): readonly PartRequest[] {
  return Object.entries(partMethods)
    .map(([name, method]) => ({ name, method, question: parts[name as PartName] }))
    .filter(({ question }) => question !== undefined);
}

/** The requests that name a mailbox or group by `address` or `owner`, and change it or show what it holds. */
export const PINNED_METHODS: readonly Method[] = [
  recipientMethods.removeMailbox,
  recipientMethods.forwardMailbox,
  recipientMethods.setSenders,
  recipientMethods.changeMembers,
  recipientMethods.removeGroup,
  accessMethods.setDelegate,
  sharingMethods.addReader,
  sharingMethods.setFolderGrant,
  accessMethods.addAppPassword,
  accessMethods.removeAppPassword,
  accessMethods.removePasskey,
  signInMethods.resetFactor,
  signInMethods.resetLink,
  messageMethods.deletedItems,
  messageMethods.deletedItemPage,
  messageMethods.restoreItems,
  ruleMethods.scripts,
  ruleMethods.setScript,
  ruleMethods.removeScript,
  ruleMethods.simpleRules,
  ruleMethods.setSimpleRules,
];

/**
 * Wraps a request of `PINNED_METHODS`, so that `guid` selects the mailbox instead of the address. The response is that
 * of `method`.
 */
export const pinnedRequest = defineMethod('pinned-request', {
  ...byCommands,
  request: v.strictObject({ guid: text(64), method: text(64), question: v.record(v.string(), v.unknown()) }),
  response: BYTES,
});

export function addressFieldOf(request: object): 'owner' | 'address' {
  return 'owner' in request ? 'owner' : 'address';
}
