/**
 * The original envelope of a message in the spam quarantine. It is the last line of the delivery's trace, which only a
 * hub writes, and which stays with the body through replication, moves and backups. A sender cannot forge it: the
 * Received value has no line break, and every other line with a sender's text has a tab, which JSON escapes.
 */
import * as v from 'valibot';
import { deliveryLimits } from '../transit/delivery.ts';
import { type DeliveryTrace, encodeTrace } from '../transit/delivery-trace.ts';
import { parseSpamStatus } from '../transit/spam-status.ts';

/** `Spam`: the filter's verdict for Junk. `HighConfSpam`: its action `quarantine`. */
export const quarantineTypes = ['Spam', 'HighConfSpam', 'Malware', 'Dmarc', 'TransportRule'] as const;

export interface QuarantineCause {
  readonly type: (typeof quarantineTypes)[number];
  /** For administrators: the score, the virus, the DMARC domain or the name of the rule. */
  readonly reason: string;
}

const envelopeSchema = v.object({
  type: v.picklist(quarantineTypes),
  reason: v.string(),
  /** The id of the original delivery, so that a mailbox which already has the message does not get it again. */
  deliveryId: v.string(),
  /** Without the trace fields, which a mailbox move merges into the body. */
  sizeBytes: v.number(),
  isOutgoing: v.boolean(),
  /** `name`: the address in RCPT, if it was another one. */
  recipients: v.array(v.object({ reference: v.string(), name: v.optional(v.string()) })),
});
const lineSchema = v.pipe(v.string(), v.parseJson(), envelopeSchema);

export type QuarantineEnvelope = v.InferOutput<typeof envelopeSchema>;
export type HeldRecipient = QuarantineEnvelope['recipients'][number];

const MARK = '\nquarantine=';
const MAX_REASON_CHARACTERS = 100;
/** Each recipient's state is stored as one of the message's keywords, which are limited. */
export const MAX_HELD_RECIPIENTS = 40;

export function envelopeIn(trace: string): QuarantineEnvelope | undefined {
  const at = trace.lastIndexOf(MARK);
  if (at === -1 || /[\t\n]/.test(trace.slice(at + 1))) return undefined;
  const parsed = v.safeParse(lineSchema, trace.slice(at + MARK.length));
  return parsed.success ? parsed.output : undefined;
}

/** Whether the filter's verdict is the only cause. Spam that fails an unenforced DMARC policy has the type of spam. */
export function isOnlySpam({ type, isOutgoing }: QuarantineEnvelope, { spam }: DeliveryTrace): boolean {
  return (type === 'Spam' || type === 'HighConfSpam') && !isOutgoing && parseSpamStatus(spam)?.failsDmarc === false;
}

/** Distributes the recipients over as many traces as they need. */
export function tracesWith(
  trace: DeliveryTrace,
  envelope: QuarantineEnvelope,
): readonly { readonly trace: string; readonly recipients: readonly HeldRecipient[] }[] {
  const reason = envelope.reason.slice(0, MAX_REASON_CHARACTERS);
  const print = (recipients: readonly HeldRecipient[], results: string | undefined): string =>
    encodeTrace({ ...trace, results, names: new Map() }) + MARK + JSON.stringify({ ...envelope, reason, recipients });
  const roomBytes = deliveryLimits.maxTraceBytes - Buffer.byteLength(print([], trace.results));
  const batches: { readonly recipients: HeldRecipient[]; sizeBytes: number }[] = [];
  for (const recipient of envelope.recipients) {
    const [last, sizeBytes] = [batches.at(-1), Buffer.byteLength(JSON.stringify(recipient)) + 1];
    if (last && last.recipients.length < MAX_HELD_RECIPIENTS && last.sizeBytes + sizeBytes <= roomBytes) {
      last.recipients.push(recipient);
      last.sizeBytes += sizeBytes;
    } else batches.push({ recipients: [recipient], sizeBytes });
  }
  // The longest authentication results and the longest address do not fit together.
  return batches.map(({ recipients, sizeBytes }) => ({
    trace: print(recipients, sizeBytes <= roomBytes ? trace.results : undefined),
    recipients,
  }));
}
