/** Handles the requests about the deleted items of a mailbox. */

import { directoryLimits } from '../../copy-api/limits.ts';
import { messageMethods } from '../../copy-api/mailboxes/message-methods.ts';
import { isCollectionFolder } from '../../mail/collection-names.ts';
import { sentFolderName } from '../../mail/mailbox-name.ts';
import { decodedWords } from '../../mail/message/encoding/encoded-word.ts';
import type { Envelope } from '../../mail/message/header/envelope.ts';
import { type CopyHandler, committed, mailboxAt } from '../committed.ts';

export const deletedItemHandlers: readonly CopyHandler[] = [
  committed(messageMethods.deletedItems, (store, { address, limit }, { source }) => {
    const { id } = mailboxAt(store, address);
    const { objects } = store.deletedItems;
    const folders = store.folders(id);
    const uses = new Map(folders.map(({ name, specialUse }) => [name, specialUse]));
    const placeOf = (folderName: string) => {
      const names = folderName.split('/');
      return { folderName, folderUses: names.map((_, at) => uses.get(names.slice(0, at + 1).join('/')) ?? null) };
    };
    const sent = placeOf(sentFolderName(folders));
    const paths = new Map<number, string>();
    return store.deletedItems.list(id, limit, source === 'self-service').flatMap((item) => {
      const kind = objects.kindOf(item);
      if (kind === 'internal') return [];
      const listed = { ...item, ...headingOf(store.structure(item.bodyId).envelope) };
      if (!isCollectionFolder(item.folderName)) return { ...listed, ...placeOf(item.folderName) };
      if (kind === 'mail') return { ...listed, ...sent };
      const folderName = paths.get(item.folderId) ?? objects.pathOf(item, id);
      paths.set(item.folderId, folderName);
      return { ...listed, kind, folderName, subject: listed.shown.subject };
    });
  }),
  committed(messageMethods.restoreItems, async (store, { address, items, folderName }, { source }) => {
    const { id } = mailboxAt(store, address);
    const isOwner = source === 'self-service';
    const wanted = items ?? store.deletedItems.list(id, directoryLimits.maxItemsPerRequest, isOwner);
    const counts = { exists: 0, collides: 0, hidden: 0 };
    const restored = await store.deletedItems.restore(id, wanted, folderName, { isOwner, counts });
    const { hidden, ...skipped } = counts;
    return { restored, ...(skipped.exists + skipped.collides > 0 && { skipped }), ...(hidden > 0 && { hidden }) };
  }),
];

function headingOf({ subject, from: [author] }: Envelope) {
  const from = author?.name ?? [author?.mailbox, author?.host].filter(Boolean).join('@');
  const decoded = (text: string): string => decodedWords(text, () => undefined);
  return { subject, shown: { subject: decoded(subject ?? ''), from: decoded(from) } };
}
