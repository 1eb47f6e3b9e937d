/** Records on a message that the user has dealt with one of its requests. */
import { cacheOf } from '../client/accounts.ts';
import { checkSet } from '../client/responses.ts';
import type { EmailSummary, SetResponse } from '../client/types.ts';

export function maySetKeywords(accountId: string, { mailboxIds }: EmailSummary): boolean {
  return Object.keys(mailboxIds).every((id) => cacheOf(accountId).mailbox(id)?.myRights.maySetKeywords);
}

export async function setKeyword(accountId: string, emailId: string, keyword: '$mdnsent' | '$unsubscribed') {
  const cache = cacheOf(accountId);
  checkSet(await cache.call<SetResponse>('Email/set', { update: { [emailId]: { [`keywords/${keyword}`]: true } } }));
  await cache.sync();
}
