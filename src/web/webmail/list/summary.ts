/** Decides which emails of a conversation are shown, and what its row says. */
import { t } from '../../parts/texts/mail.ts';
import { isTrashOrJunk } from '../client/folder-tree.ts';
import type { EmailAddress, EmailSummary, Mailbox } from '../client/types.ts';
import { isInScope, type Scope } from './search.ts';

/**
 * A conversation includes its emails in other folders, such as Sent. Trash and Junk are kept apart from the rest.
 * `matchId` is the email that a search has found. The `doubted` emails do not count as copies of sent ones.
 */
export function visibleEmails(
  thread: readonly EmailSummary[],
  scope: Scope,
  mailboxes: readonly Mailbox[] = [],
  matchId?: string,
  doubted?: ReadonlySet<string>,
): readonly EmailSummary[] {
  const apart = new Set<string | undefined>(mailboxes.filter(isTrashOrJunk).map(({ id }) => id));
  const isRegular = ({ mailboxIds }: EmailSummary): boolean => Object.keys(mailboxIds).some((id) => !apart.has(id));
  const emails = thread.filter((email) => isInScope(scope, email) || (!apart.has(scope.folderId) && isRegular(email)));
  const trusted = emails.filter(({ id }) => !doubted?.has(id));
  const hidden = new Set(sentAndReceived(trusted, mailboxes).flatMap((copies) => hiddenCopies(copies, scope, matchId)));
  return emails.filter((email) => !hidden.has(email));
}

type Copies = Readonly<Record<'sent' | 'received', readonly EmailSummary[]>>;

/** The messages that are in Sent and elsewhere, judging by their Message-ID and author. Both can be forged. */
export function sentAndReceived(emails: readonly EmailSummary[], mailboxes: readonly Mailbox[] = []): Copies[] {
  const sentId = mailboxes.find(({ role }) => role === 'sent')?.id ?? '';
  const comparable = emails.filter(({ messageId, keywords }) => messageId?.length && !keywords['$draft']);
  const keyOf = ({ messageId, from }: EmailSummary): string => `${messageId?.[0]} ${from?.[0]?.email.toLowerCase()}`;
  return [...Map.groupBy(comparable, keyOf).values()].flatMap((copies) => {
    const { sent, received } = Object.groupBy(copies, ({ mailboxIds }) => (mailboxIds[sentId] ? 'sent' : 'received'));
    return sent && received ? { sent, received } : [];
  });
}

/**
 * A message that the user has also received is stored twice, because delivery adds header fields. The received copy is
 * shown, unless the user is looking for the sent one. Two received copies both stay: they are real duplicates.
 */
function hiddenCopies({ sent, received }: Copies, scope: Scope, matchId: string | undefined) {
  const isListed = (emails: readonly EmailSummary[]): boolean => emails.some((email) => isInScope(scope, email));
  const showsSent =
    isListed(sent) && (!isListed(received) || (scope.isSearch && sent.some(({ id }) => id === matchId)));
  return showsSent ? received : sent;
}

interface Own {
  readonly address: string;
  readonly sentId: string | undefined;
}

export type Summary = NonNullable<ReturnType<typeof summarise>>;

export function summarise(emails: readonly EmailSummary[], matchId: string, scope: Scope, own: Own) {
  const listed = emails.filter((email) => isInScope(scope, email));
  const email = listed.find(({ id }) => id === matchId) ?? listed.at(-1);
  if (email === undefined) return undefined;
  const isMe = (address: EmailAddress): boolean => address.email.toLowerCase() === own.address.toLowerCase();
  const isOutgoing = listed.every(({ mailboxIds, keywords }) => keywords['$draft'] || mailboxIds[own.sentId ?? '']);
  const addresses = isOutgoing ? (email.to ?? []) : emails.flatMap(({ from }) => from ?? []);
  const people = [...new Map(addresses.map((address) => [address.email.toLowerCase(), address])).values()];
  const nameOf = (address: EmailAddress): string => {
    const name = isMe(address) ? t.me : address.name?.trim() || address.email;
    return people.length > 1 ? name.split(/[\s,@]/)[0]! : name;
  };
  const names = people.map(nameOf).join(', ') || t.nobody;
  return {
    email,
    listed,
    names: isOutgoing ? `${t.to}: ${names}` : names,
    person: (isOutgoing ? email.to : email.from)?.[0],
    count: emails.length,
    isUnread: listed.some(({ keywords }) => !keywords['$seen'] && !keywords['$draft']),
    isFlagged: listed.some(({ keywords }) => keywords['$flagged']),
    hasDraft: emails.some(({ keywords }) => keywords['$draft']),
    hasAttachment: emails.some(({ hasAttachment }) => hasAttachment),
  };
}
