/**
 * The health check FloatingAddresses: another node could take over each address. Addresses that are spread also have a
 * holder that clients reach, and no node lacks its part for longer than the return of an address takes.
 */
import { SECOND_MS } from '../../base/units.ts';
import { type AddressOwner, addressOwners } from '../../cluster/addresses/address-owners.ts';
import { countHeld, sharesOf } from '../../cluster/addresses/address-shares.ts';
import { isFrontEnd } from '../../cluster/addresses/front-end-state.ts';
import { isInMaintenance } from '../../cluster/register/configuration/node-maintenance.ts';
import { member } from '../../cluster/register/register-document.ts';
import type { CheckResult } from '../check-result.ts';
import { askStrandedAddresses } from '../cluster/address-checks.ts';
import { type ClusterFacts, reachableHosts } from '../cluster-facts.ts';
import type { AdminContext, HostCondition } from '../context.ts';
import { joined } from './replication-checks.ts';

/** A move that is due takes one change of the register. */
const OVERDUE_MS = 10 * SECOND_MS;

export async function floatingAddressChecks(
  context: AdminContext,
  facts: ClusterFacts,
  conditions: readonly HostCondition[],
): Promise<readonly CheckResult[]> {
  const owners = addressOwners(facts.document).filter(([, { addresses = [] }]) => addresses.length > 0);
  if (owners.length === 0) return [];
  const stranded = await askStrandedAddresses(context, facts);
  const ofSpread = owners
    .filter(([, { shares }]) => shares !== undefined)
    .flatMap(([name, owner]) => [...holderFaults(facts, owner), ...balanceFaults(facts, conditions, name, owner)]);
  const error = joined([...stranded.map(({ text }) => text), ...ofSpread]);
  return [{ server: context.hostName, check: 'FloatingAddresses', error }];
}

function holderFaults(facts: ClusterFacts, owner: AddressOwner): readonly string[] {
  return sharesOf(owner).flatMap(({ addresses, holder }) => {
    if (holder === undefined) return `no node holds ${addresses.join(', ')}`;
    const outage = outageOf(facts, holder);
    return outage === undefined ? [] : `clients cannot reach ${addresses.join(', ')} on ${holder}: ${outage}`;
  });
}

function balanceFaults(
  facts: ClusterFacts,
  conditions: readonly HostCondition[],
  name: string,
  owner: AddressOwner,
): readonly string[] {
  const shares = sharesOf(owner);
  const nodes = facts.hosts
    .filter((report) => isFrontEnd(report) && owner.redundantMachines.includes(report.host))
    .map(({ host }) => host);
  return nodes.flatMap((node) => {
    const crowded = nodes.find((other) => countHeld(shares, other) - countHeld(shares, node) > 1);
    const { awaitedShares = [], addressFault } = conditions.find(({ host }) => host === node) ?? {};
    const isOnItsWay = awaitedShares.some((each) => each.owner === name && each.dueInMs > -OVERDUE_MS);
    if (crowded === undefined || isOnItsWay || isInMaintenance(facts.document, node)) return [];
    const together = shares.flatMap(({ holder, addresses }) => (holder === crowded ? addresses : []));
    const why = outageOf(facts, node) ?? addressFault ?? 'check its link to the clients and to the other nodes';
    return `${together.join(', ')} stay together on ${crowded} because ${node} does not take its part: ${why}`;
  });
}

function outageOf(facts: ClusterFacts, host: string): string | undefined {
  if (!reachableHosts(facts).has(host)) return 'it does not answer';
  const isClosed = member(facts.document.nodes, host)?.door === 'closed';
  return isClosed ? 'its front ends do not respond, or its link to the clients is down' : undefined;
}
