/**
 * A domain name can pass from one customer to another, so each addition of a domain gets a new id. Whatever outlives
 * the domain (removed mailboxes, audit entries) records that id, and the next owner does not see it.
 *
 * A domain without an entry, such as one from the plan of a new cluster, has the id ORIGINAL_DOMAIN, and so has all
 * data without a recorded id.
 */
import { type DomainIdentity, member, type RegisterDocument } from '../register-document.ts';

const ORIGINAL_DOMAIN: DomainIdentity = { id: '', addedMs: 0 };

/** `domain` must be canonical. */
export function identityOfDomain({ domainIds = {} }: RegisterDocument, domain: string): DomainIdentity {
  return member(domainIds, domain) ?? ORIGINAL_DOMAIN;
}

/**
 * Part of the change that adds `domain` (with its new identity) or removes it (with none). Its limits and its customer
 * end in the same change, so that an interrupted command leaves neither to the next owner.
 */
export function withNewOwner(document: RegisterDocument, domain: string, identity?: DomainIdentity): RegisterDocument {
  const { [domain]: limits, ...domainLimits } = document.domainLimits ?? {};
  const { [domain]: _before, ...others } = document.domainIds ?? {};
  const { [domain]: customer, ...domainCustomers } = document.domainCustomers ?? {};
  const domainIds = identity === undefined ? others : { ...others, [domain]: identity };
  return {
    ...document,
    ...(limits !== undefined && { domainLimits }),
    ...(customer !== undefined && { domainCustomers }),
    domainIds,
  };
}
