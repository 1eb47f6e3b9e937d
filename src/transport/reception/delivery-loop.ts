/**
 * Mail that was delivered here and comes back to the same people, because somebody outside sends it on in a circle. The
 * field that a delivery puts in front tells it at the first round; the count of Received fields would at the hundredth.
 */
import { KIB } from '../../base/units.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { headerText, parseHeader } from '../../mail/message/header.ts';

/** As our deliveries write it. */
const FIELD = 'Delivered-To:';
const LOOKED_AT_BYTES = 64 * KIB;

/** One who has not had it yet gets it, and the others once more: one reply is for all. */
export function wasDeliveredToAll(message: Buffer, recipients: readonly string[]): boolean {
  const beginning = message.subarray(0, LOOKED_AT_BYTES);
  if (recipients.length === 0 || !beginning.includes(FIELD)) return false;
  const fields = parseHeader(beginning).filter(({ lowerName }) => lowerName === 'delivered-to');
  const before = new Set(fields.map((field) => canonicalAddress(headerText(beginning, field))));
  return recipients.every((recipient) => before.has(canonicalAddress(recipient)));
}
