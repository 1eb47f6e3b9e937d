/** The health check that accounts have limits on recipients in other domains, and that none has reached its limit. */

import { abbreviatedList, isProblem } from '../../base/problem.ts';
import { recipientMethods } from '../../copy-api/recipients/recipient-methods.ts';
import { advisedSendingLimits } from '../../settings/transport-settings.ts';
import type { CheckResult } from '../check-result.ts';
import { type ClusterFacts, isServing } from '../cluster-facts.ts';
import type { AdminContext } from '../context.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';

const MOST_NAMED = 10;

/** One check for each clustered mailbox server. */
export async function sendingLimitChecks(context: AdminContext, facts: ClusterFacts): Promise<readonly CheckResult[]> {
  const { document } = facts;
  const error = document.transport?.sendingLimits === undefined ? advice() : await limitedFault(context, facts);
  return Object.keys(document.clusteredMailboxServers).map((server) => ({ server, check: 'SendingLimits', error }));
}

function advice(): string {
  const { recipientsPerHour, recipientsPerDay } = advisedSendingLimits;
  return `a compromised account could send without limit: run Set-TransportConfig -ExternalRecipientsPerHour ${recipientsPerHour} -ExternalRecipientsPerDay ${recipientsPerDay}, or give 0 for no limit`;
}

async function limitedFault(context: AdminContext, facts: ClusterFacts): Promise<string | undefined> {
  const addresses: string[] = [];
  // Sequential, because each request reads the register, which must stay free for lease renewals.
  for (const group of storageGroupsOf(facts.document))
    if (isServing(facts, group)) addresses.push(...(await limitedIn(context, group)));
  if (addresses.length === 0) return undefined;
  return `the limit of recipients in other domains was reached by ${abbreviatedList(addresses.sort(), MOST_NAMED)}: if an account is compromised, lock it and hold its mail with Set-Mailbox -AccountDisabled:true`;
}

/** A storage group that cannot be queried now does not fail this check. */
async function limitedIn(context: AdminContext, group: StorageGroup): Promise<readonly string[]> {
  try {
    return (await context.askActiveCopy(group.name, recipientMethods.limitedAccounts, undefined)).addresses;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return [];
  }
}
