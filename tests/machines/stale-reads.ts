/** Finds the reads that saw an outdated mailbox, among the attempts of client-program.ts. */
import { deliveryClientLimits } from '../../src/transport/limits.ts';
import type { Attempt } from './client-program.ts';

/**
 * A read must see as many messages as any earlier read, plus those delivered in between. A slow acknowledgement does
 * not prove a delivery: the hubs may have queued the message, and it then reaches the mailbox after the failover.
 */
export function staleReads(attempts: readonly Attempt[]): readonly Attempt[] {
  const acknowledged = attempts.filter(({ outcome }) => outcome === 'acknowledged');
  const reads = acknowledged.filter(({ what }) => what === 'read').sort((one, other) => one.startMs - other.startMs);
  const deliveries = acknowledged.filter(
    ({ what, startMs, endMs }) => what === 'send' && endMs - startMs < deliveryClientLimits.waitForActiveMs,
  );
  deliveries.sort((one, other) => one.endMs - other.endMs);
  const stale = new Set<Attempt>();
  for (const earlier of [{ endMs: 0, messages: 0 }, ...reads]) {
    const later = deliveries.filter(({ startMs }) => startMs > earlier.endMs);
    let delivered = 0;
    for (const read of reads.filter(({ startMs }) => startMs > earlier.endMs)) {
      while ((later[delivered]?.endMs ?? Number.POSITIVE_INFINITY) < read.startMs) delivered++;
      if ((read.messages ?? 0) < (earlier.messages ?? 0) + delivered) stale.add(read);
    }
  }
  return [...stale];
}
