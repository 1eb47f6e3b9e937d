/**
 * Reroutes mail for a mailbox that has moved. The former storage group is always tried first, because it knows which
 * messages the mailbox already got there. It responds with the name of the new one.
 */
import { sha256 } from '../../base/checksum.ts';
import { envelopeIn } from '../../mail/quarantine/envelope.ts';
import { type Delivery, type DeliveryResult, deliveryLimits, MAILBOX_MOVED } from '../../mail/transit/delivery.ts';
import { withQueueId } from '../../mail/transit/delivery-trace.ts';

/** More reroutes of one message indicate a loop. */
export const MAX_REROUTES = 3;

/** The recipients whose mailboxes have moved, by their new storage group. */
export function movedRecipients(results: readonly DeliveryResult[]): ReadonlyMap<string, readonly string[]> {
  const moved = results.flatMap((result) =>
    result.outcome === 'refused' && result.code === MAILBOX_MOVED ? [result] : [],
  );
  const groups = Map.groupBy(moved, ({ message }) => message);
  return new Map([...groups].map(([storageGroup, each]) => [storageGroup, each.map(({ recipient }) => recipient)]));
}

/** The target may also get the message for its own recipients. */
export function rerouted(delivery: Delivery, recipients: readonly string[]): Delivery {
  return requeued({ ...delivery, recipients }, 'passed on');
}

/**
 * Derives an id for a queue that may have the message for other recipients, because queues deduplicate by id. The store
 * keeps the message's id, so that a mailbox which it also reaches through a group or a forwarding gets it once.
 */
export function requeued(delivery: Delivery, purpose = ''): Delivery {
  const deliveryId = sha256(delivery.deliveryId, Buffer.from(purpose)).subarray(0, deliveryLimits.idBytes);
  const isForMailboxes = delivery.isOutgoing !== true && envelopeIn(delivery.trace) === undefined;
  return isForMailboxes ? withQueueId(delivery, deliveryId) : { ...delivery, deliveryId };
}
