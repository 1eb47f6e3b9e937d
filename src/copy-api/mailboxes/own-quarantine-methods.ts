/**
 * A user's requests about her spam in the quarantine. Her own storage group checks her session and returns her `scope`.
 * The front end then asks every storage group, because each may have a present or an earlier quarantine mailbox.
 */
import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { count, mailAddress, matching, text } from '../../base/wire/schemas.ts';
import { MAX_CRITERION_CHARACTERS } from '../../mail/limits.ts';
import { junkReasonSchema } from '../../mail/transit/junk-reason.ts';
import { purgeSchema } from '../../store/discovery/purge-rows.ts';
import { byCommands, mailboxGuid } from '../copy-protocol.ts';
import { QUARANTINE_ID } from './quarantine-methods.ts';

/** `purges`: the deletions by Search-Mailbox that cover her mailbox. */
const recipient = v.strictObject({ guid: mailboxGuid, purges: v.array(purgeSchema) });
export type QuarantineRecipient = Checked<typeof recipient>;

export const heldId = matching(QUARANTINE_ID);
export const heldSearch = text(MAX_CRITERION_CHARACTERS);

const message = v.object({
  id: heldId,
  acceptedMs: count,
  expiresMs: count,
  from: v.string(),
  subject: v.string(),
  reason: junkReasonSchema,
});
export type OwnHeldMessage = Checked<typeof message>;

const forUsers = { callers: ['access'], timeoutMs: 10_000, level: neededLevel.ownQuarantine } as const;
/** The GUIDs of the quarantine mailboxes that the response covers. */
const searched = v.array(v.string());

export const ownQuarantineMethods = {
  /** Null if there has never been a quarantine. `mailbox`: the GUID of the present one. */
  scope: defineMethod('own-quarantine-scope', {
    ...forUsers,
    timeoutMs: byCommands.timeoutMs,
    request: v.strictObject({ address: mailAddress }),
    response: v.nullable(v.object({ recipient, mailbox: v.nullable(v.string()) })),
  }),
  /** For each mailbox the newest matches, and one more than the page shows. */
  list: defineMethod('own-quarantine-list', {
    ...forUsers,
    request: v.strictObject({ recipient, search: heldSearch }),
    response: v.object({ searched, found: v.array(message) }),
  }),
  /** `found` is empty if the message is not held for her. */
  preview: defineMethod('own-quarantine-preview', {
    ...forUsers,
    request: v.strictObject({ recipient, id: heldId }),
    response: v.object({
      searched,
      found: v.array(v.object({ attachments: v.array(v.string()), lines: v.array(v.string()) })),
    }),
  }),
  /** `found` has the id if this request has released the message. */
  release: defineMethod('own-quarantine-release', {
    ...forUsers,
    request: v.strictObject({ recipient, id: heldId }),
    response: v.object({ searched, found: v.array(heldId) }),
  }),
};
