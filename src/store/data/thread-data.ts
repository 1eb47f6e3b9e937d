/** The links that put a mailbox's replies into their threads (data-kind.ts, emails/threads.ts). */
import * as v from 'valibot';
import { list, matching } from '../../base/wire/schemas.ts';
import { threadLimits } from '../emails/limits.ts';
import { ThreadPlan } from '../emails/thread-plan.ts';
import type { Fact } from '../facts.ts';
import type { Mailbox } from '../mail-types.ts';
import type { PlanContext } from '../plan-context.ts';
import { BY_MAILBOX, type DataKind, ONLY_MOVED, part } from './data-kind.ts';

const hex = matching(/^[0-9a-f]{32}$/);
type Saved = { readonly threadLinks?: readonly (readonly [string, string])[] | undefined };

/**
 * Only the links travel. The target learns the rest from the mail again, and adds no link for what has arrived, because
 * clients may know its thread ids.
 */
export const threadLinks: DataKind = {
  name: 'links between threads',
  tables: { thread_key: BY_MAILBOX },
  move: {
    mailbox: part({
      isSentLast: true,
      fields: { threadLinks: v.optional(list(v.strictTuple([hex, hex]), threadLimits.links)) },
      read: ({ queries }, { id }: Mailbox) => {
        const links = queries.threads.links(id);
        return links.length === 0 ? {} : { threadLinks: links };
      },
      plan: (state, { id }, moved) => planLinks(state, id, moved, state.tally.nextBodyId - 1),
    }),
  },
  ...ONLY_MOVED,
  restore: { merge: (state, { id }, saved: Saved) => ({ facts: planLinks(state, id, saved), notes: [] }) },
};

/** A key that has a thread id keeps it. */
function planLinks(state: PlanContext, mailboxId: number, saved: Saved, settledBodyId?: number): Fact[] {
  const plan = new ThreadPlan(state.queries.threads, mailboxId);
  // Until the first pass has ended, messages that clients know may lack their rows.
  const mayLink = settledBodyId !== undefined || plan.state.phase === 'linking' || plan.state.settledBodyId === 0;
  if (settledBodyId !== undefined) plan.changeState({ settledBodyId });
  for (const [key, threadId] of mayLink ? (saved.threadLinks ?? []) : [])
    if (plan.threadOf(key) === undefined && plan.state.links < threadLimits.links) plan.link(key, threadId);
  return plan.fact === undefined ? [] : [plan.fact];
}
