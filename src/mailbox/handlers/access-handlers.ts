/** What the active copy answers about delegates, app passwords and passkeys (copy-api/access-methods.ts). */
import { accessMethods } from '../../copy-api/access-methods.ts';
import { type CopyResponse, committed, mailboxAt } from '../committed.ts';

export const accessHandlers: readonly CopyResponse[] = [
  committed(accessMethods.setShared, (store, { address, isShared }) =>
    store.people.access.setShared(mailboxAt(store, address).id, isShared),
  ),
  committed(accessMethods.delegates, (store, { address }) =>
    store.people.access.delegates(mailboxAt(store, address).id),
  ),
  committed(accessMethods.setDelegate, (store, { address, userGuid, isGranted }) =>
    store.people.access.setDelegate(mailboxAt(store, address).id, userGuid, isGranted),
  ),
  committed(accessMethods.appPasswords, (store, { address }) =>
    store.people.access.appPasswords(mailboxAt(store, address).id).map(({ name, createdMs }) => ({ name, createdMs })),
  ),
  committed(accessMethods.addAppPassword, async (store, request, { source }) => {
    const { id } = mailboxAt(store, request.address);
    const { name, createdMs, password } = await store.people.access.addAppPassword(id, request.name, source);
    return { name, createdMs, password };
  }),
  committed(accessMethods.removeAppPassword, (store, { address, name }) =>
    store.people.access.removeAppPassword(mailboxAt(store, address).id, name),
  ),
  committed(accessMethods.passkeys, (store, { address }) => store.people.access.passkeys(mailboxAt(store, address).id)),
  committed(accessMethods.passkeyOwner, ({ people }, { guid }) => {
    const mailbox = people.withGuid(guid);
    return mailbox === undefined ? null : { address: mailbox.address, passkeys: people.access.passkeys(mailbox.id) };
  }),
  committed(accessMethods.addPasskey, (store, { address, ...passkey }, { source }) =>
    store.people.access.addPasskey(mailboxAt(store, address).id, passkey, source),
  ),
  committed(accessMethods.removePasskey, (store, { address, name }) =>
    store.people.access.removePasskey(mailboxAt(store, address).id, name),
  ),
];
