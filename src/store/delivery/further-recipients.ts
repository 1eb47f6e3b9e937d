/**
 * Who gets the mail to an address, when that is a group, or a mailbox whose mail goes on to somebody. It is
 * decided when the message is recorded, for all of them in one record: after any failover, and however
 * often a hub tries again, each has it once.
 */
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { MAX_DELIVERY_INBOXES } from '../limits.ts';
import type { Mailbox } from '../mail-store.ts';
import type { Queries } from '../queries.ts';

/** What is set for a mailbox or a group. */
export interface FurtherRecipients {
  /** Of a mailbox: its own inbox gets the mail too. */
  readonly keepsCopy: boolean;
  /** Ids of mailboxes and groups. */
  readonly recipientIds: readonly number[];
  /** Addresses that another storage group had when they were named. */
  readonly elsewhere: readonly string[];
}

export const NO_RECIPIENTS: FurtherRecipients = { keepsCopy: true, recipientIds: [], elsewhere: [] };

export interface FoundRecipients {
  /** Whose inbox gets the mail. */
  readonly mailboxes: readonly Mailbox[];
  /** Whom another storage group has: the mail goes there by way of the outbox. */
  readonly elsewhere: readonly string[];
}

/**
 * The mailboxes whose inbox gets what is sent to these mailboxes and groups, each once, however groups and forwardings
 * are nested. Whoever forwards to nobody who is there gets it himself. Undefined: they are too many for one message.
 * `isSpam`: no mailbox forwards it.
 */
export function recipientsOf(queries: Queries, ids: readonly number[], isSpam = false): FoundRecipients | undefined {
  const found: Mailbox[] = [];
  const elsewhere = new Set<string>();
  const seen = new Set(ids);
  // Grows while it is walked.
  for (const each of seen) {
    const mailbox = queries.mailboxById(each);
    if (mailbox === undefined) continue;
    const recipients =
      isSpam && !queries.people.isGroup(each) ? NO_RECIPIENTS : (queries.people.recipientsOf(each) ?? NO_RECIPIENTS);
    const present = idsHere(queries, recipients).filter((recipient) => queries.mailboxById(recipient) !== undefined);
    const away = recipients.elsewhere.filter((address) => queries.mailboxByAddress(address) === undefined);
    const isLast = present.length === 0 && away.length === 0;
    if (!queries.people.isGroup(each) && (recipients.keepsCopy || isLast)) found.push(mailbox);
    for (const address of away) elsewhere.add(address);
    if (found.length > MAX_DELIVERY_INBOXES || elsewhere.size > deliveryLimits.maxRecipients) return undefined;
    for (const recipient of present) seen.add(recipient);
  }
  return { mailboxes: found, elsewhere: [...elsewhere] };
}

/** With those who have moved here since they were named. */
function idsHere(queries: Queries, { recipientIds, elsewhere }: FurtherRecipients): readonly number[] {
  return [...recipientIds, ...elsewhere.flatMap((address) => queries.mailboxByAddress(address)?.id ?? [])];
}

/** Whether mail to `from` may come by `to`, also by way of those who are removed now and may come back. */
export function leadsTo(queries: Queries, from: readonly number[], to: number): boolean {
  const seen = new Set(from);
  for (const each of seen) {
    if (each === to) return true;
    for (const recipient of idsHere(queries, queries.people.recipientsOf(each) ?? NO_RECIPIENTS)) seen.add(recipient);
  }
  return false;
}
