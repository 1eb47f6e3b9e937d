/** Finds the external recipients that count against a sender's limits, although she has not named them. */
import type { CopyFinder } from '../copy-api/client/copy-finder.ts';
import { tryActive } from '../copy-api/client/try-active.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { senderMethods } from '../copy-api/mailflow/sender-methods.ts';
import { deliveryLimits } from '../mail/transit/delivery.ts';
import { addressIn } from '../mail/transit/recipient-reference.ts';
import { listedMailbox } from './locator.ts';

/**
 * The external addresses that local recipients reach by groups and forwardings, across storage groups. It does not wait
 * for a storage group: a recipient that is missed here is counted before the message leaves.
 */
export async function askForExternalTargets(
  finders: readonly CopyFinder[],
  recipients: readonly string[],
  isOurs: (address: string) => boolean,
): Promise<readonly string[]> {
  const seen = new Set(recipients);
  let local = [...seen];
  for (let round = 0; round < directoryLimits.maxTargetRounds && local.length > 0; round++) {
    const byFinder = Map.groupBy(local, (recipient) => listedMailbox(finders, addressIn(recipient))?.finder);
    const responses = await Promise.all([...byFinder].map(([finder, some]) => askForTargets(finder, some)));
    const found = [...new Set(responses.flat()).difference(seen)].slice(0, deliveryLimits.maxRecipients);
    for (const target of found) seen.add(target);
    local = found.filter((target) => isOurs(addressIn(target)));
  }
  return [...seen.difference(new Set(recipients))].filter((target) => !isOurs(addressIn(target)));
}

async function askForTargets(finder: CopyFinder | undefined, all: readonly string[]): Promise<readonly string[]> {
  // Skip the mailboxes that the copy has already reported as forwarding nothing, which is most of them.
  const recipients = all.filter((recipient) => finder?.active()?.takingEverything.has(addressIn(recipient)) === false);
  if (recipients.length === 0) return [];
  return (await tryActive(finder, senderMethods.targets, { recipients }))?.recipients ?? [];
}
