/**
 * Classifies a client by its address. Being an internal server and being allowed to send in our name are separate: a
 * Postfix in front of the hub is internal, but it brings mail from outsiders.
 */
import { BoundedMap } from '../../base/bounded-map.ts';
import { AddressSet } from '../../base/wire/address-set.ts';
import { isLoopback, parsePeerAddress } from '../../base/wire/ip-address.ts';
import type { TransportSettings } from '../../settings/transport-settings.ts';
import { isNear } from './private-address.ts';

export interface KnownClient {
  /** The client is on this machine or in a private network. */
  readonly isNear: boolean;
  /** It is on this machine, or listed. A private address is not enough: a router may give it to any outsider. */
  readonly isTrusted: boolean;
  /** An administrator has listed it as an internal server, which has already checked its mail. */
  readonly isInternal: boolean;
  /** An administrator allows it to send mail in our name. */
  readonly isNeighbour: boolean;
}

const MAX_CACHED_CLIENTS = 256;

type Lists = Pick<TransportSettings, 'internalServers' | 'signedAddresses'>;

/** `settings` is read for each client. */
export function knownClients(settings: () => Lists): (address: string) => KnownClient {
  const sets = new WeakMap<readonly string[], AddressSet>();
  const has = (entries: readonly string[], address: string): boolean => {
    if (entries.length === 0) return false;
    const set = sets.get(entries) ?? new AddressSet(entries);
    sets.set(entries, set);
    return set.has(address);
  };
  // Cached, because each message asks three times, and each address match is a call into Node.
  const known = new BoundedMap<string, { readonly lists: Lists; readonly client: KnownClient }>(MAX_CACHED_CLIENTS);
  return (address) => {
    const { internalServers, signedAddresses } = settings();
    const last = known.get(address);
    if (last?.lists.internalServers === internalServers && last.lists.signedAddresses === signedAddresses)
      return last.client;
    const isNeighbour = has(signedAddresses, address);
    const isInternal = isNeighbour || has(internalServers, address);
    const ip = parsePeerAddress(address);
    const isTrusted = isInternal || (ip !== undefined && isLoopback(ip));
    const client = { isNear: isNear(address), isTrusted, isInternal, isNeighbour };
    known.set(address, { lists: { internalServers, signedAddresses }, client });
    return client;
  };
}
