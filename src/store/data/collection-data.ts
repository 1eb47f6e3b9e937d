/**
 * Calendars and address books (data-kind.ts). Their objects are messages, their properties annotations and their
 * shares folder rights, so the declarations of mail-data.ts cover them.
 */
import { type DataKind, ONLY_MOVED } from './data-kind.ts';

/** After a move, a client that has missed a removal lists the collection again (collections/sync-state.ts). */
export const removedObjectNames: DataKind = {
  name: 'names of removed events and contacts',
  tables: { removed_object: { with: 'folder' } },
  move: 'stays',
  ...ONLY_MOVED,
};
