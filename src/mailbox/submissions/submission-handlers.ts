/** Handles the front ends' requests about JMAP submissions and identities. */
import { Problem } from '../../base/problem.ts';
import { handler } from '../../base/wire/method.ts';
import { type Sender, submissionMethods } from '../../copy-api/mailflow/submission-methods.ts';
import { MAX_IDENTITIES } from '../../store/limits.ts';
import type { Mailbox } from '../../store/mail-types.ts';
import { type CopyHandler, type CopyStore, committed, type Served } from '../committed.ts';

export const submissionHandlers: readonly CopyHandler[] = [
  // A message never changes, and the sender has awaited the commit of one that is to be delivered.
  handler(submissionMethods.contents, ({ id, from }, { store }: Served) => {
    const piece = store.submissions.sender?.read(id, from);
    if (piece !== undefined) return piece;
    throw new Problem('MessageNotFound', `Cannot read submission ${id}: this copy is not offering it.`);
  }),
  committed(submissionMethods.submitter, (store, guid) => submitterOf(store, guid, false)),
  committed(submissionMethods.calendarOwner, (store, guid) => submitterOf(store, guid, true)),
  committed(submissionMethods.senders, (store, { userGuid, holders }) => {
    const { access } = store.recipients;
    const sendable = new Set(holders.flatMap((guid) => access.sendableBy(guid)));
    const ids = [...new Set([...sendable, ...access.representedBy(holders)])];
    const granted = ids.slice(0, MAX_IDENTITIES).map((id) => store.mailboxById(id));
    return [store.recipients.withGuid(userGuid), ...granted].flatMap((each) => {
      if (each === undefined) return [];
      const isOnBehalf = each.guid !== userGuid && !sendable.has(each.id);
      return { ...senderOf(each, store.recipients.aliasesOf(each.id)), ...(isOnBehalf && { isOnBehalf }) };
    });
  }),
];

function submitterOf(store: CopyStore, guid: string, mayBeShared: boolean): Sender | 'unknown' | 'moved' | 'closed' {
  const account = store.recipients.sending.find(guid);
  if (account === undefined) return 'unknown';
  if (account.place === 'moved') return 'moved';
  const mailbox = store.mailboxById(account.id);
  const isOpen = !account.isLocked && (mayBeShared || !store.recipients.access.isShared(account.id));
  // The hub checks an alias of the user directory there, since the record of it may be outdated.
  return mailbox !== undefined && isOpen ? senderOf(mailbox, store.recipients.addressesOf(mailbox.id)) : 'closed';
}

function senderOf({ guid, displayName, address }: Mailbox, others: readonly string[]): Sender {
  return { guid, name: displayName, address, others };
}
