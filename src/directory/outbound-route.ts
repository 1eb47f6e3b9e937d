/**
 * May mail leave for this address? The active copy knows the send connectors. A takeover is waited for: who submits
 * mail is a person with a mail program, and a refusal is a window that he has to close.
 */
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { outgoingMethods } from '../copy-api/outgoing-methods.ts';
import { tryActive } from '../copy-api/try-active.ts';
import { parseAddress } from '../mail/address.ts';

export async function checkOutboundRoute(
  finder: CopyFinder,
  address: string,
): Promise<'open' | 'closed' | 'invalid' | 'undecided'> {
  // A literal would let anybody who may send look at the ports of machines inside.
  const domain = parseAddress(address)?.domain;
  if (domain === undefined || domain.startsWith('[')) return 'invalid';
  // An earlier version sends nothing.
  const patience = { waitMs: directoryLimits.wayOutWaitMs, ofEarlier: { isOpen: false } };
  const response = await tryActive(finder, outgoingMethods.wayOut, { address }, patience);
  if (response === undefined) return 'undecided';
  return response.isOpen ? 'open' : 'closed';
}
