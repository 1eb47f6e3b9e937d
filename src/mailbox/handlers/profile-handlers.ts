/** Handles the requests about profiles (copy-api/recipients/profile-methods.ts). */
import { profileMethods } from '../../copy-api/recipients/profile-methods.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { type CopyHandler, committed, mailboxAt } from '../committed.ts';

export const profileHandlers: readonly CopyHandler[] = [
  committed(profileMethods.set, (store, { address, ...profile }) =>
    store.recipients.change(mailboxAt(store, address).id, { profile }),
  ),
  committed(profileMethods.photos, ({ recipients }, wanted) =>
    wanted.map(({ guid, address }) => {
      const mailbox = recipients.withGuid(guid);
      if (mailbox === undefined || domainOf(mailbox.address) !== domainOf(address)) return null;
      return { photo: recipients.profiles.of(mailbox.id)?.photo, data: recipients.profiles.photoOf(mailbox.id) };
    }),
  ),
  committed(profileMethods.importing, ({ recipients }, { afterId }) => recipients.profiles.importing(afterId)),
  committed(profileMethods.import, ({ recipients }, { mailbox, ...read }) => recipients.profiles.import(mailbox, read)),
];
