/**
 * Decides which addresses a logged-in user may put into the envelope sender and into the author fields of a submitted
 * message (mail/transit/authors.ts).
 */

import { type Delegation, isOnBehalf, isRefused, type SendAsResponse } from '../../directory/send-as.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { isRelatedDomain } from '../../mail/domains.ts';
import type { Authors } from '../../mail/transit/authors.ts';
import type { Origin } from '../../mail/transit/origin.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { isCatchAll } from '../../mail/transit/recipient-names.ts';
import { type Reply, replies } from '../replies.ts';
import type { Login, LoginOutcome, ReceptionPorts } from './reception-ports.ts';

export interface Authorship {
  readonly origin: Origin;
  /** The Sender field must name the user who logged in: mail clients show that field, and hide Resent-From. */
  readonly needsSender?: boolean;
  /** The user may use the envelope sender only on its owner's behalf. */
  readonly isActing?: boolean;
  /** The authors whose Sent folders get a copy. */
  readonly sentCopies?: readonly NonNullable<Delegation['copyTo']>[];
}

/** `sender` is the envelope sender. Returns a reply if the message is refused. */
export async function originOfSubmitted(
  authors: Authors | 'not-one-from' | 'too-many',
  ports: ReceptionPorts,
  login: Login,
  sender: string,
): Promise<Authorship | Reply> {
  if (authors === 'not-one-from') return replies.notOneFrom;
  if (authors === 'too-many') return replies.tooManyAuthors;
  const rights = new Map<string, SendAsResponse>();
  const mayUse = async (author: string): Promise<SendAsResponse> => {
    const right = rights.get(author) ?? (await mayBeAuthor(ports, login, author));
    rights.set(author, right);
    return right;
  };
  const resent = await firstRefusal(authors.resent ?? [], mayUse);
  const shown = authors.written.filter((author) => !authors.onlyInSender.includes(author));
  const usesOnBehalf = (): boolean => rights.values().some(isOnBehalf);
  const response =
    resent ??
    (await firstRefusal(shown, mayUse)) ??
    // On another's behalf, the Sender field is replaced, whatever it says.
    (usesOnBehalf() ? undefined : await firstRefusal(authors.onlyInSender, mayUse));
  const needsSender = usesOnBehalf();
  const envelope = sender === '' ? 'allowed' : await mayUse(sender);
  if (response === 'undecided') return replies.sendAs.undecided;
  if (isRefused(envelope)) return replies.sendAs[envelope];
  const isActing = isOnBehalf(envelope);
  if (response === undefined) {
    const used = authors.from.map((author) => rights.get(author));
    const sentCopies = used.flatMap((right) => (typeof right === 'object' && right.copyTo) || []);
    return { origin: 'login', needsSender, isActing, sentCopies };
  }
  if (resent !== undefined || authors.resent === undefined) return replies.authorNotLogin;
  // External mail stays unchanged, because its DKIM signature may cover the Sender field.
  const isExternal = (author: string): boolean =>
    PLAIN_DOMAIN.test(author) && !isRelatedDomain(ports.acceptedDomains, domainOf(author));
  const local = authors.written.filter((author) => !isExternal(author));
  const hasOtherAuthor = (await firstRefusal(local, mayUse)) !== undefined;
  const isShownOnBehalf = local.some((author) => isOnBehalf(rights.get(author) ?? 'denied'));
  return { origin: 'redirect', needsSender: needsSender || hasOtherAuthor || isShownOnBehalf, isActing };
}

/** Any other spelling, and a name without a domain, may be shown to the reader as one of our addresses. */
const PLAIN_DOMAIN = /@[\p{L}\p{M}\p{N}-]+(?:\.[\p{L}\p{M}\p{N}-]+)+$/u;

async function firstRefusal(
  authors: readonly string[],
  mayUse: (author: string) => Promise<SendAsResponse>,
): Promise<'denied' | 'undecided' | undefined> {
  for (const author of authors) {
    const response = await mayUse(author);
    if (isRefused(response)) return response;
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
  // Read receipts and other reports have the null sender, so that nothing answers them (RFC 8098 3, RFC 5321 4.5.5).
  const response = sender === '' ? 'allowed' : await maySendAs(ports, login, sender);
  return isRefused(response) ? replies.sendAs[response] : undefined;
}
