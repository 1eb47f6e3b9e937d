/** Requests about the references between storage groups (mail/transit/recipient-reference.ts). Format level 8. */
import * as v from 'valibot';
import { defineMethod } from '../base/wire/method.ts';
import { count, list, mailAddress as reference } from '../base/wire/schemas.ts';
import { mailboxGuid } from './copy-protocol.ts';
import { directoryLimits as limits } from './limits.ts';
import { since8 } from './recipient-methods.ts';

export const referenceMethods = {
  /** In the order of the request; null for a GUID that this storage group does not know. */
  find: defineMethod('find-guids', {
    ...since8,
    request: v.strictObject({ guids: list(mailboxGuid, limits.guidsAtOnce) }),
    response: v.array(
      v.nullable(
        v.object({
          state: v.picklist(['live', 'removed', 'moving']),
          address: v.string(),
          displayName: v.string(),
          isGroup: v.boolean(),
        }),
      ),
    ),
  }),
  /** References to the members or the forwarding target of each, also of a removed one. `address`: null then. */
  targets: defineMethod('reference-targets', {
    ...since8,
    request: list(reference, limits.guidsAtOnce),
    response: v.array(v.nullable(v.object({ address: v.nullable(v.string()), targets: v.array(v.string()) }))),
  }),
  /** The mailboxes and groups that have recipients elsewhere. `after`: 0, or the `next` of the previous page. */
  page: defineMethod('references-page', {
    ...since8,
    request: v.strictObject({ after: count }),
    response: v.object({
      owners: v.array(
        v.object({ guid: v.string(), address: v.string(), isGroup: v.boolean(), elsewhere: v.array(v.string()) }),
      ),
      next: v.nullable(count),
    }),
  }),
  /** Each reference replaces the one with its address that still awaits the migration. */
  migrate: defineMethod('migrate-references', {
    ...since8,
    request: list(
      v.strictObject({ guid: mailboxGuid, references: list(reference, limits.maxMembersPerRequest) }),
      limits.referencesAPage,
    ),
  }),
};
