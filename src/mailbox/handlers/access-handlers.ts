/** Handles the requests about delegates, app passwords and passkeys (copy-api/accounts/access-methods.ts). */
import { accessMethods } from '../../copy-api/accounts/access-methods.ts';
import { type CopyHandler, committed, mailboxAt } from '../committed.ts';

export const accessHandlers: readonly CopyHandler[] = [
  committed(accessMethods.setShared, (store, { address, isShared }) =>
    store.recipients.access.setShared(mailboxAt(store, address).id, isShared),
  ),
  committed(accessMethods.delegates, (store, { address }) =>
    store.recipients.access.delegates(mailboxAt(store, address).id),
  ),
  committed(accessMethods.setDelegate, (store, { address, userGuid, isGranted }) =>
    store.recipients.access.setAccess(mailboxAt(store, address).id, userGuid, isGranted ? 'full' : null),
  ),
  committed(accessMethods.appPasswords, (store, { address }) =>
    store.recipients.access
      .appPasswords(mailboxAt(store, address).id)
      .map(({ name, createdMs }) => ({ name, createdMs })),
  ),
  committed(accessMethods.addAppPassword, async (store, request, { source }) => {
    const { id } = mailboxAt(store, request.address);
    const { name, createdMs, password } = await store.recipients.access.addAppPassword(id, request.name, source);
    return { name, createdMs, password };
  }),
  committed(accessMethods.removeAppPassword, (store, { address, name }) =>
    store.recipients.access.removeAppPassword(mailboxAt(store, address).id, name),
  ),
  committed(accessMethods.suspended, (store, { address }) =>
    store.recipients.suspensions
      .of(mailboxAt(store, address).id)
      .map(({ kind, name, sinceMs }) => ({ kind, name, sinceMs })),
  ),
  committed(accessMethods.confirm, async (store, { address, ...wanted }, { source }) => {
    await store.recipients.suspensions.confirm(mailboxAt(store, address).id, source, wanted);
  }),
  committed(accessMethods.passkeys, (store, { address }) =>
    store.recipients.access.passkeys(mailboxAt(store, address).id),
  ),
  committed(accessMethods.passkeyOwner, ({ recipients }, { guid }) => {
    const mailbox = recipients.withGuid(guid);
    return mailbox === undefined
      ? null
      : { address: mailbox.address, passkeys: recipients.access.validPasskeys(mailbox.id) };
  }),
  committed(accessMethods.addPasskey, (store, { address, ...passkey }, { source }) =>
    store.recipients.access.addPasskey(mailboxAt(store, address).id, passkey, source),
  ),
  committed(accessMethods.removePasskey, (store, { address, name }) =>
    store.recipients.access.removePasskey(mailboxAt(store, address).id, name),
  ),
];
