/**
 * While the operator has locked an account, its domain administrator may clean it up, but may not put it back to use by
 * another route: through a delegate, a share, a forwarding or a script, or by freeing its address for a new mailbox.
 */

import { Problem } from '../../base/problem.ts';
import type { Method } from '../../base/wire/method.ts';
import { accessMethods } from '../../copy-api/accounts/access-methods.ts';
import { sharingMethods } from '../../copy-api/accounts/sharing-methods.ts';
import { ruleMethods } from '../../copy-api/mailboxes/rule-methods.ts';
import { recipientMethods } from '../../copy-api/recipients/recipient-methods.ts';
import { davMethods } from '../../dav/protocol.ts';

/** Sends a request to the copy or host that the command addressed, without confinement. */
export type Ask = <Q, A>(method: Method<Q, A>, request: NoInfer<Q>) => Promise<A>;
/** Returns the address of the mailbox if the request would bypass a lock on it. */
type Bypass<Q> = (request: Q, ask: Ask) => string | null | false | Promise<string | false>;

function bypass<Q, A>(method: Method<Q, A>, addressOf: Bypass<Q>): readonly [Method, Bypass<unknown>] {
  return [method, addressOf as Bypass<unknown>];
}

/** The copy itself refuses an unlock, in the same step as it reads the lock. */
const bypasses = new Map([
  bypass(recipientMethods.removeMailbox, ({ address }) => address),
  bypass(
    recipientMethods.renameMailbox,
    ({ address, change: { address: next = address, others, removed = [] } }) =>
      (next !== address || others !== undefined || removed.length > 0) && address,
  ),
  bypass(recipientMethods.forwardMailbox, ({ address, to }) => to !== null && address),
  bypass(accessMethods.setDelegate, ({ address, isGranted }) => isGranted && address),
  bypass(sharingMethods.addReader, ({ address }) => address),
  bypass(sharingMethods.setFolderGrant, ({ address, grant }) => grant.rights !== '' && address),
  bypass(davMethods.share, ({ user, grantee }) => grantee.level !== null && user.address),
  bypass(davMethods.cancelMeetings, ({ user }) => user.address),
  bypass(recipientMethods.setSenders, async ({ address, senders }, ask) => {
    const before = (await ask(recipientMethods.senders, { address })).found?.senders ?? [];
    return senders.some((guid) => !before.includes(guid)) && address;
  }),
  bypass(recipientMethods.changeSendOnBehalf, ({ address, added }) => added.length > 0 && address),
  bypass(ruleMethods.setScript, ({ owner, text, isActive }) => (text !== undefined || isActive === true) && owner),
]);

/** `ask` reaches the copy that would get the request. Problem('PermissionDenied') */
export async function mustRespectLock(method: Method, request: unknown, ask: Ask): Promise<void> {
  const address = await bypasses.get(method)?.(request, ask);
  if (!address) return;
  const mailboxes = await ask(recipientMethods.namedMailboxes, { names: [address] });
  if (!mailboxes.some((each) => each.address === address && each.isLockedByOperator)) return;
  throw new Problem(
    'PermissionDenied',
    `Cannot make that change to ${address}: the cluster's administrator has locked the account. Ask that administrator to unlock it.`,
  );
}
