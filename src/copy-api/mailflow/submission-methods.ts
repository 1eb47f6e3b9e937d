/** The requests by which a copy has a hub send a JMAP submission, and those about who may send as whom. */
import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { BYTES, type Checked, defineMethod } from '../../base/wire/method.ts';
import { count, list, text } from '../../base/wire/schemas.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { byFrontEnds, byHubs, mailboxGuid } from '../copy-protocol.ts';
import { directoryLimits } from '../limits.ts';

const address = text(deliveryLimits.maxAddressBytes);
/** "S" and the delivery id in hex. */
const id = v.pipe(v.string(), v.regex(/^S[0-9a-f]{32}$/));

const offerSchema = v.strictObject({
  id,
  userGuid: mailboxGuid,
  remoteAddress: text(64),
  sender: address,
  /** For a scheduling message: the mailbox for which the user acts. Its recipients may be references. */
  ownerGuid: v.optional(mailboxGuid),
  /** A mailbox that has the message in its Sent folder, and needs no copy. */
  filedIn: v.optional(mailboxGuid),
  recipients: list(address, deliveryLimits.maxRecipients),
  sizeBytes: count,
  /** Absent: the hub only runs its checks. `outbox` is the storage group that takes mail for other domains. */
  release: v.optional(v.strictObject({ acceptedMs: count, outbox: v.string() })),
});
export type SubmissionOffer = Checked<typeof offerSchema>;

const outcomeSchema = v.union([
  /** The copy offers it again. It may have been delivered. */
  v.object({ retryAfterReply: v.string() }),
  v.object({
    replies: v.array(v.string()),
    /** Set if any recipient is refused. */
    refusal: v.optional(
      v.object({ type: v.string(), description: v.string(), details: v.record(v.string(), v.unknown()) }),
    ),
  }),
]);
export type SubmissionOutcome = Checked<typeof outcomeSchema>;

/** A mailbox or group with its addresses. */
export const senderSchema = v.object({
  guid: mailboxGuid,
  name: v.string(),
  address: v.string(),
  others: v.array(v.string()),
  /** The user who asks has Send on Behalf, and no Send As. */
  isOnBehalf: v.optional(v.literal(true)),
});
export type Sender = Checked<typeof senderSchema>;

const submitterSchema = v.union([senderSchema, v.picklist(['closed', 'moved', 'unknown'])]);

/** A copy sends these on the channels that front ends have opened to it. */
export const hubMethods = {
  isHub: defineMethod('takes-submissions', { callers: ['mailbox'], timeoutMs: 2_000, response: v.boolean() }),
  offer: defineMethod('offer-submission', {
    callers: ['mailbox'],
    timeoutMs: 15_000,
    request: offerSchema,
    response: outcomeSchema,
  }),
  /** For each address, the GUID of the mailbox or group that has it now. */
  identify: defineMethod('identify-recipients', {
    callers: ['mailbox'],
    timeoutMs: 2_000,
    request: list(address, deliveryLimits.maxRecipients),
    response: v.array(v.nullable(mailboxGuid)),
  }),
  /** Whether the user directory has disabled or removed this account. Null if it cannot tell now. */
  isDisabled: defineMethod('is-disabled-in-directory', {
    callers: ['mailbox'],
    timeoutMs: 2_000,
    level: neededLevel.suspendedAccess,
    request: v.strictObject({ identity: v.string(), addresses: list(address, deliveryLimits.maxRecipients) }),
    response: v.nullable(v.boolean()),
  }),
};

export const submissionMethods = {
  /** A piece of a message that is being offered, from this byte on. */
  contents: defineMethod('submission-contents', {
    ...byHubs,
    timeoutMs: 10_000,
    request: v.strictObject({ id, from: count }),
    response: BYTES,
  }),
  /** `closed`: locked, removed or shared. */
  submitter: defineMethod('submitter', {
    ...byHubs,
    request: mailboxGuid,
    response: submitterSchema,
  }),
  /** Like `submitter`, for the owner of a calendar, which may be a shared mailbox or a room. */
  calendarOwner: defineMethod('calendar-owner', {
    ...byHubs,
    request: mailboxGuid,
    response: submitterSchema,
  }),
  /** In this storage group: the user, and the recipients as which or on whose behalf one of `holders` may send. */
  senders: defineMethod('sendable-recipients', {
    ...byFrontEnds,
    request: v.strictObject({ userGuid: mailboxGuid, holders: list(mailboxGuid, directoryLimits.guidsAtOnce) }),
    response: v.array(senderSchema),
  }),
};
