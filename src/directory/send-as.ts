/** Checks the rights Send As and Send on Behalf, which an administrator grants on a mailbox or group. */
import type { CopyFinder } from '../copy-api/client/copy-finder.ts';
import { tryActive } from '../copy-api/client/try-active.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { recipientMethods } from '../copy-api/recipients/recipient-methods.ts';
import type { Identified } from '../mail/transit/recipient-reference.ts';
import { findMembership } from './group-membership.ts';
import { queryCandidates } from './locator.ts';

/** `allowed`: the message needs neither a Sender field nor a copy. */
export type SendAsResponse = 'allowed' | 'denied' | 'undecided' | Delegation;

export interface Delegation {
  /** The message must name the user in its Sender field. */
  readonly isOnBehalf: boolean;
  /** The owner of the address, if its Sent folder gets a copy. */
  readonly copyTo?: Identified & { readonly storageGroup: string };
}

type Owner = NonNullable<Awaited<ReturnType<typeof askOne>>>;

/**
 * Whether the user may send from another address. `names`: the mailboxes that could take mail for it
 * (recipient-names.ts). The recipient of a mail may reply to it, so tags and a catch-all are valid senders too. Few
 * users need this, so nothing is cached.
 */
export async function askForSendAs(
  finders: readonly CopyFinder[],
  userGuid: string,
  names: readonly string[],
): Promise<SendAsResponse> {
  for (const name of names) {
    const owners = await queryCandidates(finders, [name], (finder) => askOne(finder, name), Boolean);
    const owner = owners.find((each) => each);
    if (owner) return await rightOf(finders, userGuid, owner);
    if (owners.includes(undefined)) return 'undecided';
  }
  return 'denied';
}

/** Send As outranks Send on Behalf, as in Exchange. */
async function rightOf(finders: readonly CopyFinder[], userGuid: string, owner: Owner): Promise<SendAsResponse> {
  const { guid, address, storageGroup, senders, sendOnBehalf = [] } = owner;
  if (userGuid === guid) return 'allowed';
  const holds = async (grantees: readonly string[]) => {
    if (grantees.includes(userGuid)) return 'allowed';
    const path = grantees.length === 0 ? 'denied' : await findMembership(finders, userGuid, grantees);
    return typeof path === 'string' ? path : 'allowed';
  };
  const copyTo = { guid, address, storageGroup };
  const sendAs = await holds(senders);
  if (sendAs !== 'denied') return sendAs === 'allowed' && owner.copiesSentAs ? { isOnBehalf: false, copyTo } : sendAs;
  const onBehalf = await holds(sendOnBehalf);
  return onBehalf === 'allowed' ? { isOnBehalf: true, ...(owner.copiesSentOnBehalf && { copyTo }) } : onBehalf;
}

export function isOnBehalf(response: SendAsResponse): boolean {
  return typeof response === 'object' && response.isOnBehalf;
}

export function isRefused(response: SendAsResponse): response is 'denied' | 'undecided' {
  return response === 'denied' || response === 'undecided';
}

/** Null if the storage group has no such mailbox, and undefined if it does not respond. */
async function askOne(finder: CopyFinder, address: string) {
  const tryOptions = { waitMs: directoryLimits.outboundRouteWaitMs };
  const found = (await tryActive(finder, recipientMethods.senders, { address }, tryOptions))?.found;
  return found && { ...found, address, storageGroup: finder.storageGroup };
}
