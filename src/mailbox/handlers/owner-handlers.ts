/** Handles the self-service requests of a mailbox's owner (copy-api/accounts/owner-methods.ts). */

import { Problem } from '../../base/problem.ts';
import { encodeBody, handler } from '../../base/wire/method.ts';
import { asOwner, ownerMethods } from '../../copy-api/accounts/owner-methods.ts';
import { type CopyHandler, committed, mailboxAt, type Served } from '../committed.ts';
import { sessionOf } from './sign-in/sign-in-handlers.ts';

const folderNames = committed(ownerMethods.folderNames, (store, { address }) =>
  store.folders(mailboxAt(store, address).id).map(({ name }) => name),
);

/** `responses`: the handlers for commands. An owner may call only those in `ownerMethods`. */
export function ownerHandler(responses: readonly CopyHandler[]): CopyHandler {
  const names = new Set(Object.values(ownerMethods).map(({ name }) => name));
  const allowed = [...responses, folderNames].filter(({ method }) => names.has(method.name));
  return handler(asOwner, async ({ owner, method: name, question }, served: Served) => {
    const response = allowed.find(({ method }) => method.name === name);
    if (response === undefined) throw new Problem('UnknownMethod', `Cannot answer ${name} for the owner of a mailbox.`);
    const { mailbox } = sessionOf(served.store, { guid: owner.guid, hash: owner.session });
    const { method, carryOut } = response;
    const own = method.request.decode(encodeBody({ ...question, address: mailbox.address }));
    return Buffer.from(method.response.encode(await carryOut(own, { ...served, source: 'self-service' })));
  });
}
