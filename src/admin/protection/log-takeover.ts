/** What the witness log means for a forced activation, which first fetches what that log has. */
import { HAS_ALL_CHANGES } from '../../cluster/decisions/failover.ts';
import { type ClusterFacts, reachableHosts, reportOf, viewOf } from '../cluster-facts.ts';
import type { HostCondition } from '../context.ts';
import type { StorageGroup } from '../objects.ts';
import { protectionOf } from './protection.ts';

/**
 * What activating `copy` would lose, without a full stop. `ownLoss` says that for the copy alone. A copy that can use
 * the log takes over without a command, so an administrator who asks often has a log that fails.
 */
export function lossWithLog(
  facts: ClusterFacts,
  group: StorageGroup,
  copy: string,
  { ownLoss, conditions }: { readonly ownLoss: string; readonly conditions: readonly HostCondition[] },
): string {
  const keeper = group.record.witnessLog?.keeper;
  if (keeper === undefined || group.record.inSync.includes(copy)) return ownLoss;
  if (viewOf(facts, group.name, copy)?.isRestoredToPoint) return ownLoss;
  const log = `the witness log on ${keeper}`;
  const isCovered = protectionOf(facts, group).coveredCopies.includes(copy);
  if (!reachableHosts(facts).has(keeper)) {
    const next = isCovered ? `has the rest: start ${keeper} instead, and nothing is lost` : 'may have some of the rest';
    return `${ownLoss}; ${log}, which does not answer, ${next}`;
  }
  if (!isCovered) return `${ownLoss}; it first fetches what it can from ${log}, which may lack the latest changes`;
  const isWiped = conditions.find(({ host }) => host === keeper)?.keeper?.logs === 0;
  const fault = isWiped ? `${keeper} has no log` : fetchFault(facts, group, copy);
  if (fault !== undefined) return `${ownLoss}; ${log} should have the rest, but cannot be used (${fault})`;
  return `nothing is lost if it can read ${log}, which has every acknowledged change that it lacks`;
}

/** After a failed fetch, the copy's host reports that it waits because only the in-sync copies are complete. */
function fetchFault(facts: ClusterFacts, { name }: StorageGroup, copy: string): string | undefined {
  return reportOf(facts, name, copy)?.waitReason?.split(`${HAS_ALL_CHANGES}. `)[1];
}
