/**
 * The tracking log for an administrator who is bound to domains. A message may concern several customers, and any of
 * them may forward it, so no message is shown whole. Shown are the replies to a sender who is the caller's user, and
 * the events of the caller's recipients. Users are identified by login, because a sender address can be forged.
 */
import { canonicalAddress } from '../../mail/address.ts';
import { type AddedTimes, domainsAt, isInDomains } from '../../mail/domains.ts';
import { HIERARCHY_SEPARATOR, isOthers, OTHER_USERS } from '../../mail/mailbox-name.ts';
import { acceptedMsOf, addressedTo, QUEUED_OUT, type TrackingEvent } from '../../mail/transit/tracking.ts';
import { ruleDomainIn } from '../../mail/transport-rules/rule.ts';
import { withoutOthers } from './domain-view.ts';

const LEAVING: readonly TrackingEvent['kind'][] = ['SEND', 'DEFER', 'FAIL', 'DSN'];

/** The visible part of one event, judged in isolation, which is what hosts search. Undefined if none is visible. */
export function eventWithin<E extends TrackingEvent>(domains: readonly string[], event: E): E | undefined {
  const isOwn = (address = ''): boolean => isInDomains(domains, address);
  if (isOwn(event.login)) return event;
  const ruleDomain = event.kind === 'RULE' ? ruleDomainIn(event.detail) : undefined;
  if (ruleDomain !== undefined) return domains.includes(ruleDomain) ? event : undefined;
  const recipients = event.recipients.filter((recipient) => isOwn(recipient));
  if (recipients.length === 0) {
    const via = addressedTo(event) ?? '';
    // The target is hidden: a member of the caller's group may be another customer, who forwards the mail.
    return event.kind === 'REDIRECT' && isOwn(via) ? { ...event, recipients: [via], detail: 'sent on' } : undefined;
  }
  const detail = event.detail && withoutOthers(domains, event.detail, event.sender);
  return {
    ...event,
    recipients,
    detail,
    ...(event.folder !== undefined && { folder: folderWithin(domains, event.folder) }),
    ...(event.login !== undefined && { login: undefined, client: '' }),
  };
}

/** A rule can file into another customer's mailbox, by full access or by a right from before they were separated. */
function folderWithin(domains: readonly string[], folder: string): string {
  const owner = isOthers(folder) ? (folder.split(HIERARCHY_SEPARATOR)[1] ?? '') : '';
  return owner.includes('@') && !isInDomains(domains, owner) ? `${OTHER_USERS}/(outside your domains)` : folder;
}

/** The visible parts of all events of some messages, from all hosts. */
export function eventsWithin<E extends TrackingEvent>(
  own: readonly string[],
  events: readonly E[],
  addedMs?: AddedTimes,
): readonly E[] {
  const domainsOf = (id: string) => domainsAt(own, addedMs, acceptedMsOf(id));
  const byMessage = Map.groupBy(events, ({ id }) => id);
  const leaving = new Map([...byMessage].map(([id, all]) => [id, leavingRecipients(domainsOf(id), all)]));
  return events.flatMap((event) => {
    const domains = domainsOf(event.id);
    const named = leaving.get(event.id) ?? new Set();
    const sent = event.recipients.filter((recipient) => named.has(canonicalAddress(recipient)));
    const isLeaving = LEAVING.includes(event.kind) || isQueuedOut(event);
    if (!isLeaving || sent.length === 0 || event.client !== undefined) return eventWithin(domains, event) ?? [];
    return { ...event, recipients: [...sent, ...event.recipients.filter((each) => isInDomains(domains, each))] };
  });
}

/** Recipients on other servers that one of the caller's users has addressed. */
function leavingRecipients(domains: readonly string[], events: readonly TrackingEvent[]): ReadonlySet<string> {
  const of = (some: readonly TrackingEvent[]) =>
    new Set(some.flatMap(({ recipients }) => recipients.map(canonicalAddress)));
  const named = of(events.filter(({ login = '' }) => isInDomains(domains, login)));
  const queued = of(events.filter(isQueuedOut));
  return new Set([...named.intersection(queued)].filter((address) => !isInDomains(domains, address)));
}

function isQueuedOut({ kind, detail }: TrackingEvent): boolean {
  return kind === 'QUEUE' && detail === QUEUED_OUT;
}
