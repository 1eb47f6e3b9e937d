/**
 * Where a deleted item belongs. Clients delete by moving a message or a folder into Trash and emptying that later, so
 * the last folder of most items is Trash, where a restored one would be deleted again. Each way into Trash therefore
 * records the origin (origin-rows.ts).
 *
 * Some mail has no origin, for example if a client has uploaded it into Trash. Such a message belongs in the inbox, and
 * such a folder at the top level.
 */
import { isMailFolder } from '../../mail/collection-names.ts';
import { INBOX, parentNames } from '../../mail/mailbox-name.ts';
import type { Fact, FactOf } from '../facts.ts';
import type { Folder } from '../mail-types.ts';
import type { DeletedItem } from '../mailbox-state.ts';
import type { Queries } from '../queries.ts';
import type { Origin } from './message-facts.ts';
import { WHOLE_FOLDER } from './origin-rows.ts';
import { isTrash } from './trash.ts';

/** A folder, which may have been deleted or renamed since it had this name. */
type Place = Pick<Origin, 'folderId' | 'name'>;

/** The name of the folder to which a message returns. That folder may be missing, and is never in Trash. */
export function homeOfItem(queries: Queries, mailboxId: number, item: DeletedItem): string {
  const { folderId, uid, folderName: name } = item;
  // A folder that was taken out of Trash again is the home of all that it has.
  const origin = trashAround(queries, mailboxId, name) === undefined ? undefined : queries.origins.at(folderId, uid);
  return homeOf(queries, mailboxId, origin ?? { folderId, name });
}

export function homeOf(queries: Queries, mailboxId: number, { folderId, name }: Place): string {
  const folder = queries.folderById(folderId);
  const current = folder !== undefined && isMailFolder(folder) ? folder.name : name;
  const trash = trashAround(queries, mailboxId, current);
  if (trash === undefined) return current;
  const former = [queries.origins.at(folderId, WHOLE_FOLDER)?.name, name, current.slice(trash.length + 1)];
  return former.find((each) => each && trashAround(queries, mailboxId, each) === undefined) ?? INBOX;
}

/** For `uids` of `source`, which become the next messages of `target`. */
export function planOrigins(
  queries: Queries,
  { source, target, uids }: { readonly source: Folder; readonly target: Folder; readonly uids: readonly number[] },
): FactOf<'OriginsSet'>[] {
  const { id: folderId, mailboxId, uidNext } = target;
  if (!queries.origins.isAvailable || source.mailboxId !== mailboxId) return [];
  if (trashAround(queries, mailboxId, target.name) === undefined) return [];
  const own = { folderId: source.id, name: homeOf(queries, mailboxId, { folderId: source.id, name: source.name }) };
  const isInTrash = own.name !== source.name;
  const origins: (Place & { first: number; last: number })[] = [];
  for (const [index, uid] of uids.entries()) {
    const { folderId: originId, name } = (isInTrash ? queries.origins.at(source.id, uid) : undefined) ?? own;
    const run = origins.at(-1);
    if (run?.folderId === originId && run.name === name) run.last++;
    else origins.push({ first: uidNext + index, last: uidNext + index, folderId: originId, name });
  }
  return [{ type: 'OriginsSet', mailboxId, folders: [{ folderId, origins }] }];
}

/** For the folders that `fact`, which is not yet applied, moves into Trash. */
export function planFolderOrigins(queries: Queries, fact: Fact): FactOf<'OriginsSet'>[] {
  if (fact.type !== 'FoldersRenamed' || !queries.origins.isAvailable) return [];
  const { mailboxId, folders } = fact;
  const isInTrash = (name: string): boolean => trashAround(queries, mailboxId, name) !== undefined;
  const entering = folders.flatMap(({ id: folderId, name: next }) => {
    const name = isInTrash(next) ? queries.folderById(folderId)?.name : undefined;
    if (name === undefined || isInTrash(name)) return [];
    return { folderId, origins: [{ first: WHOLE_FOLDER, last: WHOLE_FOLDER, folderId, name }] };
  });
  return entering.length === 0 ? [] : [{ type: 'OriginsSet', mailboxId, folders: entering }];
}

/** The Trash that is or contains this folder. A name alone counts only where clients create their own Trash. */
function trashAround(queries: Queries, mailboxId: number, name: string): string | undefined {
  return [...parentNames(name), name].find((each) => {
    const specialUse = queries.folderByName(mailboxId, each)?.specialUse ?? null;
    const isAtTop = parentNames(each).every((parent) => parent === INBOX);
    return (specialUse !== null || isAtTop) && isTrash({ name: each, specialUse });
  });
}
