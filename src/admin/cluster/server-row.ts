/** A clustered mailbox server as Get-ClusteredMailboxServerStatus prints it, and Move-… after the move. */
import { present } from '../../base/assert.ts';
import { abbreviatedList } from '../../base/problem.ts';
import { reachableHosts } from '../cluster-facts.ts';
import type { Column, Row } from '../command.ts';
import { replicationNames } from '../network-facts.ts';
import { type ClusteredMailboxServer, storageGroupsOf } from '../objects.ts';
import { protectionOf } from '../protection/protection.ts';
import { shownAddresses, spreadColumn } from './floating-addresses.ts';
import { type ServiceFacts, serverStatusOf } from './service-state.ts';

const MOST_NAMED = 3;

export const serverColumns: readonly Column[] = [
  { name: 'Identity', type: 'text', description: 'The clustered mailbox server.' },
  { name: 'ClusteredMailboxServerName', type: 'text', description: 'The name that clients connect to.' },
  {
    name: 'State',
    type: 'text',
    description: 'Online, Partially Online, Online Pending, Offline, Offline Pending or Failed.',
  },
  {
    name: 'OperationalMachines',
    type: 'list',
    description: 'Its reachable machines, marked <Active>, <Quorum Owner> and <Maintenance> where applicable.',
  },
  {
    name: 'Addresses',
    type: 'list',
    description: 'Its floating IP addresses, each with the machine that holds it; see Set-ClusteredMailboxServer.',
  },
  spreadColumn,
  {
    name: 'FailedResources',
    type: 'list',
    description: 'Storage groups that users cannot reach, with the cause and the next step.',
  },
  { name: 'Protection', type: 'list', description: 'Whether the new mail of its storage groups is on two machines.' },
  { name: 'OperationalReplicationHostNames', type: 'list', description: 'Replication host names that respond.' },
  { name: 'FailedReplicationHostNames', type: 'list', description: 'Replication host names that do not respond.' },
  { name: 'InUseReplicationHostNames', type: 'list', description: 'Replication host names currently in use.' },
];

export const serverTable: readonly string[] = ['Identity', 'State', 'OperationalMachines'];

export function serverRow(facts: ServiceFacts, server: ClusteredMailboxServer): Row {
  const status = present(serverStatusOf(facts, server.name), 'A server that was found in the register has a status');
  const reachable = reachableHosts(facts);
  const machines = server.record.redundantMachines;
  const operational = machines.filter((machine) => reachable.has(machine));
  const names = replicationNames(facts.networks, facts.hosts, machines);
  return {
    Identity: server.name,
    ClusteredMailboxServerName: server.name,
    State: status.state,
    OperationalMachines: status.operationalMachines,
    Addresses: shownAddresses(server.record),
    SpreadAddresses: server.record.shares !== undefined,
    FailedResources: status.failedResources,
    Protection: protectionLines(facts, server),
    OperationalReplicationHostNames: names?.operational ?? operational,
    FailedReplicationHostNames: names?.failed ?? machines.filter((machine) => !reachable.has(machine)),
    // Replication needs two hosts, so a single name is not in use.
    InUseReplicationHostNames: names?.inUse ?? (operational.length > 1 ? operational : []),
  };
}

/** Storage groups in the same state share a line. */
function protectionLines(facts: ServiceFacts, { name }: ClusteredMailboxServer): readonly string[] {
  const groups = storageGroupsOf(facts.document).filter(({ server }) => server === name);
  return [...Map.groupBy(groups, (group) => protectionOf(facts, group).summary)].map(([summary, alike]) => {
    const names = alike.map(({ shownName }) => shownName);
    return alike.length === groups.length ? summary : `${abbreviatedList(names, MOST_NAMED)}: ${summary}`;
  });
}
