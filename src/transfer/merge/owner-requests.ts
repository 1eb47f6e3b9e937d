/** Sends a job's requests for calendars and address books to the active copy, as the mailbox's owner. */
import { present } from '../../base/assert.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import { call, type Method } from '../../base/wire/method.ts';
import type { Access } from '../../dav/protocol.ts';
import { type MergePort, type MergeTarget, withRetries } from './merge-mailbox.ts';

export type AskAsOwner = <Q extends Access, A>(method: Method<Q, A>, request: Omit<Q, keyof Access>) => Promise<A>;

export function ownerRequests(port: MergePort, user: { readonly guid: string; readonly address: string }): AskAsOwner {
  return <Q, A>(method: Method<Q, A>, request: object) =>
    withRetries(port.rest, () =>
      call(port, method, { ...request, user, owner: user.guid } as Q).catch((error: unknown) => {
        if (!isProblem(error, 'MailboxMoved')) throw error;
        // A job stays with one storage group, so a retry would not help.
        const state = 'it was removed or moved. If it was moved, run the command again';
        throw new Problem('MailboxNotFound', `Cannot continue with mailbox ${user.address}: ${state}.`);
      }),
    );
}

export function ownerOf({ guid, address }: Pick<MergeTarget, 'guid' | 'address'>) {
  return { guid: present(guid, 'A job names its mailbox by GUID'), address };
}
