/** Requests to the active copy for choosing where to place a mailbox or a copy (cluster/placement). */
import * as v from 'valibot';
import { defineMethod } from '../../base/wire/method.ts';
import { count, list, mailAddress, text } from '../../base/wire/schemas.ts';
import { byCommands } from '../copy-protocol.ts';
import { directoryLimits as limits } from '../limits.ts';

const storageGroup = text(limits.maxStorageGroupCharacters);

export const placementMethods = {
  /** `usedBytes`: as quotas count, with removed mailboxes. `domains`: mailboxes by the domain of their own address. */
  census: defineMethod('census', {
    ...byCommands,
    response: v.object({ mailboxes: count, usedBytes: count, domains: v.array(v.tuple([v.string(), count])) }),
  }),
  /** For each address, the storage group that was named first. `over`: an earlier claim of that one is void. */
  claimPlaces: defineMethod('claim-places', {
    ...byCommands,
    request: list(
      v.strictObject({ address: mailAddress, storageGroup, over: v.nullable(storageGroup) }),
      limits.claimsAtOnce,
    ),
    response: v.array(v.string()),
  }),
};
