/**
 * The domains whose recipients are ours, as every host's holdfast.yaml lists them. A host that did not hear of a new
 * one would refuse its mail for good, so every host hears of a change, or none does.
 */
import { Problem } from '../base/problem.ts';
import { canonicalDomain, parseAddress } from '../mail/address.ts';
import type { Column, Row } from './command.ts';
import type { AdminContext } from './context.ts';
import { lineOfText } from './schemas.ts';

/** For a host: what to do to its list. Given again it changes nothing. */
export interface DomainChange {
  readonly what: 'add' | 'remove';
  readonly domain: string;
}

/** A name in DNS; a dot at its end means nothing. */
export function isDomain(text: string): boolean {
  return !text.startsWith('[') && parseAddress(`x@${text.replace(/\.$/, '')}`) !== undefined;
}

export const acceptedDomain = lineOfText(253)
  .refine(isDomain, 'a domain is wanted, such as example.org')
  .describe('The domain, as people write it or as DNS has it.');

/** As the list has it, whichever form is given. */
export function knownDomain({ acceptedDomains }: AdminContext, domain: string): string | undefined {
  return acceptedDomains.find((each) => canonicalDomain(each) === canonicalDomain(domain));
}

export function isIn(domain: string, address: string): boolean {
  return canonicalDomain(address.slice(address.lastIndexOf('@') + 1)) === canonicalDomain(domain);
}

export function domainRefused(domain: string, verb: string, state: string): Problem {
  return new Problem('DomainRefused', `Cannot ${verb} ${domain}: ${state}.`);
}

export const domainColumns: readonly Column[] = [
  { name: 'DomainName', type: 'text', description: 'The domain.' },
  { name: 'DomainType', type: 'text', description: 'Authoritative: mail to addresses that nobody has is refused.' },
  { name: 'Default', type: 'boolean', description: 'Whether logins and addresses without a domain mean it.' },
];

export function domainRows({ acceptedDomains }: AdminContext): readonly Row[] {
  return acceptedDomains.map((domain, index) => ({
    DomainName: domain,
    DomainType: 'Authoritative',
    Default: index === 0,
  }));
}
