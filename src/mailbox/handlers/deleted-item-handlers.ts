/** Handles the requests about the deleted items of a mailbox. */
import { directoryLimits } from '../../copy-api/limits.ts';
import { messageMethods } from '../../copy-api/message-methods.ts';
import { decodedWords } from '../../mail/message/encoded-word.ts';
import type { Envelope } from '../../mail/message/envelope.ts';
import { type CopyHandler, committed, mailboxAt } from '../committed.ts';

export const deletedItemHandlers: readonly CopyHandler[] = [
  committed(messageMethods.deletedItems, (store, { address, limit }) =>
    store.deletedItems
      .list(mailboxAt(store, address).id, limit)
      .map((item) => ({ ...item, ...headingOf(store.structure(item.bodyId).envelope) })),
  ),
  committed(messageMethods.restoreItems, async (store, { address, items, folderName }) => {
    const { id } = mailboxAt(store, address);
    const wanted = items ?? store.deletedItems.list(id, directoryLimits.maxItemsPerRequest);
    return { restored: await store.deletedItems.restore(id, wanted, folderName) };
  }),
];

function headingOf({ subject, from: [author] }: Envelope) {
  const from = author?.name ?? [author?.mailbox, author?.host].filter(Boolean).join('@');
  const decoded = (text: string): string => decodedWords(text, () => undefined);
  return { subject, shown: { subject: decoded(subject ?? ''), from: decoded(from) } };
}
