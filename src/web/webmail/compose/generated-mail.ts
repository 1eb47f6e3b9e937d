/** Sends the messages that the page writes for the user: read receipts, and requests to unsubscribe. */
import { t } from '../../parts/texts/compose.ts';
import { ensureMailbox } from '../client/accounts.ts';
import { call } from '../client/jmap.ts';
import { checkSet, isTemporary } from '../client/responses.ts';
import type { Email, SetResponse } from '../client/types.ts';
import { authorFields, type Identity } from './draft/draft.ts';
import { DraftError } from './draft/draft-sync.ts';
import { chooseIdentity } from './draft/replies.ts';
import { identities, loadIdentities } from './identities.ts';

/** The address that has received the message. */
export async function receivingIdentity(accountId: string, { to, cc }: Pick<Email, 'to' | 'cc'>): Promise<Identity> {
  await loadIdentities(accountId);
  const identity = chooseIdentity(identities.value, accountId, { to, cc, from: null, replyTo: null });
  if (identity === undefined) throw new DraftError(t.noIdentity);
  return identity;
}

/** `content` has the properties for Email/set. A report has an empty sender (RFC 8098 3), and is not kept in Sent. */
export async function sendGenerated(from: Identity, to: string, content: object, kind: 'report' | 'message') {
  const { accountId } = from;
  const mailboxIds = { [await ensureMailbox(accountId, 'sent')]: true };
  const addresses = { ...authorFields(from), to: [{ email: to }] };
  const create = { it: { ...content, ...addresses, mailboxIds, keywords: { $seen: true } } };
  const emailId = checkSet(await call<SetResponse>('Email/set', { accountId, create })).created!['it']!.id;
  const envelope = { mailFrom: { email: kind === 'report' ? '' : from.email }, rcptTo: [{ email: to }] };
  const submission = { it: { identityId: from.id, emailId, envelope } };
  const onSuccessDestroyEmail = kind === 'report' ? ['#it'] : null;
  try {
    checkSet(await call<SetResponse>('EmailSubmission/set', { accountId, create: submission, onSuccessDestroyEmail }));
  } catch (error) {
    if (!isTemporary(error)) await call('Email/set', { accountId, destroy: [emailId] }).catch(console.warn);
    throw error;
  }
}
