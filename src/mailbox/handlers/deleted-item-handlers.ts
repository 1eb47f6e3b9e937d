/** Handles the requests about the deleted items of a mailbox. */

import type { ResponseOf } from '../../base/wire/method.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { messageMethods } from '../../copy-api/mailboxes/message-methods.ts';
import { parentNames } from '../../mail/mailbox-name.ts';
import { decodedWords } from '../../mail/message/encoding/encoded-word.ts';
import type { Envelope } from '../../mail/message/header/envelope.ts';
import type { DeletedItem } from '../../store/mailbox-state.ts';
import { type CopyHandler, committed, mailboxAt } from '../committed.ts';

export const deletedItemHandlers: readonly CopyHandler[] = [
  committed(messageMethods.deletedItems, (store, { address, limit }, { source }) => {
    const { id } = mailboxAt(store, address);
    const listed: ResponseOf<typeof messageMethods.deletedItems>[number][] = [];
    // Callers take a short list for a whole one, so the items that are not shown must not count.
    for (let after: DeletedItem | undefined; listed.length < limit;) {
      const items = store.deletedItems.list(id, limit - listed.length, source === 'self-service', after);
      after = items.at(-1);
      if (after === undefined) break;
      listed.push(...described(store, id, items));
    }
    return listed;
  }),
  committed(messageMethods.deletedItemPage, (store, { address, after }, { source }) => {
    const { id } = mailboxAt(store, address);
    const { deletedItemsPerPage: size } = directoryLimits;
    const items = store.deletedItems.list(id, size, source === 'self-service', after ?? undefined);
    const last = items[size - 1];
    const next = last === undefined ? null : { removedMs: last.removedMs, folderId: last.folderId, uid: last.uid };
    return { items: described(store, id, items), next };
  }),
  committed(messageMethods.restoreItems, async (store, { address, items, folderName }, { source }) => {
    const { id } = mailboxAt(store, address);
    const isOwner = source === 'self-service';
    const wanted = items ?? store.deletedItems.list(id, directoryLimits.maxItemsPerRequest, isOwner);
    const counts = { exists: 0, collides: 0, hidden: 0, duplicates: 0 };
    const restored = await store.deletedItems.restore(id, wanted, folderName, { isOwner, counts });
    const { hidden, duplicates, ...skipped } = counts;
    return {
      restored,
      ...(skipped.exists + skipped.collides > 0 && { skipped }),
      ...(hidden > 0 && { hidden }),
      ...(duplicates > 0 && { duplicates }),
    };
  }),
];

function described(store: Parameters<typeof mailboxAt>[0], mailboxId: number, items: readonly DeletedItem[]) {
  const { objects } = store.deletedItems;
  const uses = new Map(store.folders(mailboxId).map(({ name, specialUse }) => [name, specialUse]));
  const paths = new Map<number, string>();
  return items.flatMap((item): ResponseOf<typeof messageMethods.deletedItems> => {
    const kind = objects.kindOf(item);
    if (kind === 'internal') return [];
    const listed = { ...item, ...headingOf(store.structure(item.bodyId).envelope) };
    if (kind === 'mail') {
      const folderName = store.deletedItems.homeOf(mailboxId, item);
      const folderUses = [...parentNames(folderName), folderName].map((name) => uses.get(name) ?? null);
      return [{ ...listed, folderName, folderUses }];
    }
    const folderName = paths.get(item.folderId) ?? objects.pathOf(item, mailboxId);
    paths.set(item.folderId, folderName);
    return [{ ...listed, kind, folderName, subject: listed.shown.subject }];
  });
}

function headingOf({ subject, from: [author] }: Envelope) {
  const sender = [author?.mailbox, author?.host].filter(Boolean).join('@');
  const decoded = (text: string): string => decodedWords(text, () => undefined);
  return { subject, sender, shown: { subject: decoded(subject ?? ''), from: decoded(author?.name ?? sender) } };
}
