/**
 * Whether an account may submit a message: it is not locked, and its limits have room for the external recipients.
 * These include the ones behind groups and an administrator's forwarding. What only the delivery reveals, such as a
 * redirect by a script, is counted before it leaves (sending/clearance.ts).
 */
import { present } from '../../base/assert.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { senderMethods } from '../../copy-api/mailflow/sender-methods.ts';
import { askForExternalTargets } from '../../directory/sending-limits.ts';
import { type Delivery, deliveryLimits } from '../../mail/transit/delivery.ts';
import { trackingIdOf } from '../../mail/transit/tracking.ts';
import type { SendingLimits } from '../../settings/transport-settings.ts';
import { type Reply, replies } from '../replies.ts';
import type { IncomingMessage } from './acceptance.ts';

export interface SubmissionRules {
  readonly limits: () => SendingLimits;
  readonly finders: () => readonly CopyFinder[];
  readonly isOurs: (address: string) => boolean;
}

/** Undefined if the account may send, and the recipients were counted, or if no copy can decide that now. */
export async function refusalOfSubmission(
  { login, recipients, submission: stored }: IncomingMessage,
  delivery: Delivery,
  rules: SubmissionRules,
): Promise<Reply | undefined> {
  if (login === undefined) return undefined;
  const [finders, limits] = [rules.finders(), rules.limits()];
  // Use the account's storage group, not the recipients': mail for a contact leaves through any group that is served.
  const finder = finders.find(({ storageGroup }) => storageGroup === login.storageGroup);
  const direct = new Set(recipients.flatMap(({ address, isOutgoing }) => (isOutgoing ? address : [])));
  const local = recipients.flatMap(({ address, isOutgoing }) => (isOutgoing ? [] : address));
  const targets = await askForExternalTargets(finders, local, rules.isOurs);
  // Without local recipients nothing can lead to the same address again, so the store need not remember addresses.
  const named = local.length === 0 ? [] : [...direct, ...targets].slice(0, deliveryLimits.maxRecipients);
  const submission = {
    deliveryId: delivery.deliveryId.toString('hex'),
    otherRecipients: local.length === 0 ? direct.size : 0,
  };
  const request = {
    guid: present(login.guid, 'A login has a GUID'),
    messageKey: trackingIdOf(delivery),
    recipients: named,
    submission,
    limits,
    isTrial: stored?.isTrial,
  };
  // Without a response the message goes into the hub's queue as usual. That lets at most one message per connection
  // through, because the next recipient needs an active copy again (directory/outbound-route.ts).
  return replyTo((await tryActive(finder, senderMethods.count, request))?.verdict ?? 'allowed');
}

function replyTo(verdict: 'allowed' | 'closed' | keyof typeof replies.sendingLimit): Reply | undefined {
  if (verdict === 'allowed') return undefined;
  return verdict === 'closed' ? replies.accountChanged : replies.sendingLimit[verdict];
}
