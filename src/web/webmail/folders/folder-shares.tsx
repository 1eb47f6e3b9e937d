/** The dialog that shares one of the user's own mail folders. */
import { t } from '../../parts/texts/sharing.ts';
import { callAction } from '../client/actions.ts';
import { type FolderNode, folderName } from '../client/folder-tree.ts';
import { session } from '../client/jmap.ts';
import { ShareList } from '../collections/share-list.tsx';
import { openDialog } from '../ui/dialogs.tsx';

export function openFolderShares({ mailbox, hasChildren }: FolderNode): Promise<unknown> {
  const folderId = mailbox.id;
  return openDialog(t.shareTitle(folderName(mailbox)), () => (
    <>
      <ShareList
        ownerAddress={session().username}
        levels={Object.entries(t.folderLevels)}
        initialLevel="Reviewer"
        load={() => callAction('folder-shares', { folderId })}
        share={(change) => callAction('share-folder', { folderId, ...change })}
        end={(granteeGuid) => callAction('end-folder-share', { folderId, granteeGuid })}
      />
      <p class="quiet">{hasChildren ? `${t.newSubfolders} ${t.existingSubfolders}` : t.newSubfolders}</p>
    </>
  ));
}
