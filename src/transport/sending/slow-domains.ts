/** Domains whose servers could not be reached last time, so that they get a part of the places only. */
import type { AttemptResult } from '../../mail/transit/outgoing.ts';
import { outgoingSenderLimits } from '../limits.ts';

/** Of RFC 3463: the network, or the way there. */
const UNREACHED = /^4\.4\./;

export class SlowDomains {
  /** The one that failed last comes last. */
  readonly #domains = new Set<string>();

  get all(): readonly string[] {
    return [...this.#domains];
  }

  note(domain: string, results: readonly AttemptResult[]): void {
    if (results.length === 0) return;
    this.#domains.delete(domain);
    if (!results.some(({ reply }) => UNREACHED.test(reply))) return;
    this.#domains.add(domain);
    const [oldest] = this.#domains;
    if (this.#domains.size > outgoingSenderLimits.maxSlowDomains && oldest !== undefined) this.#domains.delete(oldest);
  }
}
