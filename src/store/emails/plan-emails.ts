/** Plans the records that bring the email index in line with the messages. */
import { FLAG_DELETED } from '../../mail/flags.ts';
import type { MessageIdentity } from '../../mail/message/identity.ts';
import type { FactOf } from '../facts.ts';
import type { Queries } from '../queries.ts';
import type { IdentifiedMessage } from './email-facts.ts';
import { emailLimits } from './limits.ts';

type Indexed = FactOf<'EmailsIndexed'>;

/** `uids` differ from the index. `identify` returns undefined for a message that cannot be read. */
export function planDifferences(
  queries: Queries,
  { mailboxId, folderId, uids }: { mailboxId: number; folderId: number; uids: readonly number[] },
  identify: (bodyId: number) => MessageIdentity | undefined,
): Pick<Indexed, 'removedUids' | 'messages' | 'needsRescan'> {
  const removedUids: number[] = [];
  const messages: IdentifiedMessage[] = [];
  const sizes = new Map<string, number>();
  /** Returns whether the email was at its limit before. */
  const grow = (emailId: string, count: number): boolean => {
    const size = sizes.get(emailId) ?? queries.emails.ofEmail(mailboxId, emailId).length;
    sizes.set(emailId, size + count);
    return size >= emailLimits.messagesPerEmail;
  };
  let needsRescan = false;
  for (const uid of uids) {
    const indexed = queries.emails.message(mailboxId, folderId, uid);
    const row = queries.message(folderId, uid);
    const isShown = row !== undefined && (row.flags & FLAG_DELETED) === 0;
    if (isShown && indexed?.bodyId === row.bodyId) {
      messages.push({ ...row, emailId: indexed.emailId.slice(1), threadId: indexed.threadId.slice(1) });
      continue;
    }
    if (indexed !== undefined) removedUids.push(uid);
    if (indexed?.hasDuplicates && grow(indexed.emailId, -1)) needsRescan = true;
    const identity = isShown ? identify(row.bodyId) : undefined;
    if (row === undefined || identity === undefined) continue;
    const [emailId, threadId] = [hex(identity.emailId), hex(identity.threadId)];
    if (!grow(`M${emailId}`, 1)) messages.push({ ...row, emailId, threadId });
  }
  return { removedUids, messages, needsRescan };
}

/** Removes some rows of a mailbox that has no folders left. Removing all at once could block the thread for seconds. */
export function planIndexRemoval(queries: Queries, mailboxId: number): Indexed | undefined {
  const rows = queries.emails.firstMessages(mailboxId);
  const folderId = rows[0]?.folderId;
  if (folderId === undefined) return undefined;
  const removedUids = rows.filter((row) => row.folderId === folderId).map(({ uid }) => uid);
  const unused = { validity: 0, modseq: 0, nonce: 0, needsRescan: false, messages: [] };
  return {
    type: 'EmailsIndexed',
    mailboxId,
    position: queries.emails.position(mailboxId),
    folderId,
    removedUids,
    ...unused,
  };
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}
