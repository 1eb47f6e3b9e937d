/** Checks the Send As right, which an administrator grants on a mailbox or group. */
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { recipientMethods } from '../copy-api/recipient-methods.ts';
import { tryActive } from '../copy-api/try-active.ts';
import { findMembership } from './group-membership.ts';
import { queryCandidates } from './locator.ts';

export type SendAsResponse = 'allowed' | 'denied' | 'undecided';

/**
 * Whether the user `login` may send from another address. `names`: the mailboxes that could take mail for it
 * (recipient-names.ts). The recipient of a mail may reply to it, so tags and a catch-all are valid senders too. Few
 * users need this, so nothing is cached.
 */
export async function askForSendAs(
  finders: readonly CopyFinder[],
  login: { readonly address: string; readonly storageGroup: string; readonly guid?: string | undefined },
  names: readonly string[],
): Promise<SendAsResponse> {
  const own = finders.find(({ storageGroup }) => storageGroup === login.storageGroup);
  // Below format level 7 a login has no GUID.
  const user = login.guid === undefined ? own && (await askOne(own, login.address)) : { guid: login.guid };
  if (user === undefined) return 'undecided';
  for (const name of names) {
    const owners = await queryCandidates(finders, [name], (finder) => askOne(finder, name), Boolean);
    const owner = owners.find((each) => each);
    if (owner) return user === null ? 'denied' : await rightOf(finders, user.guid, owner);
    if (owners.includes(undefined)) return 'undecided';
  }
  return 'denied';
}

async function rightOf(
  finders: readonly CopyFinder[],
  userGuid: string,
  { guid, senders }: { readonly guid: string; readonly senders: readonly string[] },
): Promise<SendAsResponse> {
  if (userGuid === guid || senders.includes(userGuid)) return 'allowed';
  const path = await findMembership(finders, userGuid, senders);
  return typeof path === 'string' ? path : 'allowed';
}

/** Null: it has no such mailbox. Undefined: nobody can say now. */
async function askOne(finder: CopyFinder, address: string) {
  // An earlier version has no Send As.
  const patience = { waitMs: directoryLimits.outboundRouteWaitMs, ofEarlier: { found: null } };
  return (await tryActive(finder, recipientMethods.senders, { address }, patience))?.found;
}
