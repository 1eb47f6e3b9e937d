/** Enable-StorageGroupCopy: one more copy, on a host that has none of it or on another disk of one that has. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { flag, name, storageGroupIdentity } from '../../schemas.ts';
import { makeCopy } from '../make-copy.ts';
import { dataHostNames, maxBytesPerSecond } from '../seed-order.ts';
import { lagTime } from '../standby-lag.ts';

export const enableStorageGroupCopy = declareCommand({
  name: 'Enable-StorageGroupCopy',
  synopsis: 'Adds a copy of a storage group, on another host or another disk.',
  description:
    'Gives the host a copy of the storage group while everything runs, or, with -CopyLogFolderPath, a second copy on another disk of a host that has one (Local Continuous Replication): it is seeded from the active one, with progress, and joins the in-sync set when it holds everything. With -ReplayLagTime it is a standby copy (Standby Continuous Replication): no mail waits for it, and it takes over only when an administrator says so. Until a new copy is seeded it is Suspended with a comment that says so. An interrupted command is simply given again. In mode sync-strict it is refused, because mail would be refused until the new copy has everything. All files of a copy lie in one folder. A second copy of a host leads when an administrator says so (Restore-StorageGroupCopy -ReplaceLocations), or by itself with -AutomaticActivation.',
  parameters: () =>
    z.strictObject({
      Identity: storageGroupIdentity,
      StandbyMachine: name(
        'The host that gets the copy; it has the role mailbox. Needed without -CopyLogFolderPath; with it, the host that serves is meant unless another one is named.',
      ).optional(),
      CopyLogFolderPath: name(
        'The folder of a second copy on a host that has one: a whole path, on another disk. It is new or empty.',
      ).optional(),
      CopySystemFolderPath: name('As Exchange has it; the same folder as -CopyLogFolderPath.').optional(),
      ReplayLagTime: lagTime(
        'Makes it a standby copy: it gets the log at once and replays it this much later, such as 1.00:00:00 or 12h; 0 is possible, 7 days are the most.',
      ),
      TruncationLagTime: lagTime('How much longer a standby copy keeps its log files; up to 7 days.'),
      AutomaticActivation: flag('The second copy takes over by itself when the first one fails.'),
      SeedingPostponed: flag('Leaves the seed to a later Update-StorageGroupCopy.'),
      MaxBytesPerSecond: maxBytesPerSecond,
      DataHostNames: dataHostNames,
    }),
  positional: ['Identity', 'StandbyMachine'],
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ Identity: identity, StandbyMachine: machine, CopyLogFolderPath: folder }) =>
      `Make a copy of ${identity} ${[machine ?? [], folder ?? []]
        .flat()
        .map((place) => `on ${place}`)
        .join(', ')}`.trim(),
  },
  examples: [
    {
      line: "Enable-StorageGroupCopy 'mbx01\\First Storage Group' -StandbyMachine mbx01-node3",
      what: 'Makes a third copy and seeds it.',
    },
    {
      line: "Enable-StorageGroupCopy 'First Storage Group' -CopyLogFolderPath /disk2/first",
      what: 'Makes a second copy on another disk of the host that serves.',
    },
    {
      line: "Enable-StorageGroupCopy 'First Storage Group' -StandbyMachine mbx01-node3 -ReplayLagTime 1.00:00:00",
      what: 'Makes a standby copy whose database is a day behind.',
    },
  ],
  handler: async (context, parameters) => {
    await makeCopy(context, parameters);
  },
});
