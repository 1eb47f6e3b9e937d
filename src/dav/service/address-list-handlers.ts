/** Lists a storage group's mailboxes and groups for the global address list, in the active copy. */

import { addressListLimits as limits } from '../directory/limits.ts';
import { type Handlers, principalOf } from './context.ts';

export const addressListHandlers = {
  async addressPage({ store }, { after }) {
    const entries = [];
    // Paging by id ensures that a mailbox that is renamed meanwhile is neither missed nor repeated.
    for await (const { mailboxes, next } of store.recipients.all.byId(after, limits.entriesPerTurn)) {
      for (const mailbox of mailboxes) {
        const { aliases: _, ...entry } = principalOf(store, mailbox);
        const isHidden = store.settings.of(mailbox.id).isHidden === true;
        entries.push({ ...entry, isHidden, profile: isHidden ? undefined : store.recipients.profiles.of(mailbox.id) });
      }
      if (entries.length >= limits.entriesPerPage) return { entries, next: next ?? null };
    }
    return { entries, next: null };
  },
} satisfies Partial<Handlers>;
