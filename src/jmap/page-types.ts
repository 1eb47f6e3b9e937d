/**
 * The states of what the webmail loads outside JMAP, so that it need not poll. They are pushed only to a stream that
 * names them, and only for the user's own account.
 */
import { PERSONAL_PROPERTIES } from '../mail/collection-names.ts';
import { shortHash } from '../store/emails/change-log.ts';
import type { AccountContext } from './core/method.ts';

const contents = {
  /** The automatic reply, the user's forwarding, and the administrator's. */
  HoldfastSettings: ({ store, mailbox }: AccountContext) => [
    store.scripts.of(mailbox.id),
    store.recipients.recipients(mailbox.id),
  ],
  HoldfastLabels: ({ store, mailbox }: AccountContext) => {
    const personal = store.collections.find(mailbox.id, PERSONAL_PROPERTIES);
    return personal ? store.collections.syncToken(personal.folder) : null;
  },
  /** Calendars and address books. */
  HoldfastCollections: ({ store: { collections }, mailbox }: AccountContext) =>
    collections
      .of(mailbox.id)
      .filter(({ kind }) => kind !== 'scheduling')
      .map(({ folder }) => [folder.name, collections.properties(folder), collections.syncToken(folder)]),
};

export type PageType = keyof typeof contents;

export function isPageType(type: string): type is PageType {
  return Object.hasOwn(contents, type);
}

export function pageState(type: PageType, context: AccountContext): string {
  return shortHash(JSON.stringify(contents[type](context)));
}
