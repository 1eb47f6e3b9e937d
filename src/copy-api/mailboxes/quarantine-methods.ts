/** Requests about the spam quarantine (store/spam-quarantine). Recipients are references. */
import * as v from 'valibot';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { count, list, mailAddress, matching } from '../../base/wire/schemas.ts';
import { MAX_HELD_RECIPIENTS } from '../../mail/quarantine/envelope.ts';
import { byCommands, byNodes, mailboxGuid as guid } from '../copy-protocol.ts';

export const QUARANTINE_ID = /^\d{1,10}-[0-9a-z]{1,7}$/;

const id = matching(QUARANTINE_ID);
const texts = v.array(v.string());
const message = v.object({
  id,
  acceptedMs: count,
  sender: v.string(),
  recipients: texts,
  isOutgoing: v.boolean(),
  type: v.string(),
  reason: v.string(),
  subject: v.string(),
  messageId: v.string(),
  sizeBytes: count,
  ageLimitMs: count,
});
export type QuarantinedMessage = Checked<typeof message>;

export const quarantineMethods = {
  /** The present quarantine mailbox, and earlier ones. */
  mailboxes: defineMethod('spam-quarantine-mailboxes', {
    ...byCommands,
    response: v.array(v.object({ guid, address: v.string() })),
  }),
  /** Makes the mailbox a quarantine mailbox, or changes its retention. */
  setUp: defineMethod('spam-quarantine-set-up', {
    ...byCommands,
    request: v.strictObject({ guid, ageLimitMs: count }),
  }),
  /** Newest first. `beforeUid`: the `next` of the previous page. */
  page: defineMethod('spam-quarantine-page', {
    ...byCommands,
    request: v.strictObject({ guid, beforeUid: v.optional(count) }),
    response: v.object({ messages: v.array(message), next: v.nullable(count) }),
  }),
  /** One message, or none. */
  find: defineMethod('spam-quarantine-find', { ...byCommands, request: id, response: v.array(message) }),
  preview: defineMethod('spam-quarantine-preview', {
    ...byCommands,
    request: id,
    response: v.nullable(
      v.object({ from: v.string(), to: v.string(), replyTo: v.string(), attachments: texts, lines: texts }),
    ),
  }),
  /** Responds with those of the recipients for whom the message was still held. */
  settle: defineMethod('spam-quarantine-settle', {
    ...byCommands,
    timeoutMs: byNodes.timeoutMs,
    request: v.strictObject({
      id,
      action: v.picklist(['release', 'delete']),
      recipients: list(mailAddress, MAX_HELD_RECIPIENTS),
    }),
    response: texts,
  }),
};
