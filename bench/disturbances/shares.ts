/** Disturbances by shared folders: the most grantees, and the most folders of another user. */
import { MAX_RIGHTS } from '../../src/store/limits.ts';
import { manyFolders, STAFF, withStaff } from './mailboxes.ts';
import { type Disturbances, imap, type Place, run, times, userWith } from './place.ts';

export const shares: Disturbances = {
  'a folder gets 1,000 grantees, and 20 levels of subfolders inherit them': sharesFolder,
  'LIST of 10,000 folders of another user': async (place, begin) =>
    imap(await withSharedFolders(place), [], begin, ['LIST "" * RETURN (STATUS (MESSAGES))']),
};

/** A user with full access to the mailbox that has the most folders. */
function withSharedFolders(place: Place): Promise<Place> {
  return userWith(place, 'deputy', async ({ user: User }) =>
    run(place, 'Add-MailboxPermission', { Identity: (await manyFolders(place)).user, User }),
  );
}

async function sharesFolder(place: Place, begin: () => void): Promise<void> {
  await withStaff(place);
  await imap(await userWith(place, 'sharer'), ['CREATE Team'], begin, [
    ...STAFF.slice(0, MAX_RIGHTS).map((grantee) => `SETACL Team ${grantee} lr`),
    `CREATE Team/${times(20, String).join('/')}`,
    'GETACL Team',
    'RENAME Team Moved',
    'DELETE Moved',
  ]);
}
