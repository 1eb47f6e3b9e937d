/** The webmail's actions that list, set and end the shares of folders and collections. All can be repeated. */
import * as v from 'valibot';
import { Problem } from '../../../../base/problem.ts';
import { mailAddress, text } from '../../../../base/wire/schemas.ts';
import { ownerMethods } from '../../../../copy-api/accounts/owner-methods.ts';
import { mailboxGuid } from '../../../../copy-api/copy-protocol.ts';
import { SHARE_LEVELS } from '../../../../dav/protocol.ts';
import { EVERYONE_GUID, FOLDER_ROLES, rightsOfRole, roleOfRights } from '../../../../mail/share-levels.ts';
import { action, collectionRef as collection, davUser, targetOf } from '../calendar/dav-user.ts';

/** Null stands for everyone. */
const grantee = v.nullable(mailAddress);
const level = v.picklist(SHARE_LEVELS);
const folderId = text(64);

function shown<L>({ guid, address }: { readonly guid: string; readonly address: string }, level: L) {
  return { guid, address: guid === EVERYONE_GUID ? null : address, level };
}

/** A `version` is the level that the form has read for the grantee, or null for none. */
export const shareActions = {
  'folder-shares': action({ folderId }, async ({ mailbox, dav }, given) => {
    const [folder] = await mailbox.read(ownerMethods.folderGrants, given);
    if (folder === undefined) throw new Problem('FolderNotFound', 'Cannot share the folder: it does not exist.');
    return (await dav.withCurrentAddresses(folder.grants)).map((each) => shown(each, roleOfRights(each.rights)));
  }),
  'share-folder': action(
    { folderId, grantee, level: v.picklist(Object.keys(FOLDER_ROLES)), version: v.nullable(text(16)) },
    async (visit, given) => {
      const grant = {
        ...(await visit.dav.findGrantee(davUser(visit), given.grantee)),
        rights: rightsOfRole(given.level),
      };
      const version = rightsOfRole(given.version ?? '');
      await visit.mailbox.change(ownerMethods.setFolderGrant, { folderId: given.folderId, grant, version });
      visit.log('a folder was shared', { folder: given.folderId, grantee: given.grantee, access: given.level });
    },
  ),
  'end-folder-share': action({ folderId, granteeGuid: mailboxGuid }, async (visit, given) => {
    const grant = { guid: given.granteeGuid, address: '', rights: '' };
    await visit.mailbox.change(ownerMethods.setFolderGrant, { folderId: given.folderId, grant });
    visit.log('a share was ended', { folder: given.folderId, grantee: given.granteeGuid });
  }),
  shares: action({ collection }, async (visit, given) =>
    (await visit.dav.shares(targetOf(visit, given.collection))).map((each) => shown(each, each.level)),
  ),
  share: action({ collection, grantee, level, version: v.nullish(level) }, async (visit, given) => {
    await visit.dav.share(targetOf(visit, given.collection), given.grantee, given.level, given.version);
    visit.log('a collection was shared', { ...given.collection, grantee: given.grantee, access: given.level });
  }),
  /** By GUID, so that it also works while the grantee's storage group is offline. */
  'end-share': action({ collection, granteeGuid: mailboxGuid }, async (visit, given) => {
    const ended = { guid: given.granteeGuid, address: '', level: null };
    await visit.dav.call('share', { ...targetOf(visit, given.collection), grantee: ended });
    visit.log('a share was ended', { ...given.collection, grantee: given.granteeGuid });
  }),
};
