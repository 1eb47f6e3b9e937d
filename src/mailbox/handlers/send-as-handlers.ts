/** Who may send as a mailbox or a group, beside its owner. */
import { peopleMethods } from '../../copy-api/people-methods.ts';
import { type CopyAnswer, committed, mailboxAt } from '../committed.ts';

export const sendAsAnswers: readonly CopyAnswer[] = [
  committed(peopleMethods.senders, (store, { address }) => {
    const mailbox = store.mailboxByAddress(address);
    return { found: mailbox === undefined ? null : { guid: mailbox.guid, senders: store.people.senders(mailbox.id) } };
  }),
  committed(peopleMethods.setSenders, (store, { address, senders }) =>
    store.people.setSenders(mailboxAt(store, address).id, senders),
  ),
];
