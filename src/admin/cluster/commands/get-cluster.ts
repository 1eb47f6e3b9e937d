/** Get-Cluster: what holds for the whole cluster, and who does not obey it yet. */
import { z } from 'zod';
import { formatLevelOf, membersOf } from '../../../cluster/register/format-level.ts';
import { obeyedTimes, slowToObey } from '../../../cluster/register/takeover-times.ts';
import { usualTimes } from '../../../cluster/timing.ts';
import { declareCommand } from '../../command.ts';
import { printSeconds } from '../../quantities.ts';
import { shownAddresses } from '../moving-addresses.ts';

export const getCluster = declareCommand({
  name: 'Get-Cluster',
  synopsis: 'Shows the settings of the whole cluster.',
  description:
    'TakeoverTime is for how long hosts watch a silent one before they take over from it. Each host says what it obeys; while that is not the same everywhere, the longer time holds.',
  parameters: () => z.strictObject({}),
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Identity', type: 'text', description: 'Of the cluster, as in holdfast.yaml.' },
    { name: 'Nodes', type: 'list', description: 'Hosts that have copies or may get them.' },
    { name: 'TakeoverTime', type: 'text', description: 'As Set-Cluster set it, or as by default.' },
    {
      name: 'ObeyedTimes',
      type: 'list',
      description: 'Of each node: its takeover time, and how long its lease lasts.',
    },
    { name: 'NotYetObeyedBy', type: 'list', description: 'Nodes that are still on their way to TakeoverTime.' },
    { name: 'FormatLevel', type: 'number', description: 'At which the cluster writes.' },
    { name: 'Addresses', type: 'list', description: 'Its own, and the host that has them.' },
  ],
  table: ['Nodes', 'TakeoverTime', 'NotYetObeyedBy', 'FormatLevel'],
  examples: [{ line: 'Get-Cluster -Format List', what: 'Shows, after a change, which hosts obey it.' }],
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
        FormatLevel: formatLevelOf(document),
        Addresses: shownAddresses(document.clusterAddresses ?? {}),
      },
    ];
  },
});
