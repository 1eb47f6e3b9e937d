/**
 * What domains say of the servers that may take their mail (MTA-STS). An answer holds for a few minutes; a policy that
 * was seen once holds for as long as it says, also when nobody can read it any more, because that is what an attacker
 * would see to.
 */

import { BoundedMap } from '../../base/bounded-map.ts';
import type { Clock } from '../../base/clock.ts';
import { MINUTE_MS } from '../../base/units.ts';
import type { MailServerPolicy } from '../../mail/transit/mail-server-policy.ts';
import type { MailServerPolicies } from '../../transport/sending/mail-exchangers.ts';
import type { AuthenticationWorker } from './authentication-worker.ts';

const FRESH_MS = 10 * MINUTE_MS;
const MAX_DOMAINS = 5_000;

/** Of the library's policy, what is needed here. */
interface KnownPolicy {
  readonly mode: string;
  readonly mx?: readonly string[];
}

interface Known {
  readonly policy: KnownPolicy | undefined;
  readonly untilMs: number;
}

export class PublishedPolicies implements MailServerPolicies {
  readonly #worker: Pick<AuthenticationWorker, 'ask'>;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** The one that was asked for last comes last. */
  readonly #known = new BoundedMap<string, Known>(MAX_DOMAINS);

  constructor(worker: Pick<AuthenticationWorker, 'ask'>, clock: Pick<Clock, 'monotonicMs'>) {
    this.#worker = worker;
    this.#clock = clock;
  }

  async find(domain: string): Promise<MailServerPolicy | undefined> {
    const policy = await this.#policyOf(domain);
    return policy?.mode === 'enforce' ? { patterns: policy.mx ?? [] } : undefined;
  }

  async #policyOf(domain: string): Promise<KnownPolicy | undefined> {
    const known = this.#known.get(domain);
    if (known !== undefined && known.untilMs > this.#clock.monotonicMs()) return known.policy;
    const [text] = await this.#worker.ask({ kind: 'policy', domain, known: known?.policy });
    const policy = text === undefined ? known?.policy : (JSON.parse(text) as KnownPolicy);
    this.#known.set(domain, { policy, untilMs: this.#clock.monotonicMs() + FRESH_MS });
    return policy;
  }
}
