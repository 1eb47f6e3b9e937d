/**
 * Which annotations go along with a mailbox: what its owner and everybody can see, and what the server has noted of it
 * by an owner that no mailbox can be. Not what other mailboxes have noted for themselves, and not what is said again
 * where the mailbox arrives: who it is, and up to where its messages were told.
 */
import type { KeepingQueries } from '../keeping/keeping-queries.ts';
import { SHARED } from '../mailbox-keeping.ts';
import { SERVER } from '../messages/told-messages.ts';
import { PEOPLE } from '../people/people-queries.ts';

/** Ids of mailboxes count from 1 and never come here. */
const FIRST_OF_SERVER = 0xff_ff_ff_00;

export function ownersThatGoAlong(keeping: KeepingQueries, mailboxId: number, folderId: number): readonly number[] {
  const owners = keeping.annotationOwners(mailboxId, folderId);
  return owners.filter((owner) => {
    const isOfServer = owner >= FIRST_OF_SERVER && owner !== PEOPLE && owner !== SERVER;
    return owner === SHARED || owner === mailboxId || isOfServer;
  });
}
