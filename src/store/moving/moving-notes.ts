/**
 * Which annotations go along with a mailbox: what its owner and everybody can see. Not what other mailboxes have noted
 * for themselves, and not up to where its messages were told, which is said again where the mailbox arrives.
 */
import type { KeepingQueries } from '../keeping/keeping-queries.ts';
import { SHARED } from '../mailbox-keeping.ts';

export function ownersThatGoAlong(keeping: KeepingQueries, mailboxId: number, folderId: number): readonly number[] {
  return keeping.annotationOwners(mailboxId, folderId).filter((owner) => owner === SHARED || owner === mailboxId);
}
