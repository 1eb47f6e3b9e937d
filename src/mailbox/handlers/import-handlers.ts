/** The active copy's side of copy-api/mailboxes/import-methods.ts. */
import { temporaryProblem } from '../../base/problem.ts';
import { importMethods } from '../../copy-api/mailboxes/import-methods.ts';
import { type CopyHandler, type CopyStore, committed, mailboxAt } from '../committed.ts';
import { folderFor } from './merge-handlers.ts';

interface NamedFolder {
  readonly address: string;
  readonly folderName: string;
}

export const importHandlers: readonly CopyHandler[] = [
  committed(importMethods.folderIds, (store, { address }) => {
    return store.folders(mailboxAt(store, address).id).map((folder) => {
      const { id, name, uidValidity, uidNext } = folder;
      const shown = store.imported.rows.shownBy(folder);
      return {
        id,
        name,
        uidValidity,
        uidNext,
        ownValidity: shown?.ownValidity ?? uidValidity,
        importedAs: shown?.name,
      };
    });
  }),
  committed(importMethods.begin, async (store, { address, folderName, ...old }) => {
    const { id } = await folderFor(store, mailboxAt(store, address).id, folderName);
    return { refusal: await store.imported.begin(id, old) };
  }),
  committed(importMethods.amend, (store, request) => {
    const removed = request.removed.map(({ uid, successor: next }) => {
      return { uid, successor: next && { folderId: folderIdOf(store, { ...request, ...next }), uid: next.uid } };
    });
    return store.imported.amend(folderIdOf(store, request), request.messages, removed);
  }),
  committed(importMethods.finish, (store, request) => store.imported.finish(folderIdOf(store, request), request)),
  committed(importMethods.end, (store, request) => store.imported.end(folderIdOf(store, request), request.uidValidity)),
];

/** A missing folder is a temporary Problem, after which the import compares the folders again. */
function folderIdOf(store: CopyStore, { address, folderName }: NamedFolder): number {
  const folder = store.folderByName(mailboxAt(store, address).id, folderName);
  if (folder !== undefined) return folder.id;
  throw temporaryProblem('FolderNotFound', `Cannot continue in ${folderName}: it was renamed or deleted meanwhile`);
}
