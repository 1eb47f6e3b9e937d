/** New-StorageGroup: adds a log and database while the cluster runs, with copies on the machines of its server. */

import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { assignStorageGroup } from '../../../cluster/register/configuration/configuration-changes.ts';
import { maintenanceLast } from '../../../cluster/register/configuration/node-maintenance.ts';
import type { RegisterDocument } from '../../../cluster/register/register-document.ts';
import { declareCommand } from '../../command.ts';
import { type ClusteredMailboxServer, findServer } from '../../objects.ts';
import { machineList, name } from '../../parameters/schemas.ts';
import { nodesForNewGroup } from '../../placement/place-copies.ts';
import { sharedStorageOf, sharedStorageParameters } from '../shared-storage.ts';
import { machinesNamed, makeStorageGroup, refuseTaken } from '../storage-group-list.ts';
import { copyCount, newStorageGroupName } from '../storage-parameters.ts';

export const newStorageGroup = declareCommand({
  name: 'New-StorageGroup',
  synopsis: 'Creates a storage group.',
  description:
    'Creates a storage group with a copy on each redundant machine of its server, without downtime. It is active on the first machine; -Machines sets which machines get a copy and in which order. With -Copies the cluster chooses that many of them by space and load, in different sites and racks (Set-ClusterNode). Its machines must be reachable. No mail client or sender is disconnected. It takes new mailboxes from then on. If the command is interrupted, run it again.',
  parameters: () =>
    z.strictObject({
      Identity: newStorageGroupName('Its name.'),
      Server: name('The clustered mailbox server; required only if there are several.').optional(),
      Machines: machineList
        .describe('The machines that get a copy; the first is active. Default: all redundant machines.')
        .optional(),
      Copies: copyCount('The number of copies, including the active one. The cluster chooses their machines.'),
      ReplicationMode: z
        .enum(['sync', 'sync-strict', 'async'])
        .default('sync')
        .describe('When a change counts as committed.'),
      ...sharedStorageParameters(),
    }),
  aliases: { Name: 'Identity' },
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Create storage group ${identity}` },
  examples: [
    { line: 'New-StorageGroup Sales -Copies 2', what: 'Creates one on two lightly loaded nodes in different racks.' },
    {
      line: "New-StorageGroup 'Second Storage Group' -Machines mbx01-node2,mbx01-node1",
      what: 'Creates one that is active on the second node, to spread the load.',
    },
  ],
  handler: async (context, parameters) => {
    const { Identity: storageGroup, ReplicationMode: mode } = parameters;
    const document = await context.register();
    await refuseTaken(context, document, storageGroup);
    const server = serverFor(document, parameters.Server);
    const among =
      parameters.Machines === undefined ? machinesOf(document, server) : machinesNamed(context, parameters.Machines);
    const shared = sharedStorageOf(storageGroup, parameters);
    const { Copies: count } = parameters;
    if (count !== undefined && shared !== undefined)
      throw new Problem(
        'ParameterInvalid',
        `Cannot create storage group ${storageGroup}: shared storage has no copies. Omit -Copies; -Machines names the hosts that reach it.`,
      );
    const copies = count === undefined ? among : await nodesForNewGroup(context, storageGroup, { count, among });
    if (count !== undefined) context.reportProgress(`${storageGroup} gets its copies on ${copies.join(', ')}`);
    await makeStorageGroup(context, { name: storageGroup, copies, mode, shared }, [
      (each) => assignStorageGroup(each, server.name, storageGroup),
    ]);
    context.reportProgress(`${copies[0] ?? ''} serves ${server.name}\\${storageGroup}`);
  },
});

/** The first machine gets the active copy, so nodes in maintenance come last. */
function machinesOf(document: RegisterDocument, { record }: ClusteredMailboxServer): readonly string[] {
  return maintenanceLast(document, record.redundantMachines);
}

/** Problem('ParameterInvalid' | 'ClusteredMailboxServerNotFound') */
function serverFor(document: RegisterDocument, identity: string | undefined): ClusteredMailboxServer {
  const [only = '', ...others] = Object.keys(document.clusteredMailboxServers);
  if (identity === undefined && others.length > 0) {
    const names = [only, ...others].join(', ');
    throw new Problem(
      'ParameterInvalid',
      `Cannot choose a server: there are several (${names}). Choose one with -Server.`,
    );
  }
  return findServer(document, identity ?? only);
}
