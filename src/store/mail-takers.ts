/**
 * Who gets the mail to an address, when that is a group, or a mailbox whose mail goes on to somebody. It is
 * decided when the message is recorded, for all of them in one record: after any failover, and however
 * often a hub tries again, each has it once.
 */
import { deliveryLimits } from '../mail/delivery.ts';
import { MAX_DELIVERY_INBOXES } from './limits.ts';
import type { Mailbox } from './mail-store.ts';
import type { Queries } from './queries.ts';

/** What is set for a mailbox or a group. */
export interface MailTakers {
  /** Of a mailbox: its own inbox gets the mail too. */
  readonly keepsCopy: boolean;
  /** Ids of mailboxes and groups. */
  readonly takerIds: readonly number[];
  /** Addresses that another storage group had when they were named. */
  readonly elsewhere: readonly string[];
}

export const NO_TAKERS: MailTakers = { keepsCopy: true, takerIds: [], elsewhere: [] };

export interface FoundTakers {
  /** Whose inbox gets the mail. */
  readonly mailboxes: readonly Mailbox[];
  /** Whom another storage group has: the mail goes there by way of the outbox. */
  readonly elsewhere: readonly string[];
}

/**
 * The mailboxes whose inbox gets what is sent to these mailboxes and groups, each once, however groups and forwardings
 * are nested. Whoever forwards to nobody who is there gets it himself. Undefined: they are too many for one message.
 */
export function takersOf(queries: Queries, ids: readonly number[]): FoundTakers | undefined {
  const found: Mailbox[] = [];
  const elsewhere = new Set<string>();
  const seen = new Set(ids);
  // Grows while it is walked.
  for (const each of seen) {
    const mailbox = queries.mailboxById(each);
    if (mailbox === undefined) continue;
    const takers = queries.people.takersOf(each) ?? NO_TAKERS;
    const present = idsHere(queries, takers).filter((taker) => queries.mailboxById(taker) !== undefined);
    const away = takers.elsewhere.filter((address) => queries.mailboxByAddress(address) === undefined);
    const isLast = present.length === 0 && away.length === 0;
    if (!queries.people.isGroup(each) && (takers.keepsCopy || isLast)) found.push(mailbox);
    for (const address of away) elsewhere.add(address);
    if (found.length > MAX_DELIVERY_INBOXES || elsewhere.size > deliveryLimits.maxRecipients) return undefined;
    for (const taker of present) seen.add(taker);
  }
  return { mailboxes: found, elsewhere: [...elsewhere] };
}

/** With those who have moved here since they were named. */
function idsHere(queries: Queries, { takerIds, elsewhere }: MailTakers): readonly number[] {
  return [...takerIds, ...elsewhere.flatMap((address) => queries.mailboxByAddress(address)?.id ?? [])];
}

/** Whether mail to `from` may come by `to`, also by way of those who are removed now and may come back. */
export function leadsTo(queries: Queries, from: readonly number[], to: number): boolean {
  const seen = new Set(from);
  for (const each of seen) {
    if (each === to) return true;
    for (const taker of idsHere(queries, queries.people.takersOf(each) ?? NO_TAKERS)) seen.add(taker);
  }
  return false;
}
