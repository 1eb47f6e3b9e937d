/** Remove-ClusterNode: evicts a host, running or not (../eviction.ts). */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { hostNotFound, sameName } from '../../objects.ts';
import { flag, force, name } from '../../parameters/schemas.ts';
import { consequencesOf, evict, planEviction } from '../eviction.ts';
import { describePlaces, nodesOf } from '../quorum.ts';
import { witnessParameters } from '../quorum-parameters.ts';

export const removeClusterNode = declareCommand({
  name: 'Remove-ClusterNode',
  synopsis: 'Evicts a host from the cluster.',
  description:
    "Removes the node's copies, then its vote, then its entry in every holdfast.yaml, without downtime; the node itself may be down. To put another machine in its place, use New-ClusterToken -Replace instead. Its copies are replaced in the background, where another node has no copy of that storage group yet, and the witness log keeps counting until a new copy is in sync. -WhatIf says where mail will be. If an even number of nodes remains, a witness votes again: the configured one, -WitnessShare or -WitnessHost. A witness whose vote no longer counts can be evicted without naming another. You cannot evict an active node, one with the last in-sync copy, or the last front end for users or mail. While a storage group has no active copy, you also cannot evict the keeper of its witness log, or a node that could take over with that log. No files are deleted on it; its service stops and will not start on that folder again. A node that is down finds out when it returns. If the command is interrupted, run it again.",
  parameters: () =>
    z.strictObject({
      Identity: name('The name of the host.'),
      ...witnessParameters,
      NoReplacement: flag('Its copies are not replaced on other nodes, and no witness log is kept for them.'),
      Force: force,
    }),
  permission: 'Server Administrator',
  change: {
    asks: true,
    describe: ({ Identity: identity }) => `Evict ${identity} from the cluster`,
    consequence: async (context, parameters) => {
      const plan = await planEviction(context, await hostCalled(context, parameters.Identity), parameters);
      const votes = plan.places === undefined ? 'the votes stay' : `the votes are then ${describePlaces(plan.places)}`;
      return [votes, ...consequencesOf(plan)].join('. ');
    },
  },
  examples: [
    { line: 'Remove-ClusterNode mbx01-node2', what: 'Evicts a node, for example after losing its disk.' },
    {
      line: 'Remove-ClusterNode mbx01-node3 -WitnessShare /mnt/witness',
      what: 'Goes back from three nodes to two and a share.',
    },
  ],
  handler: async (context, parameters) => {
    await evict(context, await planEviction(context, await hostCalled(context, parameters.Identity), parameters));
  },
});

/** Problem('HostNotFound') */
async function hostCalled(context: AdminContext, identity: string): Promise<string> {
  const { hosts } = context.configuration;
  const names = [...new Set([...hosts.map((host) => host.name), ...nodesOf(await context.acceptorReports())])];
  const found = sameName(names, identity);
  if (found !== undefined) return found;
  throw hostNotFound(identity, names);
}
