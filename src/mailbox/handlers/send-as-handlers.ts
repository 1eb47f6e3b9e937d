/** Who may send as a mailbox or a group, beside its owner. */
import { recipientMethods } from '../../copy-api/recipient-methods.ts';
import { type CopyResponse, committed, mailboxAt } from '../committed.ts';

export const sendAsHandlers: readonly CopyResponse[] = [
  committed(recipientMethods.senders, (store, { address }) => {
    const mailbox = store.mailboxByAddress(address);
    return { found: mailbox === undefined ? null : { guid: mailbox.guid, senders: store.people.senders(mailbox.id) } };
  }),
  committed(recipientMethods.setSenders, (store, { address, senders }) =>
    store.people.setSenders(mailboxAt(store, address).id, senders),
  ),
];
