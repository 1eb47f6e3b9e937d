/**
 * What a domain may have (Set-AcceptedDomain). Space is the sum of its mailboxes' quotas, and not what they hold: so no
 * delivery asks other storage groups, and nobody's mail is refused because a colleague has too much.
 */

/** What is absent has no limit. */
export interface DomainLimits {
  readonly mailboxes?: number;
  readonly spaceBytes?: number;
  /** Of a mailbox that is given no quota. It is there whenever `spaceBytes` is. */
  readonly defaultQuotaBytes?: number;
}

/** By the canonical form of the domain. */
export type LimitsByDomain = Readonly<Record<string, DomainLimits>>;

export function limitsOfDomain(all: LimitsByDomain | undefined, domain: string): DomainLimits | undefined {
  return all !== undefined && Object.hasOwn(all, domain) ? all[domain] : undefined;
}
