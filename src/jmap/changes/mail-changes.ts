/** The /changes methods and pushed states of Mailbox, Thread and Email (RFC 8621 1.5, 2.2, 3.2, 4.3). */

import { openEmails } from '../../mailbox/account/emails.ts';
import { NO_COUNTS } from '../../store/emails/emails.ts';
import { MethodError } from '../core/errors.ts';
import { jmapLimits } from '../core/limits.ts';
import { defineJmapMethod, type JmapMethod, MAIL, type PushedType } from '../core/method.ts';
import { changesArguments } from '../core/query.ts';
import { mailboxOutline } from '../mailboxes/outline.ts';

const mailboxChanges = defineJmapMethod('Mailbox/changes', {
  capability: MAIL,
  arguments: changesArguments,
  async run({ sinceState, maxChanges }, context) {
    const emails = await openEmails(context.account, context.mailbox.id);
    const found = await emails.mailboxChanges(await mailboxOutline(context), sinceState, pageSize(maxChanges));
    const { hasOnlyCounts, ...changes } = known(found);
    return { oldState: sinceState, ...changes, updatedProperties: hasOnlyCounts ? Object.keys(NO_COUNTS) : null };
  },
});

const TYPES = ['Mailbox', 'Thread', 'Email', 'EmailDelivery'] as const;

export const mailChanges: readonly JmapMethod[] = [mailboxChanges, loggedChanges('Thread'), loggedChanges('Email')];

export const mailTypes: readonly PushedType[] = TYPES.map((name) => ({
  name,
  capability: MAIL,
  async state(context, last) {
    const emails = await openEmails(context.account, context.mailbox.id, 'recent');
    return name === 'Mailbox' ? await emails.mailboxState(last ?? (await mailboxOutline(context))) : emails.state(name);
  },
}));

function loggedChanges(type: 'Thread' | 'Email'): JmapMethod {
  return defineJmapMethod(`${type}/changes`, {
    capability: MAIL,
    arguments: changesArguments,
    async run({ sinceState, maxChanges }, { account, mailbox }) {
      const emails = await openEmails(account, mailbox.id, 'recent');
      // Emails that are not indexed yet will appear as changes too. The index is extended until there are some to
      // report, because `hasMoreChanges` requires progress.
      for (; ; await emails.extend()) {
        const changes = {
          oldState: sinceState,
          ...known(await emails.changes(type, sinceState, pageSize(maxChanges))),
        };
        if (emails.isComplete()) return changes;
        if (changes.newState !== sinceState) return { ...changes, hasMoreChanges: true };
      }
    },
  });
}

function pageSize(maxChanges: number | null): number {
  return Math.min(maxChanges ?? Infinity, jmapLimits.pageIds);
}

function known<T>(changes: T | undefined): T {
  if (changes !== undefined) return changes;
  throw new MethodError(
    'cannotCalculateChanges',
    'Cannot calculate the changes: the state is unknown or too old. Fetch the records again.',
  );
}
