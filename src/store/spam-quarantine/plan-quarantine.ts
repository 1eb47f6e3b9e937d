/**
 * Plans the delivery of a message to the spam quarantine. The mailbox's scripts, forwarding and quota do not apply:
 * each could lose another user's mail. The folder's size is bounded by its expiry.
 */

import { present } from '../../base/assert.ts';
import { sha256 } from '../../base/checksum.ts';
import { QUARANTINE_FOLDER } from '../../mail/mailbox-name.ts';
import type { QuarantineEnvelope } from '../../mail/quarantine/envelope.ts';
import { type Delivery, type DeliveryResult, deliveryLimits, REJECTED, sizeOf } from '../../mail/transit/delivery.ts';
import { decodeTrace, encodeTrace } from '../../mail/transit/delivery-trace.ts';
import { explainJunk, junkReasonOf } from '../../mail/transit/junk-reason.ts';
import { addressIn } from '../../mail/transit/recipient-reference.ts';
import { withCause } from '../../mail/transit/spam-status.ts';
import { printTraceHeader, traceFields } from '../../mail/transit/trace-header.ts';
import type { ChangePort } from '../change-port.ts';
import type { DeliveryOptions } from '../delivery/delivery-options.ts';
import { mailboxFor } from '../delivery/further-recipients.ts';
import { withoutMailbox } from '../delivery/plan-delivery.ts';
import type { Fact } from '../facts.ts';
import { planMissing } from '../folders/plan-folders.ts';
import { mailboxesServed } from '../idempotency/known-delivery.ts';
import type { Destination, Mailbox } from '../mail-types.ts';
import { checkUidsLeft } from '../messages/quota.ts';
import { type Leaving, outboxRefusal, planLeaving } from '../outbox/plan-outgoing.ts';
import type { PlanContext } from '../plan-context.ts';

const NO_QUARANTINE = 'The mail policy holds this message, and there is no spam quarantine';

interface QuarantinePlan {
  readonly facts: readonly Fact[];
  readonly results: readonly DeliveryResult[];
  readonly destinations: readonly Destination[];
}

export function deliverToQuarantine(
  port: ChangePort,
  delivery: Delivery,
  envelope: QuarantineEnvelope,
  how: DeliveryOptions = {},
): Promise<readonly DeliveryResult[]> {
  return port.bringIn([delivery], (state) => {
    const { facts, results, destinations } = planQuarantine(state, delivery, envelope);
    how.onPlanned?.(destinations);
    return { facts, result: results };
  });
}

function planQuarantine(state: PlanContext, delivery: Delivery, envelope: QuarantineEnvelope): QuarantinePlan {
  const [recipient = ''] = delivery.recipients;
  const forAll = (result: DeliveryResult) => delivery.recipients.map((each) => ({ ...result, recipient: each }));
  const unchanged = (result: DeliveryResult): QuarantinePlan => ({
    facts: [],
    results: forAll(result),
    destinations: [],
  });
  const taken = (facts: readonly Fact[], kind: 'quarantined' | 'onward', detail: string): QuarantinePlan => {
    const addresses = envelope.recipients.map(({ reference }) => addressIn(reference));
    const destinations = addresses.map((address) => ({ address, via: address, kind, detail }));
    return { facts, results: forAll({ recipient, outcome: 'delivered' }), destinations };
  };
  const served = mailboxesServed(state.queries.delivery(delivery.deliveryId), delivery.acceptedMs);
  if (served.size > 0) return unchanged({ recipient, outcome: 'duplicate' });
  const mailbox = mailboxFor(state.queries, recipient);
  const { spam } = decodeTrace(delivery.trace);
  if (mailbox !== undefined) {
    const detail = [`${envelope.type}: ${envelope.reason}`, explainJunk(junkReasonOf(spam))].filter(Boolean).join('; ');
    return taken(planFiling(state, delivery, mailbox, recipient), 'quarantined', detail);
  }
  const absent = withoutMailbox(state, recipient, served);
  if (absent.outcome !== 'refused' || absent.code !== 'MailboxUnknown') return unchanged(absent);
  const refusal = envelope.isOutgoing
    ? { code: REJECTED, message: NO_QUARANTINE }
    : outboxRefusal(state, sizeOf(delivery));
  if (refusal !== undefined) return unchanged({ recipient, outcome: 'refused', ...refusal });
  const asJunk = toOriginalRecipients(delivery, envelope, withCause(spam, `quarantine=${envelope.type}`));
  return taken(planLeaving(state, [asJunk]), 'onward', 'to Junk, because there is no quarantine mailbox');
}

function planFiling(state: PlanContext, delivery: Delivery, mailbox: Mailbox, recipient: string): readonly Fact[] {
  const { deliveryId, acceptedMs, sender, trace, structure, bytes } = delivery;
  const folder = state.queries.folderByName(mailbox.id, QUARANTINE_FOLDER);
  if (folder !== undefined) checkUidsLeft(folder, 1);
  const created = folder === undefined ? [planMissing(state, mailbox.id, QUARANTINE_FOLDER)] : [];
  const folderId = present(folder ?? created[0]?.folders[0], 'A new folder has an id').id;
  const bodyId = state.tally.nextBodyId;
  const fields = printTraceHeader(traceFields({ ...decodeTrace(trace), sender, recipient: mailbox.address }), bytes);
  const head = { bodyId: bodyId + 1, fields };
  const targets = [{ mailboxId: mailbox.id, folderId, uid: folder?.uidNext ?? 1, recipient, head }];
  const message = { deliveryId, acceptedMs, sender, trace, structure, bytes };
  return [...created, { type: 'MessageDelivered', ...message, targets, internalDateMs: acceptedMs, bodyId }];
}

/** For the outbox. The id follows from the envelope, so a repeat is dropped. `spam` replaces the filter's verdict. */
export function toOriginalRecipients(
  message: Omit<Delivery, 'deliveryId' | 'recipients'>,
  envelope: QuarantineEnvelope,
  spam?: string,
): Leaving {
  const originalId = Buffer.from(envelope.deliveryId, 'hex');
  const recipients = envelope.recipients.map(({ reference }) => reference);
  const about = Buffer.from(['released', ...recipients].join('\n'));
  const deliveryId = sha256(originalId, about).subarray(0, deliveryLimits.idBytes);
  const names = new Map(
    envelope.recipients.flatMap(({ reference, name }) => (name ? [[addressIn(reference), name]] : [])),
  );
  // In async mode the message travels under the outbox's id. A mailbox must still recognise the original one.
  const version = `${deliveryId.toString('hex')}:${envelope.deliveryId}`;
  const trace = encodeTrace({ ...decodeTrace(message.trace), names, spam, version });
  const delivery = { ...message, deliveryId, recipients, trace };
  return envelope.isOutgoing ? { delivery } : { delivery, originalId };
}
