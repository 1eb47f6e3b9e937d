/** A clustered mailbox server as Get-ClusteredMailboxServerStatus prints it, and Move-… after the move. */
import { present } from '../../base/assert.ts';
import { reachableHosts } from '../cluster-facts.ts';
import type { Column, Row } from '../command.ts';
import { replicationNames } from '../network-facts.ts';
import type { ClusteredMailboxServer } from '../objects.ts';
import { shownAddresses } from './floating-addresses.ts';
import { type ServiceFacts, serverStatusOf } from './service-state.ts';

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
  {
    name: 'FailedResources',
    type: 'list',
    description: 'Storage groups that users cannot reach, with the cause and the next step.',
  },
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
    FailedResources: status.failedResources,
    OperationalReplicationHostNames: names?.operational ?? operational,
    FailedReplicationHostNames: names?.failed ?? machines.filter((machine) => !reachable.has(machine)),
    // Replication takes two: one name alone is not in use.
    InUseReplicationHostNames: names?.inUse ?? (operational.length > 1 ? operational : []),
  };
}
