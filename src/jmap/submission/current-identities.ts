/**
 * Brings a user's stored identities in line with the addresses and sending rights, which can change in any storage
 * group. An identity grants nothing: the hub checks the sender of every message.
 */
import { sha256 } from '../../base/checksum.ts';
import { call, type ResponseOf } from '../../base/wire/method.ts';
import type { Sender } from '../../copy-api/mailflow/submission-methods.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { isCatchAll, isTaggedForm } from '../../mail/transit/recipient-names.ts';
import { MAX_IDENTITIES } from '../../store/limits.ts';
import type { ObjectChange, ObjectList } from '../../store/submissions/object-list.ts';
import type { Identity } from '../../store/submissions/submissions.ts';
import type { AccountContext, MethodContext } from '../core/method.ts';
import { sendersMethod } from './senders.ts';

export function storedIdentities({ store, mailbox, user }: AccountContext): ObjectList<Identity> {
  return store.submissions.identities(mailbox.id, user.guid);
}

export async function currentIdentities(context: MethodContext): Promise<ObjectList<Identity>> {
  const found = await call(context.frontEnd, sendersMethod, context.user.guid);
  const list = storedIdentities(context);
  await list.change(() => reconcile(list.all(), found, context.user.guid));
  return list;
}

/** Whether the owner of `address` may also send from `email`. */
export function covers(address: string, email: string): boolean {
  return isCatchAll(address)
    ? canonicalAddress(email).endsWith(canonicalAddress(address).slice(1))
    : isTaggedForm(email, address);
}

function reconcile(
  stored: readonly Identity[],
  { senders, isComplete }: ResponseOf<typeof sendersMethod>,
  userGuid: string,
): ObjectChange<Identity>[] {
  const owners = new Map(senders.map((sender) => [sender.guid, sender]));
  const rank = ({ guid }: Sender): string => (guid === userGuid ? '' : guid);
  const current = [...owners.values()]
    .sort((one, other) => (rank(one) < rank(other) ? -1 : 1))
    .values()
    .flatMap((owner) => [owner.address, ...owner.others].values().map((email) => identityOf(stored, owner, email)))
    .take(MAX_IDENTITIES)
    .toArray();
  const currentIds = new Set(current.map(({ id }) => id));
  const others = stored.flatMap((identity): ObjectChange<Identity>[] => {
    const owner = owners.get(identity.ownerGuid);
    const isUnknown = !isComplete && owner === undefined;
    if (currentIds.has(identity.id) || isUnknown) return [];
    if (identity.origin === 'custom') {
      const isAllowed = owner && [owner.address, ...owner.others].some((address) => covers(address, identity.email));
      return [{ ...identity, ownerName: owner?.name ?? identity.ownerName, isHidden: !isAllowed }];
    }
    // A moving mailbox is briefly in no storage group. Its identity is then only hidden, so its settings survive.
    return [
      owner === undefined && Object.keys(identity.settings).length > 0 ? { ...identity, isHidden: true } : identity.id,
    ];
  });
  return [...current, ...others];
}

/** An identity's address is immutable, so a rename makes a new one, which takes over the settings. */
function identityOf(stored: readonly Identity[], owner: Sender, email: string): Identity {
  const id = `I${sha256(Buffer.from(`${owner.guid} ${email}`)).toString('hex', 0, 12)}`;
  const origin = email === owner.address ? 'primary' : 'alias';
  const primary = stored.find((each) => each.ownerGuid === owner.guid && each.origin === 'primary');
  const settings = {
    ...(origin === 'primary' && primary?.settings),
    ...stored.find((each) => each.id === id)?.settings,
  };
  const { guid: ownerGuid, name: ownerName, isOnBehalf } = owner;
  return { id, email, ownerGuid, ownerName, origin, settings, ...(isOnBehalf && { isOnBehalf }) };
}
