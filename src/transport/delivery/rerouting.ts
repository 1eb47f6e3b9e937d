/**
 * Reroutes mail for a mailbox that has moved. The former storage group is always tried first, because it knows which
 * messages the mailbox already got there. It responds with the name of the new one.
 */
import { sha256 } from '../../base/checksum.ts';
import { type Delivery, type DeliveryResult, deliveryLimits, MAILBOX_MOVED } from '../../mail/transit/delivery.ts';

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

/** Derives a new id: the target may also get the message for its own recipients, and queues deduplicate by id. */
export function rerouted(delivery: Delivery, recipients: readonly string[]): Delivery {
  const deliveryId = sha256(delivery.deliveryId, Buffer.from('passed on')).subarray(0, deliveryLimits.idBytes);
  return { ...delivery, deliveryId, recipients };
}
