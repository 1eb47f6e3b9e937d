/** Limits a front end's connections: in total, and for each address that is not trusted. */
import { AddressSet } from './address-set.ts';

/**
 * For a port to which all clients reconnect after a failover. The kernel lowers it to `net.core.somaxconn`. With Node's
 * default of 511 the kernel drops the others' handshakes, and they wait for ever longer retransmission timeouts.
 */
export const LISTEN_BACKLOG = 65_535;

export interface ConnectionLimits {
  readonly maxConnections: number;
  readonly maxConnectionsPerAddress: number;
  /** Addresses and networks to which only the total applies. */
  readonly trustedAddresses: readonly string[];
}

export class ConnectionLimiter {
  readonly #limits: () => ConnectionLimits;
  #trusted: { readonly entries: readonly string[]; readonly addresses: AddressSet } | undefined;

  /** `limits` is read for each new connection. */
  constructor(limits: () => ConnectionLimits) {
    this.#limits = limits;
  }

  get maxConnections(): number {
    return this.#limits().maxConnections;
  }

  /** Infinite for a trusted address. */
  maxFrom(remoteAddress: string): number {
    const isTrusted = this.hasRoomFrom(remoteAddress, Number.POSITIVE_INFINITY);
    return isTrusted ? Number.POSITIVE_INFINITY : this.#limits().maxConnectionsPerAddress;
  }

  /** `present` is the number of open connections from this address. */
  hasRoomFrom(remoteAddress: string, present: number): boolean {
    const { maxConnectionsPerAddress, trustedAddresses: entries } = this.#limits();
    if (present < maxConnectionsPerAddress) return true;
    if (this.#trusted?.entries !== entries) this.#trusted = { entries, addresses: new AddressSet(entries) };
    return this.#trusted.addresses.has(remoteAddress);
  }
}
