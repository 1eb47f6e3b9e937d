/** Whether somebody who has logged in may send a message with the authors that it names (mail/transit/authors.ts). */
import type { SendAsResponse } from '../../directory/send-as.ts';
import { isRelatedDomain } from '../../mail/domains.ts';
import type { Authors } from '../../mail/transit/authors.ts';
import type { Origin } from '../../mail/transit/origin.ts';
import { domainOf } from '../../mail/transit/outgoing.ts';
import { type Reply, replies } from '../replies.ts';

export interface AuthorRules {
  /** Of an address, or of a name without a domain. */
  readonly mayUse: (author: string) => Promise<SendAsResponse>;
  /** False while a hub of an earlier version may send the message: it would sign it as its author's. */
  readonly mayRedirect: boolean;
  readonly acceptedDomains: readonly string[];
}

export interface Authorship {
  readonly origin: Origin;
  /** The Sender field must name the user who logged in: mail clients show that field, and hide Resent-From. */
  readonly needsSender?: boolean;
}

/** Or why it is refused. */
export async function originOfSubmitted(
  authors: Authors | 'not-one-from' | 'too-many',
  { mayUse, mayRedirect, acceptedDomains }: AuthorRules,
): Promise<Authorship | Reply> {
  if (authors === 'not-one-from') return replies.notOneFrom;
  if (authors === 'too-many') return replies.tooManyAuthors;
  const resent = await firstRefusal(authors.resent ?? [], mayUse);
  const response = resent ?? (await firstRefusal(authors.written, mayUse));
  if (response === undefined) return { origin: 'login' };
  if (response === 'undecided') return replies.sendAs.undecided;
  if (resent !== undefined || authors.resent === undefined) return replies.authorNotLogin;
  if (!mayRedirect) return replies.noRedirectYet;
  // External mail stays unchanged, because its DKIM signature may cover the Sender field.
  const isExternal = (author: string): boolean =>
    PLAIN_DOMAIN.test(author) && !isRelatedDomain(acceptedDomains, domainOf(author));
  const local = authors.written.filter((author) => !isExternal(author));
  return { origin: 'redirect', needsSender: (await firstRefusal(local, mayUse)) !== undefined };
}

/** Any other spelling, and a name without a domain, may be shown to the reader as one of our addresses. */
const PLAIN_DOMAIN = /@[\p{L}\p{M}\p{N}-]+(?:\.[\p{L}\p{M}\p{N}-]+)+$/u;

async function firstRefusal(
  authors: readonly string[],
  mayUse: AuthorRules['mayUse'],
): Promise<Exclude<SendAsResponse, 'allowed'> | undefined> {
  for (const author of authors) {
    const response = await mayUse(author);
    if (response !== 'allowed') return response;
  }
  return undefined;
}
