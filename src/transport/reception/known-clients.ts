/**
 * What a client's address says of it. To be a server of one's own and to write in our name are two things: a Postfix
 * in front is the first, and what it brings is strangers' mail.
 */
import { BoundedMap } from '../../base/bounded-map.ts';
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

const MAX_CACHED_CLIENTS = 256;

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
  // Each message asks three times, and each match of an address is a call into Node.
  const known = new BoundedMap<string, { readonly lists: Lists; readonly client: KnownClient }>(MAX_CACHED_CLIENTS);
  return (address) => {
    const { internalServers, signedAddresses } = settings();
    const last = known.get(address);
    if (last?.lists.internalServers === internalServers && last.lists.signedAddresses === signedAddresses)
      return last.client;
    const isNeighbour = has(signedAddresses, address);
    const client = { isNear: isNear(address), isInternal: isNeighbour || has(internalServers, address), isNeighbour };
    known.set(address, { lists: { internalServers, signedAddresses }, client });
    return client;
  };
}
