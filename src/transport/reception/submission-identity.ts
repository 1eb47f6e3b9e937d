/**
 * Decides which addresses a logged-in user may put into the envelope sender and into the author fields of a submitted
 * message (mail/transit/authors.ts).
 */

import type { SendAsResponse } from '../../directory/send-as.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { isRelatedDomain } from '../../mail/domains.ts';
import type { Authors } from '../../mail/transit/authors.ts';
import type { Origin } from '../../mail/transit/origin.ts';
import { domainOf } from '../../mail/transit/outgoing.ts';
import { isCatchAll } from '../../mail/transit/recipient-names.ts';
import { type Reply, replies } from '../replies.ts';
import type { Login, LoginOutcome, ReceptionPorts } from './reception-ports.ts';

export interface Authorship {
  readonly origin: Origin;
  /** The Sender field must name the user who logged in: mail clients show that field, and hide Resent-From. */
  readonly needsSender?: boolean;
}

/** Returns a reply if the message is refused. */
export async function originOfSubmitted(
  authors: Authors | 'not-one-from' | 'too-many',
  ports: ReceptionPorts,
  login: Login,
): Promise<Authorship | Reply> {
  const mayUse = (author: string) => mayBeAuthor(ports, login, author);
  const mayRedirect = ports.mayRedirect();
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
    PLAIN_DOMAIN.test(author) && !isRelatedDomain(ports.acceptedDomains, domainOf(author));
  const local = authors.written.filter((author) => !isExternal(author));
  return { origin: 'redirect', needsSender: (await firstRefusal(local, mayUse)) !== undefined };
}

/** Any other spelling, and a name without a domain, may be shown to the reader as one of our addresses. */
const PLAIN_DOMAIN = /@[\p{L}\p{M}\p{N}-]+(?:\.[\p{L}\p{M}\p{N}-]+)+$/u;

async function firstRefusal(
  authors: readonly string[],
  mayUse: (author: string) => Promise<SendAsResponse>,
): Promise<Exclude<SendAsResponse, 'allowed'> | undefined> {
  for (const author of authors) {
    const response = await mayUse(author);
    if (response !== 'allowed') return response;
  }
  return undefined;
}

/** Devices write names without a domain. Such a name is allowed unless it belongs to another recipient. */
async function mayBeAuthor(ports: ReceptionPorts, login: Login, author: string): Promise<SendAsResponse> {
  if (author.includes('@')) return maySendAs(ports, login, author);
  const address = `${author}@${domainOf(login.address)}`;
  const owner = await ports.resolve(address, 0, true);
  const isFree = owner.outcome === 'known' ? isCatchAll(owner.address) : /unknown|not-local/.test(owner.outcome);
  return isFree ? 'allowed' : maySendAs(ports, login, address);
}

async function maySendAs(ports: ReceptionPorts, login: Login, sender: string): Promise<SendAsResponse> {
  const own = [login.address, ...login.others].map(canonicalAddress);
  return own.includes(canonicalAddress(sender)) ? 'allowed' : await ports.maySendAs(sender, login);
}

/** Also updates the addresses in `login`: one of them may belong to another user by now. */
export async function refusalOfSender(
  ports: ReceptionPorts,
  login: Login | undefined,
  outcome: LoginOutcome | undefined,
  sender: string,
): Promise<Reply | undefined> {
  if (login === undefined || outcome === undefined) return undefined;
  const now = (await ports.login.addresses?.(outcome)) ?? login;
  if (typeof now === 'string') return now === 'gone' ? replies.accountChanged : replies.sendAs.undecided;
  Object.assign(login, { address: now.address, others: now.others ?? [] });
  return await refusalOfAddress(ports, login, sender);
}

/** For a `login` whose addresses are current. */
export async function refusalOfAddress(
  ports: ReceptionPorts,
  login: Login,
  sender: string,
): Promise<Reply | undefined> {
  // Read receipts and other reports come from nobody, so that nothing answers them (RFC 8098 3, RFC 5321 4.5.5).
  const response = sender === '' ? 'allowed' : await maySendAs(ports, login, sender);
  return response === 'allowed' ? undefined : replies.sendAs[response];
}
