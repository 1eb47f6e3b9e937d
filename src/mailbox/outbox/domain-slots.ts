/**
 * To which domains a hub may send more just now. A domain gets a few messages at a time, and all that could not be
 * reached last time get a part of the places together: an attempt there takes as long as it takes to give up, and the
 * rest of the world must not wait for it. Each of them gets one: when it answers again, the others follow.
 */
export interface SlotLimits {
  readonly perDomain: number;
  /** Domains that could not be reached last time, and how many messages may go to them together. */
  readonly slow: readonly string[];
  readonly maxSlow: number;
}

export class DomainSlots {
  readonly #limits: SlotLimits;
  readonly #slow: ReadonlySet<string>;
  readonly #closed: ReadonlySet<string>;
  readonly #counts = new Map<string, number>();
  #slowCount = 0;

  /** `closed`: to these nothing goes. */
  constructor(limits: SlotLimits, closed: ReadonlySet<string>) {
    this.#limits = limits;
    this.#slow = new Set(limits.slow);
    this.#closed = closed;
  }

  isFree(domain: string): boolean {
    const count = this.#counts.get(domain) ?? 0;
    if (this.#closed.has(domain) || count >= this.#limits.perDomain) return false;
    return !this.#slow.has(domain) || (count === 0 && this.#slowCount < this.#limits.maxSlow);
  }

  /** By one message. */
  take(domains: readonly string[]): void {
    for (const domain of domains) this.#counts.set(domain, (this.#counts.get(domain) ?? 0) + 1);
    if (domains.some((domain) => this.#slow.has(domain))) this.#slowCount += 1;
  }
}
