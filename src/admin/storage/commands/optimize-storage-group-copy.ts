/** Optimize-StorageGroupCopy: online defragmentation of one copy, by default the active one. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { copyHost, findStorageGroup } from '../../objects.ts';
import { name, storageGroupIdentity } from '../../schemas.ts';
import { storageMethods } from '../../storage-methods.ts';

export const optimizeStorageGroupCopy = declareCommand({
  name: 'Optimize-StorageGroupCopy',
  synopsis: 'Defragments a copy while it is in use.',
  description:
    'Reclaims the disk space of removed messages: packs that are less than three quarters in use are compacted into new ones and deleted, and free database pages are released. The copy keeps serving or replicating: the work runs in steps of a few milliseconds with longer pauses between. It can be stopped at any time without losing progress. Every copy runs it automatically once a day, after its scrub. Other copies are not affected and need no reseed. `eseutil /d` does the same offline, and rewrites everything.',
  parameters: () =>
    z.strictObject({
      Identity: storageGroupIdentity,
      Server: name('The host of the copy. Default: the active one.').optional(),
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Defragment a copy of ${identity}` },
  columns: [
    { name: 'StorageGroupName', type: 'text', description: 'The storage group.' },
    { name: 'Server', type: 'text', description: 'The host of the copy.' },
    { name: 'EmptiedPacks', type: 'number', description: 'Packs whose space is reclaimed at the next checkpoint.' },
    { name: 'MovedMessages', type: 'number', description: 'Message bodies that were moved out of them.' },
    { name: 'MovedBytes', type: 'number', description: 'Their size in bytes.' },
    {
      name: 'DamagedMessages',
      type: 'number',
      description: 'Message bodies that could not be moved; they are repaired.',
    },
    { name: 'FreedPages', type: 'number', description: 'Pages by which the database shrank.' },
    { name: 'LongestStepMs', type: 'number', description: 'The longest time that the copy was blocked.' },
  ],
  table: ['StorageGroupName', 'Server', 'EmptiedPacks', 'MovedBytes', 'FreedPages'],
  examples: [
    { line: "Optimize-StorageGroupCopy 'mbx01\\First Storage Group'", what: 'Defragments the active copy.' },
    {
      line: "Optimize-StorageGroupCopy 'mbx01\\First Storage Group' -Server mbx01-node2",
      what: 'Defragments the copy on mbx01-node2.',
    },
  ],
  handler: async (context, { Identity: identity, Server: server }) => {
    const group = findStorageGroup(await context.register(), identity);
    const host = copyHost(group, server, 'defragment');
    const order = { storageGroup: group.name };
    const result = await context.askHost(host, storageMethods.optimize, order, (line) => context.reportProgress(line));
    return [
      {
        StorageGroupName: group.shownName,
        Server: host,
        EmptiedPacks: result.emptiedPacks,
        MovedMessages: result.movedBodies,
        MovedBytes: result.movedBytes,
        DamagedMessages: result.damagedBodies,
        FreedPages: result.freedPages,
        LongestStepMs: Math.ceil(result.longestStepMs),
      },
    ];
  },
});
