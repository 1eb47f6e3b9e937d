/** How long a fact's record will be about: memory that is right from the beginning saves a copy of every message. */
import { carriedMessages } from './bodies/carried-messages.ts';
import type { DeliveryTarget } from './delivery/delivery-facts.ts';
import type { Fact } from './facts.ts';

/** Room for everything in a payload that is not a message's bytes or structure. */
const PAYLOAD_MARGIN_BYTES = 1_024;
const MESSAGE_MARGIN_BYTES = 256;
const TARGET_MARGIN_BYTES = 64;

export function capacityFor(fact: Fact): number {
  const besideBytes = fact.type === 'OutgoingAccepted' ? fact.state.length : 0;
  const headBytes = fact.type === 'MessageDelivered' ? fact.targets.reduce(addTarget, 0) : 0;
  return carriedMessages(fact).reduce(
    (sum, { bytes, structure }) => sum + bytes.length + structure.length + MESSAGE_MARGIN_BYTES,
    PAYLOAD_MARGIN_BYTES + besideBytes + headBytes + (fact.type === 'MessagePiece' ? fact.bytes.length : 0),
  );
}

function addTarget(sum: number, { head }: DeliveryTarget): number {
  return sum + TARGET_MARGIN_BYTES + (head?.fields.length ?? 0);
}
