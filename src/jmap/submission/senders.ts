/** Finds the mailboxes and groups whose addresses a user may send from. Only a front end reaches them all. */
import * as v from 'valibot';
import { defineMethod, type ResponseOf } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { mailboxGuid } from '../../copy-api/copy-protocol.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { senderSchema, submissionMethods } from '../../copy-api/mailflow/submission-methods.ts';
import { membershipsOf } from '../../directory/group-membership.ts';

/** The user is among the senders. `isComplete` is false if a storage group did not respond. */
export const sendersMethod = defineMethod('jmap-senders', {
  callers: ['mailbox'],
  timeoutMs: 20_000,
  request: mailboxGuid,
  response: v.object({ senders: v.array(senderSchema), isComplete: v.boolean() }),
});

export async function findSenders(
  finders: readonly CopyFinder[],
  userGuid: string,
): Promise<ResponseOf<typeof sendersMethod>> {
  const { paths, isComplete } = await membershipsOf(finders, [userGuid]);
  const request = { userGuid, holders: [userGuid, ...paths.keys()].slice(0, directoryLimits.guidsAtOnce) };
  const found = await Promise.all(finders.map((finder) => tryActive(finder, submissionMethods.senders, request)));
  return { senders: found.flatMap((each) => each ?? []), isComplete: isComplete && !found.includes(undefined) };
}
