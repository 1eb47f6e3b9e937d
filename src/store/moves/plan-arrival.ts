/** Decides what a mailbox from another storage group needs to have the folders and settings that it had there. */
import { planFolderData, planMailboxData } from '../data/mailbox-data.ts';
import type { NewFolder } from '../database/fact-fields.ts';
import type { Fact } from '../facts.ts';
import { recentMarkFact } from '../folders/recent-marks.ts';
import type { Mailbox } from '../mail-types.ts';
import type { PlanContext } from '../plan-context.ts';
import type { MovedFolder, MovedMailbox } from './moving-mailbox.ts';

/** Folders are matched by their own UIDVALIDITY. The mailbox must have no folder that is missing from `wanted`. */
export function planArrivalOfFolders(state: PlanContext, mailboxId: number, wanted: readonly MovedFolder[]): Fact[] {
  const { queries, tally } = state;
  const here = new Map(queries.ownFolders(mailboxId).map((folder) => [folder.uidValidity, folder]));
  const alive = wanted.filter(({ uidValidity }) => uidValidity !== null);
  const renamed = alive.flatMap(({ name, uidValidity }) => {
    const known = here.get(uidValidity ?? 0);
    return known === undefined || known.name === name ? [] : [{ id: known.id, name }];
  });
  const missing = alive.filter(({ uidValidity }) => !here.has(uidValidity ?? 0));
  const made = missing.map(({ name, uidValidity, specialUse }, index): NewFolder => {
    return { id: tally.nextFolderId + index, name, uidValidity: uidValidity ?? 0, specialUse };
  });
  // Two folders may have swapped names, and names must stay unique. So each first gets a name that no client can use.
  const between = renamed.map(({ id }) => ({ id, name: `\u0001${id}` }));
  const facts: Fact[] = [
    { type: 'FoldersRenamed', mailboxId, folders: between },
    { type: 'FoldersRenamed', mailboxId, folders: renamed },
    { type: 'FoldersCreated', mailboxId, folders: made },
  ];
  const uses = alive.flatMap(({ uidValidity, specialUse }): Fact[] => {
    const known = here.get(uidValidity ?? 0);
    if (known === undefined || known.specialUse === specialUse) return [];
    return [{ type: 'SpecialUseSet', mailboxId, folderId: known.id, specialUse }];
  });
  return [...uses, ...facts.filter((fact) => 'folders' in fact && fact.folders.length > 0)];
}

/** Gives a mailbox that has all its folders and messages the rest of its data, and puts it into use. */
export function planArrival(state: PlanContext, here: Mailbox, mailbox: MovedMailbox): Fact[] {
  const folders = new Map(state.queries.ownFolders(here.id).map((folder) => [folder.uidValidity, folder]));
  const ofFolders = mailbox.folders.flatMap((moved) => {
    const folder = folders.get(moved.uidValidity ?? 0);
    if (folder === undefined) {
      // The folder was deleted. Its deleted items have arrived under an id of their own.
      const id = state.queries.recipients.arrivingFolder(here.id, moved.id);
      return id === undefined ? [] : planFolderData(state, { id, mailboxId: here.id }, moved);
    }
    return [...planFolderData(state, folder, moved), recentMarkFact(here.id, folder.id, moved.untoldFrom)];
  });
  return [...ofFolders, ...planMailboxData(state, here, mailbox)];
}
