/** Finds the right by which a user may open another mailbox with the combined login name. */
import { sharingMethods } from '../../copy-api/accounts/sharing-methods.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { type Membership, referenceMethods } from '../../copy-api/recipients/reference-methods.ts';
import { EVERYONE_GUID } from '../../mail/share-levels.ts';
import { findMembership } from '../group-membership.ts';
import type { LoginMailbox } from './login-mailbox.ts';

interface Delegation {
  /** The user, her group or everyone: who holds the right. */
  readonly userGuid: string;
  /** The memberships that lead from the user to that group. */
  readonly path: readonly Membership[];
  readonly isReadOnly?: true;
}

export async function findDelegation(
  finders: readonly CopyFinder[],
  user: LoginMailbox,
  { storageGroup, access }: LoginMailbox,
): Promise<Delegation | 'denied' | 'undecided'> {
  const ownGuid = user.access.guid;
  if (access.isOpen) return { userGuid: ownGuid, path: [] };
  const finder = finders.find((each) => each.storageGroup === storageGroup);
  const { full, read = [] } = access.hasHolders
    ? ((await tryActive(finder, sharingMethods.holders, { address: access.guid, user: user.address })) ?? {})
    : { full: await tryActive(finder, referenceMethods.grantees, access.guid) };
  if (full === undefined) return 'undecided';
  for (const holders of [full, read]) {
    const direct = holders.find((guid) => guid === ownGuid || guid === EVERYONE_GUID);
    const path = direct === undefined ? await findMembership(finders, ownGuid, holders) : [];
    if (path === 'undecided') return path;
    if (path !== 'denied')
      return { userGuid: direct ?? path.at(-1)?.guid ?? '', path, ...(holders === read && { isReadOnly: true }) };
  }
  return 'denied';
}
