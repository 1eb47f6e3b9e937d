/** Get-Cluster: the cluster-wide settings, and the nodes that have not applied them yet. */

import { obeyedTimes, slowToObey } from '../../../cluster/register/failover/takeover-times.ts';
import { formatLevelOf, membersOf } from '../../../cluster/register/format-level.ts';
import { usualTimes } from '../../../cluster/timing.ts';
import { declareCommand } from '../../command.ts';
import { printSeconds } from '../../parameters/quantities.ts';
import { shownAddresses, spreadColumn } from '../floating-addresses.ts';

export const getCluster = declareCommand({
  name: 'Get-Cluster',
  synopsis: 'Shows the cluster-wide settings.',
  description:
    'TakeoverTime is the failover timeout: how long hosts wait before taking over from an unresponsive one. Each host reports the value it uses; while they differ, the longer one applies.',
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Identity', type: 'text', description: 'The cluster name, as in holdfast.yaml.' },
    { name: 'Nodes', type: 'list', description: 'Hosts that have or can have copies.' },
    { name: 'TakeoverTime', type: 'text', description: 'The failover timeout from Set-Cluster, or the default.' },
    {
      name: 'ObeyedTimes',
      type: 'list',
      description: "Each node's takeover time and lease duration.",
    },
    { name: 'NotYetObeyedBy', type: 'list', description: 'Nodes that have not applied TakeoverTime yet.' },
    { name: 'WitnessLog', type: 'boolean', description: 'Whether a witness host keeps the log while a node is off.' },
    { name: 'FormatLevel', type: 'number', description: 'The level that the cluster writes.' },
    { name: 'Addresses', type: 'list', description: 'Its floating IP addresses, each with the host that holds it.' },
    spreadColumn,
  ],
  table: ['Nodes', 'TakeoverTime', 'NotYetObeyedBy', 'FormatLevel', 'WitnessLog'],
  examples: [{ line: 'Get-Cluster -Format List', what: 'Shows which hosts have applied a change.' }],
  handler: async (context) => {
    const document = await context.register();
    const obeyed = Object.entries(obeyedTimes(document)).map(
      ([host, { graceMs, leaseMs }]) => `${host} ${printSeconds(graceMs)} (lease ${printSeconds(leaseMs)})`,
    );
    return [
      {
        Identity: document.clusterId,
        Nodes: membersOf(document),
        TakeoverTime: printSeconds(document.takeoverMs ?? usualTimes.graceMs),
        ObeyedTimes: obeyed,
        NotYetObeyedBy: slowToObey(document),
        WitnessLog: document.keepsWitnessLogs === true,
        FormatLevel: formatLevelOf(document),
        Addresses: shownAddresses(document.clusterAddresses ?? {}),
        SpreadAddresses: document.clusterAddresses?.shares !== undefined,
      },
    ];
  },
});
