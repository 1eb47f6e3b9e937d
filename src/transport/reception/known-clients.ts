/**
 * What a client's address says of it. To be a server of one's own and to write in our name are two things: a Postfix
 * in front is the first, and what it brings is strangers' mail.
 */
import { AddressSet } from '../../base/wire/address-set.ts';
import type { TransportSettings } from '../../settings/transport-settings.ts';
import { isNear } from './private-address.ts';

export interface KnownClient {
  /** On this machine or in a private network. */
  readonly isNear: boolean;
  /** An administrator has named it as a server of ours, which has checked what it brings. */
  readonly isInternal: boolean;
  /** An administrator lets it write in our name. */
  readonly isNeighbour: boolean;
}

type Lists = Pick<TransportSettings, 'internalServers' | 'signedAddresses'>;

/** `settings`: asked for each client. */
export function knownClients(settings: () => Lists): (address: string) => KnownClient {
  const sets = new WeakMap<readonly string[], AddressSet>();
  const has = (entries: readonly string[], address: string): boolean => {
    if (entries.length === 0) return false;
    const set = sets.get(entries) ?? new AddressSet(entries);
    sets.set(entries, set);
    return set.has(address);
  };
  return (address) => {
    const { internalServers, signedAddresses } = settings();
    const isNeighbour = has(signedAddresses, address);
    return { isNear: isNear(address), isInternal: isNeighbour || has(internalServers, address), isNeighbour };
  };
}
