/** New-ClusteredMailboxServer: adds a server, with its first storage group, that moves and stops independently. */
import { z } from 'zod';
import { MAX_CLUSTERED_MAILBOX_SERVERS } from '../../../cluster/limits.ts';
import { addServer } from '../../../cluster/register/configuration/configuration-changes.ts';
import { declareCommand } from '../../command.ts';
import { findServer, refuseServerName, serverRefused } from '../../objects.ts';
import { machineList, nameOfHost } from '../../parameters/schemas.ts';
import { sharedStorageOf, sharedStorageParameters } from '../../storage/shared-storage.ts';
import { machinesNamed, makeStorageGroup, refuseTaken } from '../../storage/storage-group-list.ts';
import { newStorageGroupName } from '../../storage/storage-parameters.ts';
import { serverColumns, serverRow, serverTable } from '../server-row.ts';
import { gatherServiceFacts } from '../service-state.ts';

export const newClusteredMailboxServer = declareCommand({
  name: 'New-ClusteredMailboxServer',
  synopsis: 'Creates an additional clustered mailbox server.',
  description:
    'Creates a clustered mailbox server and its first storage group on machines of this cluster, without downtime. Servers can be active on different machines, and each is moved, stopped and started separately. Users keep connecting to the same hosts and addresses. Its machines must be reachable. If the command is interrupted, run it again.',
  parameters: () =>
    z.strictObject({
      Identity: nameOfHost('Its name, unique among servers and hosts.'),
      StorageGroup: newStorageGroupName('The name of its first storage group, which is also created.'),
      Machines: machineList
        .describe('The machines that may run it; it starts on the first. Default: all with the mailbox role.')
        .optional(),
      ...sharedStorageParameters(),
    }),
  aliases: { Name: 'Identity', RedundantMachines: 'Machines' },
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Create clustered mailbox server ${identity}` },
  columns: serverColumns,
  table: serverTable,
  examples: [
    {
      line: "New-ClusteredMailboxServer mbx02 -StorageGroup 'Sales' -Machines mbx01-node2,mbx01-node1",
      what: 'Creates a server that runs on the second node and fails over to the first.',
    },
    {
      line: "New-ClusteredMailboxServer mbx02 -StorageGroup 'Sales' -Machines mbx01-node2,mbx01-node1 -SharedStoragePath /mnt/mail/sales -FenceCommand /etc/holdfast/switch-off",
      what: 'The same with one set of files on shared storage.',
    },
  ],
  handler: async (context, { Identity: server, StorageGroup: storageGroup, Machines: wanted, ...storage }) => {
    const document = await context.register();
    await refuseTaken(context, document, storageGroup);
    refuseServerName(context, document, server, 'create');
    if (Object.keys(document.clusteredMailboxServers).length >= MAX_CLUSTERED_MAILBOX_SERVERS)
      throw serverRefused(server, 'create', `the limit of ${MAX_CLUSTERED_MAILBOX_SERVERS} is reached`);
    const nodes = context.configuration.hosts.filter(({ roles }) => roles.includes('mailbox')).map((host) => host.name);
    const redundantMachines = wanted === undefined ? nodes : machinesNamed(context, wanted);
    const shared = sharedStorageOf(storageGroup, storage);
    const group = { name: storageGroup, copies: redundantMachines, mode: 'sync', shared } as const;
    await makeStorageGroup(context, group, [
      (each) => addServer(each, { name: server, storageGroups: [storageGroup], redundantMachines }),
    ]);
    context.reportProgress(`${redundantMachines[0] ?? ''} serves ${server}\\${storageGroup}`);
    const facts = await gatherServiceFacts(context);
    return [serverRow(facts, findServer(facts.document, server))];
  },
});
