/**
 * Limits unauthenticated HTTP connections. At the limit the oldest one is closed, not the new one, so idle connections
 * cannot lock out an administrator, who sends a request at once. The server has its own idle timeout.
 *
 * The limits hold for the host. A process can close only its own connections, so one that has none admits one more.
 */
import { Counts } from '../../base/shared/counts.ts';
export interface BoundedConnection {
  /** Unique among the open connections. */
  readonly key: string;
  readonly address: string;
  end(): void;
}

export interface ConnectionLimits {
  readonly unauthenticated: number;
  readonly unauthenticatedPerAddress: number;
}

const ALL = 'unauthenticated';

export class ConnectionBounds {
  /** By address, and `ALL`. */
  readonly #counts: Counts;
  readonly #limits: ConnectionLimits;
  /** The unauthenticated connections, oldest first: by key, and the keys of each address. */
  readonly #byKey = new Map<string, BoundedConnection>();
  readonly #byAddress = new Map<string, Set<string>>();

  constructor(limits: ConnectionLimits, counts = new Counts()) {
    this.#counts = counts;
    this.#limits = limits;
  }

  opened(connection: BoundedConnection): void {
    const { key, address } = connection;
    const { unauthenticated, unauthenticatedPerAddress } = this.#limits;
    // The same client port may also be connected to another address of this host.
    this.#forget(key);
    const ofAddress = this.#byAddress.get(address) ?? new Set();
    for (const counted of [address, ALL]) this.#counts.add(counted, 1);
    if (this.#counts.total(address) > unauthenticatedPerAddress) this.#endFirst(ofAddress.keys());
    else if (this.#counts.total(ALL) > unauthenticated) this.#endFirst(this.#byKey.keys());
    this.#byKey.set(key, connection);
    this.#byAddress.set(address, ofAddress.add(key));
  }

  /** Marks a connection as authenticated. */
  trusted(key: string): void {
    this.#forget(key);
  }

  closed(key: string): void {
    this.#forget(key);
  }

  #endFirst([key = '']: Iterable<string>): void {
    this.#forget(key)?.end();
  }

  #forget(key: string): BoundedConnection | undefined {
    const connection = this.#byKey.get(key);
    if (connection === undefined) return undefined;
    this.#byKey.delete(key);
    this.#counts.release(connection.address, ALL);
    const ofAddress = this.#byAddress.get(connection.address);
    ofAddress?.delete(key);
    if (ofAddress?.size === 0) this.#byAddress.delete(connection.address);
    return connection;
  }
}
