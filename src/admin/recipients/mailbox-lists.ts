/** Lists an active copy's mailboxes by page or by name. */
import type { ResponseOf } from '../../base/wire/method.ts';
import { directoryLimits as limits } from '../../copy-api/limits.ts';
import { recipientMethods } from '../../copy-api/recipients/recipient-methods.ts';
import type { AdminContext } from '../context.ts';
import type { StorageGroup } from '../objects.ts';

type Listed = ResponseOf<typeof recipientMethods.namedMailboxes>;

interface Wanted {
  /** If absent, all mailboxes are listed. */
  readonly limit?: number;
  /** Names and addresses are enough. */
  readonly isBrief?: boolean;
}

export interface FirstMailboxes {
  /** In the order of their addresses. */
  readonly mailboxes: Listed;
  /** Counts the whole storage group. */
  readonly total: number;
}

export async function firstMailboxes(
  context: AdminContext,
  group: StorageGroup,
  { limit = Number.POSITIVE_INFINITY, isBrief = false }: Wanted = {},
): Promise<FirstMailboxes> {
  // A mailbox that is renamed between two pages may be listed twice.
  const byGuid = new Map<string, Listed[number]>();
  for (let after = ''; ;) {
    const request = { after, limit: Math.min(limit - byGuid.size, limits.mailboxesAPage), isBrief };
    const { mailboxes, next, total } = await context.askActiveCopy(group.name, recipientMethods.mailboxPage, request);
    for (const mailbox of mailboxes) byGuid.set(mailbox.guid, mailbox);
    if (next === null || byGuid.size >= limit) return first([...byGuid.values()], limit, next === null ? 0 : total);
    after = next;
  }
}

/** The mailboxes that `selectNamed` finds by one of the names, and maybe others. */
export async function mailboxesAmong(
  context: AdminContext,
  group: StorageGroup,
  names: readonly string[],
): Promise<Listed> {
  const byGuid = new Map<string, Listed[number]>();
  for (let from = 0; from < names.length; from += limits.describedATurn) {
    const request = { names: names.slice(from, from + limits.describedATurn) };
    for (const mailbox of await context.askActiveCopy(group.name, recipientMethods.namedMailboxes, request))
      byGuid.set(mailbox.guid, mailbox);
  }
  return [...byGuid.values()].sort((one, other) => (one.address.toLowerCase() < other.address.toLowerCase() ? -1 : 1));
}

function first(known: Listed, limit: number, total: number): FirstMailboxes {
  return { mailboxes: known.slice(0, limit), total: Math.max(total, known.length) };
}
