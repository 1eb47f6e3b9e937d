/** Plans a change of a user's sender lists. They are one of the mailbox's settings, so they move with it. */
import { Problem } from '../../base/problem.ts';
import { MAX_USER_LIST_ENTRIES } from '../../mail/limits.ts';
import { editLists, kindOfEntry, type ListEdit, parseEntry, senderListsPart } from '../../mail/policy/sender-lists.ts';
import type { Fact } from '../facts.ts';
import { quotaOf } from '../messages/quota.ts';
import type { PlanContext } from '../plan-context.ts';
import { planMailboxSettings } from './plan-settings.ts';

export function planSenderLists(state: PlanContext, mailboxId: number, edits: readonly ListEdit[]): readonly Fact[] {
  quotaOf(state, mailboxId); // Problem('MailboxNotFound')
  const settings = state.queries.settings.of(mailboxId);
  const lists = editLists(settings.senderLists ?? senderListsPart.empty, edits, MAX_USER_LIST_ENTRIES);
  // Deliveries compile the stored ranges without validating them.
  const bad = [...lists.blocked, ...lists.allowed].find(
    (entry) => kindOfEntry(entry) === 'IPRanges' && parseEntry(entry) !== entry,
  );
  if (bad !== undefined)
    throw new Problem('ListInvalid', `Cannot change the sender lists: ${bad} is not an IP range. Remove it.`);
  const isEmpty = lists.blocked.length + lists.allowed.length === 0;
  return planMailboxSettings(state, mailboxId, { ...settings, senderLists: isEmpty ? null : lists });
}
