/**
 * Limits of recipients in other domains. The account's storage group counts, in its log: so the count is one for all
 * hubs and outlasts a takeover. The limits are the register's, and come with the hub's question.
 */
import type { QuestionOf } from '../base/wire/method.ts';
import type { CopyFinder } from '../copy-api/copy-finder.ts';
import { mailMethods } from '../copy-api/mail-methods.ts';
import { tryActive } from '../copy-api/try-active.ts';
import type { SendingVerdict } from '../store/people/plan-account.ts';

/**
 * A message that no copy can count is allowed: it goes into the hub's queue as ever. That is one for each connection,
 * because the next recipient needs a copy again (way-out-question.ts).
 */
export async function askToCountSent(
  finder: CopyFinder | undefined,
  question: QuestionOf<typeof mailMethods.countSent>,
): Promise<SendingVerdict> {
  return (await tryActive(finder, mailMethods.countSent, question))?.verdict ?? 'allowed';
}
