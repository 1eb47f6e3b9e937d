/** What the active copy answers to commands about the deleted items of a mailbox. */
import { directoryLimits } from '../copy-api/limits.ts';
import { messageMethods } from '../copy-api/message-methods.ts';
import { type CopyAnswer, committed, mailboxAt } from './committed.ts';

export const deletedItemAnswers: readonly CopyAnswer[] = [
  committed(messageMethods.deletedItems, (store, { address, limit }) =>
    store.deletedItems
      .list(mailboxAt(store, address).id, limit)
      .map((item) => ({ ...item, subject: store.structure(item.bodyId).envelope.subject })),
  ),
  committed(messageMethods.restoreItems, async (store, { address, items, folderName }) => {
    const { id } = mailboxAt(store, address);
    const wanted = items ?? store.deletedItems.list(id, directoryLimits.maxItemsPerQuestion);
    return { restored: await store.deletedItems.restore(id, wanted, folderName) };
  }),
];
