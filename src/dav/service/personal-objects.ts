/**
 * Reads a user's own properties of homes and of other mailboxes' collections. They are objects of a hidden collection
 * in her mailbox, so they move, fail over and are erased with it, and the collection's owner never sees them.
 */
import { PERSONAL_PROPERTIES } from '../../mail/collection-names.ts';
import type { MailboxContext } from './context.ts';

/** In the order of the subjects. */
export async function personalProperties(context: MailboxContext, subjects: readonly string[]) {
  const folder = context.store.collections.find(context.mailbox.id, PERSONAL_PROPERTIES)?.folder;
  const index = await context.index({ folder });
  return subjects.map((subject): Record<string, string> => {
    const entry = index?.get(subject);
    return index && entry ? JSON.parse(index.text(entry)) : {};
  });
}
