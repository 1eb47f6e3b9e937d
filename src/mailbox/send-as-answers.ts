/**
 * Who may send as a mailbox or a group, beside its owner. It is noted by GUID, because names change and ids mean
 * nothing in another storage group.
 *
 * The notes are annotations of an owner that no mailbox can be, where clients do not see them (as in
 * store/messages/told-messages.ts): every version of the software knows the record, and copies and backups have them.
 */
import { peopleMethods } from '../copy-api/people-methods.ts';
import type { Mailbox } from '../store/mail-store.ts';
import { WHOLE_MAILBOX } from '../store/mailbox-keeping.ts';
import { type CopyAnswer, type CopyStore, committed, mailboxAt } from './committed.ts';

/** Ids of mailboxes count from 1 and never come here. */
const SENDERS = 0xff_ff_ff_fd;
const NAME = 'send-as';

export const sendAsAnswers: readonly CopyAnswer[] = [
  committed(peopleMethods.senders, (store, { address }) => {
    const mailbox = store.mailboxByAddress(address);
    return { found: mailbox === undefined ? null : { guid: mailbox.guid, senders: sendersOf(store, mailbox) } };
  }),
  committed(peopleMethods.setSenders, async (store, { address, senders }) => {
    const value = senders.length === 0 ? null : Buffer.from(JSON.stringify(senders));
    const place = placeOf(mailboxAt(store, address));
    await store.settings.setAnnotations([{ place, values: [{ name: NAME, value }] }]);
  }),
];

function placeOf({ id: mailboxId }: Mailbox) {
  return { mailboxId, folderId: WHOLE_MAILBOX, owner: SENDERS };
}

function sendersOf({ settings }: CopyStore, mailbox: Mailbox): readonly string[] {
  const [noted] = settings.annotations(placeOf(mailbox));
  return noted === undefined ? [] : (JSON.parse(noted.value.toString()) as readonly string[]);
}
