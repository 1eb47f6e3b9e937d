/** Selects mail by its sender. The match is exact, because a deletion for ann@ must not include joann@. */
import { canonicalAddress, canonicalDomain } from '../address.ts';

/** `wanted` is an address, or a domain with or without a leading `@`. */
export function senderFilter(wanted: string): (address: string) => boolean {
  if (wanted.lastIndexOf('@') > 0) {
    const key = canonicalAddress(wanted);
    return (address) => canonicalAddress(address) === key;
  }
  const ending = `@${canonicalDomain(wanted.replace(/^@/, ''))}`;
  return (address) => canonicalAddress(address).endsWith(ending);
}
