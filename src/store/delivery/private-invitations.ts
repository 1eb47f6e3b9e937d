/**
 * Splits the delivery of a private meeting's invitation: mail folders get a masked form, and only the pending folder,
 * from which it reaches the calendar, gets the details. Forwardings and groups pass the whole mail on.
 */
import { sha256 } from '../../base/checksum.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { maskedInvitation } from '../../mail/message/private-invitation.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { type Delivery, deliveryLimits } from '../../mail/transit/delivery.ts';
import { decodeTrace } from '../../mail/transit/delivery-trace.ts';
import { originOf } from '../../mail/transit/origin.ts';
import { isSchedulingMail } from '../collections/pending-messages.ts';

/** Undefined for any other mail. The details have their own delivery id, so that a retry files them once. */
export function splitInvitation(delivery: Delivery) {
  const { structure, trace, remote } = delivery;
  if (remote || !isSchedulingMail(structure, trace)) return undefined;
  const bytes = originOf(decodeTrace(trace)) === 'login' ? maskedInvitation(delivery.bytes) : undefined;
  if (bytes === undefined) return undefined;
  const deliveryId = sha256(delivery.deliveryId, Buffer.from('details')).subarray(0, deliveryLimits.idBytes);
  const masked: Delivery = { ...delivery, bytes, structure: encodeStructure(parseMessage(bytes)) };
  return { masked, details: { ...delivery, deliveryId } };
}
