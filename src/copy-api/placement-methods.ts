/** What the active copy is asked when a place is chosen for a mailbox or a copy (cluster/placement). */
import * as v from 'valibot';
import { defineMethod } from '../base/wire/method.ts';
import { count } from '../base/wire/schemas.ts';
import { byCommands } from './copy-protocol.ts';

export const placementMethods = {
  /** `usedBytes`: as quotas count, with removed mailboxes. `domains`: mailboxes by the domain of their own address. */
  census: defineMethod('census', {
    ...byCommands,
    level: 7,
    answer: v.object({ mailboxes: count, usedBytes: count, domains: v.array(v.tuple([v.string(), count])) }),
  }),
};
