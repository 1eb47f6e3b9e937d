/**
 * Recognises the mail of scanners and applications, which cannot pass the sender checks and must work without setup.
 * A private address proves nothing, since a router may give it to the whole internet. So such a client is exempt only
 * under an address of ours that belongs to nobody, with which it cannot pose as a colleague or as an outsider.
 */
import { canonicalAddress, canonicalDomain, parseAddress } from '../../mail/address.ts';
import { isInDomains } from '../../mail/domains.ts';
import { isCatchAll } from '../../mail/transit/recipient-names.ts';
import type { ReceptionPorts } from './reception-ports.ts';

/** Whether a message is a scanner's. The status is `undecided` while the directory cannot look up its author. */
export type ScannerStatus = 'scanner' | 'other' | 'undecided';

/** `authors`: from shownAuthorsOf. If the header shows none, the envelope sender stands in. */
export async function scannerStatus(
  ports: Pick<ReceptionPorts, 'acceptedDomains' | 'resolve'>,
  sender: string,
  authors: readonly string[] | undefined,
): Promise<ScannerStatus> {
  const domains = ports.acceptedDomains.map(canonicalDomain);
  const isOurs = (address: string): boolean => parseAddress(address) !== undefined && isInDomains(domains, address);
  const envelope = canonicalAddress(sender);
  const [author = envelope, second] = new Set(authors?.map(canonicalAddress));
  if (authors === undefined || second !== undefined || !isOurs(author)) return 'other';
  for (const address of new Set([author, envelope].filter(isOurs))) {
    const found = await ports.resolve(address, 0, false);
    if (found.outcome === 'undecided') return 'undecided';
    const isFree = found.outcome === 'unknown' || (found.outcome === 'known' && isCatchAll(found.address));
    if (!isFree) return 'other';
  }
  return 'scanner';
}
