/** A user lists, reads and releases her own spam in the quarantine (copy-api/mailboxes/own-quarantine-methods.ts). */
import * as v from 'valibot';
import { isProblem, Problem, temporaryProblem } from '../../../base/problem.ts';
import type { Method } from '../../../base/wire/method.ts';
import { tryActive } from '../../../copy-api/client/try-active.ts';
import { directoryLimits } from '../../../copy-api/limits.ts';
import {
  heldId,
  heldSearch,
  ownQuarantineMethods as methods,
  type QuarantineRecipient,
} from '../../../copy-api/mailboxes/own-quarantine-methods.ts';
import { action, type Visit } from './action.ts';

export const quarantineActions = {
  /** It asks only the user's own storage group. */
  'has-quarantine': action({}, async (visit) => ({
    isInUse: visit.settings().showsQuarantine && Boolean((await scopeOf(visit))?.mailbox),
  })),
  quarantine: action({ search: v.optional(heldSearch) }, async (visit, { search = '' }) => {
    const { found, isComplete, isInUse } = await askQuarantines(visit, methods.list, { search });
    const newest = found.toSorted((one, other) => other.acceptedMs - one.acceptedMs);
    const messages = newest.slice(0, directoryLimits.ownQuarantined);
    return { messages, isCut: messages.length < found.length, isComplete, isInUse };
  }),
  'preview-quarantined': action({ id: heldId }, async (visit, given) =>
    onlyOne(await askQuarantines(visit, methods.preview, given)),
  ),
  'release-quarantined': action({ id: heldId }, async (visit, given) => {
    onlyOne(await askQuarantines(visit, methods.release, given));
    visit.log('a message was released from the spam quarantine', { identity: given.id });
  }),
};

/** Problem('PermissionDenied' | 'FormatLevelTooLow') */
async function scopeOf({ mailbox, settings }: Visit) {
  if (!settings().showsQuarantine)
    throw new Problem('PermissionDenied', 'Cannot open the quarantine: only administrators may. Ask one of them.');
  return await mailbox.read(methods.scope, {}).catch((error: unknown) => {
    if (!isProblem(error, 'UnknownMethod') && !isProblem(error, 'FormatLevelTooLow')) throw error;
    const message = 'Cannot open the quarantine: the upgrade of the server is not finished. Ask your administrator.';
    throw new Problem('FormatLevelTooLow', message);
  });
}

async function askQuarantines<Q extends { readonly recipient: QuarantineRecipient }, T>(
  visit: Visit,
  method: Method<Q, { readonly searched: readonly string[]; readonly found: readonly T[] }>,
  request: NoInfer<Omit<Q, 'recipient'>>,
) {
  const scope = await scopeOf(visit);
  if (scope === null) return { found: [], isComplete: true, isInUse: false };
  const { recipient, mailbox } = scope;
  const responses = await Promise.all(
    visit.finders.map((finder) => tryActive(finder, method, { ...request, recipient } as Q)),
  );
  // While the quarantine mailbox moves, all storage groups may respond without it.
  const isFound = mailbox === null || responses.some((each) => each?.searched.includes(mailbox));
  const found = responses.flatMap((each) => each?.found ?? []);
  return { found, isComplete: isFound && !responses.includes(undefined), isInUse: mailbox !== null };
}

/** Another user's message, and one that is held for another cause, look like one that has left. */
function onlyOne<T>({ found: [first], isComplete }: { found: T[]; isComplete: boolean }): T {
  if (first !== undefined) return first;
  if (!isComplete)
    throw temporaryProblem('Busy', 'Cannot reach the spam quarantine: a storage group does not respond.');
  throw new Problem(
    'NotQuarantined',
    'This message is no longer in your quarantine: it was released or deleted, or has expired.',
  );
}
