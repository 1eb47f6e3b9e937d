/** Whether a front end takes one more client: bounded in sum, and for each address that is not trusted. */
import { AddressSet } from './address-set.ts';

export interface ConnectionLimits {
  readonly maxConnections: number;
  readonly maxConnectionsPerAddress: number;
  /** Addresses and networks for which only the sum counts. */
  readonly trustedAddresses: readonly string[];
}

export class ConnectionLimiter {
  readonly #limits: () => ConnectionLimits;
  #trusted: { readonly entries: readonly string[]; readonly addresses: AddressSet } | undefined;

  /** `limits`: asked at each connection. */
  constructor(limits: () => ConnectionLimits) {
    this.#limits = limits;
  }

  get maxConnections(): number {
    return this.#limits().maxConnections;
  }

  /** `present`: clients of this address that are there already. */
  hasRoomFrom(remoteAddress: string, present: number): boolean {
    const { maxConnectionsPerAddress, trustedAddresses: entries } = this.#limits();
    if (present < maxConnectionsPerAddress) return true;
    if (this.#trusted?.entries !== entries) this.#trusted = { entries, addresses: new AddressSet(entries) };
    return this.#trusted.addresses.has(remoteAddress);
  }
}
