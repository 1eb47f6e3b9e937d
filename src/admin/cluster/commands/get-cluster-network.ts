/** Get-ClusterNetwork: the networks of the cluster, and which of them work, by the heartbeats of its hosts. */
import { networkStatus } from '../../../cluster/networks/network-status.ts';
import { declareCommand } from '../../command.ts';
import { heartbeatReports } from '../../network-facts.ts';

export const getClusterNetwork = declareCommand({
  name: 'Get-ClusterNetwork',
  synopsis: 'Shows the cluster networks and their state.',
  description:
    "Shows each network's role, priority, hosts and heartbeat state: Up, Down, Partitioned (only some hosts reach each other) or Unknown (no heartbeats are sent). Losing a network causes no failover: connections use the next one.",
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Name', type: 'text', description: 'The network.' },
    { name: 'Role', type: 'text', description: 'private (between nodes), public (clients) or mixed (both).' },
    { name: 'Priority', type: 'number', description: 'Connections use the lowest number that is up.' },
    { name: 'State', type: 'text', description: 'Up, Partitioned, Down or Unknown.' },
    { name: 'Addresses', type: 'list', description: 'Its hosts and their addresses.' },
    { name: 'Heartbeat', type: 'text', description: 'The interval, and how many may be missed in a row.' },
    { name: 'Faults', type: 'list', description: 'Which hosts cannot reach which.' },
  ],
  table: ['Name', 'Role', 'Priority', 'State', 'Faults'],
  examples: [{ line: 'Get-ClusterNetwork', what: 'Shows whether every network between the hosts works.' }],
  handler: async (context) => {
    const heard = heartbeatReports(await context.hostReports());
    return [...context.networks.networks]
      .sort((one, other) => one.priority - other.priority)
      .map((network) => {
        const { state, faults } = networkStatus(network, heard);
        const { intervalMs, toleratedMissed } = network.heartbeat;
        return {
          Name: network.name,
          Role: network.role,
          Priority: network.priority,
          State: state,
          Addresses: Object.entries(network.addresses).map(([host, address]) => `${host} ${address}`),
          Heartbeat: network.role === 'public' ? null : `${intervalMs} ms x ${toleratedMissed}`,
          Faults: faults,
        };
      });
  },
});
