/** Requests about a storage group's default age limits, and about the erasure of mailboxes. */
import * as v from 'valibot';
import { defineMethod } from '../../base/wire/method.ts';
import { count } from '../../base/wire/schemas.ts';
import { ageLimitSettings } from '../../settings/mailbox-settings.ts';
import { storedEntries } from '../../settings/setting.ts';
import { byCommands, mailboxGuid as guid } from '../copy-protocol.ts';

/** For each storage group. */
export const MAX_LISTED_ERASURES = 100;

const ageLimits = storedEntries(ageLimitSettings);

export const retentionMethods = {
  ageLimits: defineMethod('age-limits', { ...byCommands, response: v.object(ageLimits) }),
  /** An omitted limit is unchanged, and null removes one. */
  setAgeLimits: defineMethod('set-age-limits', { ...byCommands, request: v.strictObject(ageLimits) }),
  /** See store/retention/erasure.ts, also for the next two. */
  presence: defineMethod('mailbox-presence', {
    ...byCommands,
    request: v.strictObject({ guid }),
    response: v.object({ presence: v.picklist(['home', 'moving', 'purged', 'rights', 'erased', 'none']) }),
  }),
  erase: defineMethod('erase-mailbox', { ...byCommands, request: v.strictObject({ guid, isHome: v.boolean() }) }),
  erasures: defineMethod('erased-mailboxes', {
    ...byCommands,
    request: v.strictObject({ guid: v.nullable(guid) }),
    response: v.array(v.object({ guid, erasedMs: count, purgedLsn: v.nullable(count) })),
  }),
};
