/**
 * A mailbox may have gone to another storage group since its mail was routed. Its former one says which, and the
 * message goes after it. It is asked first, always: it knows what the mailbox has got there.
 */
import { sha256 } from '../../base/checksum.ts';
import { type Delivery, type DeliveryResult, deliveryLimits, MAILBOX_MOVED } from '../../mail/transit/delivery.ts';

/** As often as one message goes after a mailbox: more is rather a circle. */
export const MAX_REROUTES = 3;

/** By the storage group that has them now. */
export function movedRecipients(results: readonly DeliveryResult[]): ReadonlyMap<string, readonly string[]> {
  const moved = results.flatMap((result) =>
    result.outcome === 'refused' && result.code === MAILBOX_MOVED ? [result] : [],
  );
  const groups = Map.groupBy(moved, ({ message }) => message);
  return new Map([...groups].map(([storageGroup, each]) => [storageGroup, each.map(({ recipient }) => recipient)]));
}

/**
 * The same message for these alone, with an id that follows from the first: the other storage group
 * may get the message for its own people too, and queues know ids.
 */
export function rerouted(delivery: Delivery, recipients: readonly string[]): Delivery {
  const deliveryId = sha256(delivery.deliveryId, Buffer.from('passed on')).subarray(0, deliveryLimits.idBytes);
  return { ...delivery, deliveryId, recipients };
}
