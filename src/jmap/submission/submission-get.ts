/** EmailSubmission/get, /changes, /query and /queryChanges (RFC 8621 7.1 to 7.4). */
import * as v from 'valibot';
import { isAccepted } from '../../mailbox/submissions/failure-report.ts';
import type { ObjectList } from '../../store/submissions/object-list.ts';
import type { Submission } from '../../store/submissions/submissions.ts';
import { getArguments, standardGet } from '../core/get.ts';
import { id, parseUtcDate, printUtcDate } from '../core/json.ts';
import { listChanges, parseListFilter, sortList, unknownState } from '../core/list-query.ts';
import { type AccountContext, type ArgumentsOf, defineJmapMethod, SUBMISSION } from '../core/method.ts';
import { changesArguments, matchesFilter, queryArguments, queryChangesArguments, queryWindow } from '../core/query.ts';
import { changesOf, findVisible } from './stored-objects.ts';

const PROPERTIES = 'identityId emailId threadId envelope sendAt undoStatus deliveryStatus dsnBlobIds mdnBlobIds';

const ids = v.nullish(
  v.pipe(
    v.array(id),
    v.transform((all) => new Set(all)),
  ),
);
const date = v.nullish(v.pipe(v.unknown(), v.transform(parseUtcDate), v.number()));
const conditionEntries = {
  identityIds: ids,
  emailIds: ids,
  threadIds: ids,
  undoStatus: v.nullish(v.string()),
  before: date,
  after: date,
};

export function submissionsOf({ store, mailbox }: AccountContext): ObjectList<Submission> {
  return store.submissions.of(mailbox.id);
}

export function propertiesOf(submission: Submission) {
  const { identityId, emailId, threadId, sender, parameters, recipients, undoStatus, replies } = submission;
  // A submission's status ends with the hub's reply. Later failures reach the user as delivery reports.
  const statuses = replies?.map((smtpReply, index) => [
    recipients[index],
    {
      smtpReply,
      delivered: isAccepted(smtpReply) || submission.mayHaveArrived ? 'unknown' : 'no',
      displayed: 'unknown',
    },
  ]);
  return {
    id: submission.id,
    identityId,
    emailId,
    threadId,
    envelope: {
      mailFrom: { email: sender, parameters },
      rcptTo: recipients.map((email) => ({ email, parameters: null })),
    },
    sendAt: printUtcDate(submission.sendAtMs),
    undoStatus,
    deliveryStatus: statuses ? Object.fromEntries(statuses) : null,
    dsnBlobIds: [],
    mdnBlobIds: [],
  };
}

export const submissionGet = defineJmapMethod('EmailSubmission/get', {
  capability: SUBMISSION,
  arguments: getArguments,
  run(args, context) {
    const list = submissionsOf(context);
    return standardGet(args, context, {
      state: list.state(),
      properties: PROPERTIES.split(' '),
      isProperty: (property) => property === 'isOwn',
      allIds: () => list.visible().map((each) => each.id),
      read(submissionId) {
        const submission = findVisible(list, submissionId);
        return submission && { ...propertiesOf(submission), isOwn: submission.userGuid === context.user.guid };
      },
    });
  },
});

export const submissionChanges = defineJmapMethod('EmailSubmission/changes', {
  capability: SUBMISSION,
  arguments: changesArguments,
  run: (args, context) => changesOf(submissionsOf(context), args),
});

export const submissionQuery = defineJmapMethod('EmailSubmission/query', {
  capability: SUBMISSION,
  arguments: queryArguments,
  run(args, context) {
    const list = submissionsOf(context);
    return { queryState: list.state(), canCalculateChanges: true, ...queryWindow(args, select(list, args), context) };
  },
});

export const submissionQueryChanges = defineJmapMethod('EmailSubmission/queryChanges', {
  capability: SUBMISSION,
  arguments: queryChangesArguments,
  run(args, context) {
    const list = submissionsOf(context);
    const changes = list.changes(args.sinceQueryState, Infinity);
    if (changes === undefined) throw unknownState();
    return listChanges(args, select(list, args), changes);
  },
});

function select(
  list: ObjectList<Submission>,
  args: Pick<ArgumentsOf<typeof queryArguments>, 'filter' | 'sort'>,
): string[] {
  const filter = parseListFilter(args.filter, conditionEntries);
  const found = list.visible().filter((each) => matchesFilter(filter, (condition) => matches(each, condition)));
  const sorted = sortList(found, args.sort, {
    emailId: ({ emailId }) => emailId,
    threadId: ({ threadId }) => threadId,
    // RFC 8621 7.3 calls the property sentAt, although it is sendAt.
    sentAt: ({ sendAtMs }) => sendAtMs,
    sendAt: ({ sendAtMs }) => sendAtMs,
  });
  return sorted.map((each) => each.id);
}

function matches(submission: Submission, condition: ArgumentsOf<typeof conditionEntries>): boolean {
  const { identityId, emailId, threadId, undoStatus, sendAtMs } = submission;
  return (
    (condition.identityIds?.has(identityId) ?? true) &&
    (condition.emailIds?.has(emailId) ?? true) &&
    (condition.threadIds?.has(threadId) ?? true) &&
    (condition.undoStatus ?? undoStatus) === undoStatus &&
    sendAtMs < (condition.before ?? Infinity) &&
    sendAtMs >= (condition.after ?? 0)
  );
}
