/**
 * Keeps floating addresses while the register is down for every node, as when etcd has no majority. No mailbox is
 * served then, but the hubs can queue mail if senders still reach one.
 *
 * A holder that cannot renew its lease must assume that another node takes the address. That takes a majority. So the
 * holder keeps the address for as long as every node that could take it confirms that it has no majority either. A node
 * that does not respond may be on the other side of a partition, and ends the hold.
 */
import type { Clock } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import type { ServiceStatus } from '../service-options.ts';
import { addressesHeldBy, addressOwners, type FloatingAddress } from './address-owners.ts';
import { holdersOf } from './address-shares.ts';

/** Longer than the pause between two checks and a request's timeout. It also bridges the first renewal afterwards. */
const CONFIRMATION_MS = 2_000;

export interface AddressClaim {
  readonly hasMajority: boolean;
  /** The node's addresses in the last document that it saw. Two nodes may have seen different documents. */
  readonly addresses: readonly string[];
}

export interface OutageHoldOptions {
  readonly host: string;
  readonly status: () => Pick<ServiceStatus, 'document' | 'hasMajority'>;
  /** Rejects with a Problem if the node does not respond in time. */
  readonly askClaim: (node: string) => Promise<AddressClaim>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

export class OutageHold {
  readonly #options: OutageHoldOptions;
  #confirmedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: OutageHoldOptions) {
    this.#options = options;
  }

  /** What this host may hold without a lease. */
  get addresses(): readonly FloatingAddress[] {
    return this.#options.clock.monotonicMs() < this.#confirmedUntilMs ? this.#own() : [];
  }

  claim(): AddressClaim {
    return { hasMajority: this.#options.status().hasMajority, addresses: this.#own().map(({ address }) => address) };
  }

  /** To be called several times a second. It sends nothing while a majority answers. */
  async check(): Promise<void> {
    const { host, status, clock } = this.#options;
    const { document, hasMajority } = status();
    const own = this.claim().addresses;
    if (hasMajority || document === undefined || own.length === 0) return;
    const sentMs = clock.monotonicMs();
    const confirmations = await Promise.all(candidatesBeside(document, host).map((node) => this.#confirms(node, own)));
    this.#confirmedUntilMs = confirmations.every(Boolean) ? sentMs + CONFIRMATION_MS : Number.NEGATIVE_INFINITY;
  }

  #own(): readonly FloatingAddress[] {
    const { document } = this.#options.status();
    return document === undefined ? [] : addressesHeldBy(document, this.#options.host);
  }

  async #confirms(node: string, own: readonly string[]): Promise<boolean> {
    try {
      const { hasMajority, addresses } = await this.#options.askClaim(node);
      return !hasMajority && !addresses.some((address) => own.includes(address));
    } catch (error) {
      if (!isProblem(error)) throw error;
      return false;
    }
  }
}

/** The nodes that could take an address from `holder`. */
function candidatesBeside(document: RegisterDocument, holder: string): readonly string[] {
  const held = addressOwners(document).filter(([, owner]) => holdersOf(owner).includes(holder));
  return [...new Set(held.flatMap(([, { redundantMachines }]) => redundantMachines))].filter((node) => node !== holder);
}
