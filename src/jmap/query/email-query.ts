/** Email/query (RFC 8621 4.4). It reads results only up to the end of the window, unless it has to count them. */
import * as v from 'valibot';
import { openEmails } from '../../mailbox/account/emails.ts';
import { ALL_FOLDERS } from '../../store/emails/email-rows.ts';
import { type ArgumentsOf, defineJmapMethod, MAIL, type MethodContext, resolveId } from '../core/method.ts';
import { queryArguments, queryLimit, queryWindow } from '../core/query.ts';
import { collapseThreads, planQuery } from './query-plan.ts';
import { QueryRun } from './query-run.ts';

/** `waitForTotal: false` is an extension: the total is left out while the folder's index is incomplete. */
const emailQueryArguments = { ...queryArguments, collapseThreads, waitForTotal: v.nullish(v.boolean(), true) };
type Arguments = ArgumentsOf<typeof emailQueryArguments>;

export const emailQuery = defineJmapMethod('Email/query', {
  capability: MAIL,
  arguments: emailQueryArguments,
  async run(args, context) {
    const plan = planQuery(args, context);
    const isNewestFirst = plan.isByDate && !plan.isAscending && (args.anchor !== null || args.position >= 0);
    const needsFolder = !isNewestFirst || plan.searches.length > 0 || (args.calculateTotal && args.waitForTotal);
    const needsAll = plan.usesThreads || (needsFolder && plan.folderId === ALL_FOLDERS);
    const emails = await openEmails(context.account, context.mailbox.id, needsAll ? 'all' : 'recent');
    if (needsFolder) await emails.complete(plan.folderId);
    for (; ; await emails.extend(plan.folderId)) {
      const calculateTotal = args.calculateTotal && emails.isComplete(plan.folderId);
      const response = await respond(new QueryRun(context, emails, plan), { ...args, calculateTotal }, context);
      if (response !== undefined) return response;
    }
  },
});

/** Undefined if the window reaches back to mail that is not indexed yet. */
async function respond(run: QueryRun, args: Arguments, context: MethodContext) {
  const { storedTotal } = run;
  const horizonMs = run.emails.horizonMs(run.plan.folderId);
  const anchor = args.anchor === null ? null : resolveId(context, args.anchor);
  const limit = queryLimit(args.limit, context);
  const mustCount = args.calculateTotal && storedTotal === undefined;
  let end = anchor === null && args.position >= 0 ? args.position + limit : Infinity;
  const ids: string[] = [];
  await run.searchTexts();
  await run.visit(({ emailId, receivedMs }) => {
    if (receivedMs <= horizonMs) return false;
    if (emailId === anchor) end = Math.max(0, ids.length + args.anchorOffset) + limit;
    ids.push(emailId);
    return mustCount || ids.length < Math.min(end, storedTotal ?? Infinity);
  });
  if (horizonMs > -Infinity && ids.length < end) return undefined;
  return {
    // Results that mix two states get a state from which no changes can be calculated.
    queryState: (await run.isConsistent()) ? run.state : `${run.state}-mixed`,
    canCalculateChanges: true,
    ...queryWindow({ ...args, anchor }, ids, context),
    ...(args.calculateTotal && { total: storedTotal ?? ids.length }),
    // An extension.
    ...(run.unsearched.pending + run.unsearched.unreadable > 0 && { unsearchedAttachments: run.unsearched }),
  };
}
