/** Whether somebody who has logged in may send a message with the authors that it names (mail/transit/authors.ts). */
import type { SendAsAnswer } from '../../directory/send-as.ts';
import type { Authors } from '../../mail/transit/authors.ts';
import { type Reply, replies } from '../replies.ts';

export interface AuthorRules {
  /** Of an address, or of a name without a domain. */
  readonly mayUse: (author: string) => Promise<SendAsAnswer>;
  /** False while a hub of an earlier version may send the message: it would sign it as its author's. */
  readonly mayRedirect: boolean;
}

/** Or why it is refused. */
export async function originOfSubmitted(
  authors: Authors | 'not-one-from' | 'too-many',
  { mayUse, mayRedirect }: AuthorRules,
): Promise<'login' | 'redirect' | Reply> {
  if (authors === 'not-one-from') return replies.notOneFrom;
  if (authors === 'too-many') return replies.tooManyAuthors;
  const resent = await firstRefusal(authors.resent ?? [], mayUse);
  const answer = resent ?? (await firstRefusal(authors.written, mayUse));
  if (answer === undefined) return 'login';
  if (answer === 'undecided') return replies.sendAs.undecided;
  if (resent !== undefined || authors.resent === undefined) return replies.authorNotLogin;
  return mayRedirect ? 'redirect' : replies.noRedirectYet;
}

async function firstRefusal(
  authors: readonly string[],
  mayUse: AuthorRules['mayUse'],
): Promise<Exclude<SendAsAnswer, 'allowed'> | undefined> {
  for (const author of authors) {
    const answer = await mayUse(author);
    if (answer !== 'allowed') return answer;
  }
  return undefined;
}
