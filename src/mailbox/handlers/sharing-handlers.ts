/** Handles the requests about folder rights and read-only access (copy-api/accounts/sharing-methods.ts). */
import { Problem } from '../../base/problem.ts';
import { sharingMethods } from '../../copy-api/accounts/sharing-methods.ts';
import { foldedPath } from '../../mail/collection-names.ts';
import { areSeparated } from '../../mail/customers.ts';
import { EVERYONE_GUID } from '../../mail/share-levels.ts';
import { folderObjectIds } from '../account/object-ids.ts';
import { type CopyHandler, type CopyStore, committed, mailboxAt } from '../committed.ts';

export const sharingHandlers: readonly CopyHandler[] = [
  committed(sharingMethods.holders, (store, { address, user }, { site }) => {
    const owner = mailboxAt(store, address);
    const isStranger = user !== undefined && areSeparated(site?.customers?.() ?? {}, owner.address, user);
    const applies = (guid: string): boolean => guid !== EVERYONE_GUID || !isStranger;
    const { access } = store.recipients;
    return { full: access.delegates(owner.id).filter(applies), read: access.readers(owner.id).filter(applies) };
  }),
  committed(sharingMethods.addReader, (store, { address, userGuid }) =>
    store.recipients.access.setAccess(mailboxAt(store, address).id, userGuid, 'read'),
  ),
  committed(sharingMethods.folderGrants, (store, { address, folderId, path }) => {
    const isWanted = ({ id, name }: { id: string; name: string }): boolean =>
      path === undefined ? id === (folderId ?? id) : foldedPath(name) === foldedPath(path);
    return foldersOf(store, address)
      .filter(isWanted)
      .map(({ id, name, localId }) => ({ id, name, grants: store.settings.grants(localId) }))
      .filter(({ grants }) => (folderId ?? path) !== undefined || grants.length > 0);
  }),
  committed(sharingMethods.setFolderGrant, async (store, { address, folderId, grant, version }, { site }) => {
    const owner = mailboxAt(store, address);
    const refusal = (code: string, state: string) => new Problem(code, `Cannot share the folder: ${state}.`);
    const folder = foldersOf(store, address).find(({ id }) => id === folderId);
    if (folder === undefined) throw refusal('FolderNotFound', 'it does not exist');
    const before = store.settings.grants(folder.localId).find(({ guid }) => guid === grant.guid)?.rights ?? '';
    if (version !== undefined && before !== version && before !== grant.rights)
      throw refusal('PreconditionFailed', 'that access was changed elsewhere. Check it again');
    if (grant.guid === owner.guid) throw refusal('ShareInvalid', `${grant.address} is its owner. Name another user`);
    const isNew = before === '' && grant.rights !== '' && grant.guid !== EVERYONE_GUID;
    if (isNew && areSeparated(site?.customers?.() ?? {}, owner.address, grant.address))
      throw refusal('ShareInvalid', `${grant.address} belongs to another customer. Name a colleague`);
    await store.settings.setRights(folder.localId, grant);
  }),
];

function foldersOf(store: CopyStore, address: string) {
  const mailbox = mailboxAt(store, address);
  const folders = store.folders(mailbox.id);
  const ids = folderObjectIds(store, mailbox, folders);
  return folders.map(({ id, name }) => ({ id: ids.get(id) ?? '', name, localId: id }));
}
