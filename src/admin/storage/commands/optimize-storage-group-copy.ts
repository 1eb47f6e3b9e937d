/** Optimize-StorageGroupCopy: online defragmentation or compression of one copy, by default the active one. */

import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { copyHost, findStorageGroup } from '../../objects.ts';
import { flag, name, storageGroupIdentity } from '../../parameters/schemas.ts';
import { storageMethods } from '../../storage-methods.ts';

const UPLOAD_WARNING =
  'Warning: compression rewrites the packs. If an archive is enabled, its next base uploads all of this mail again.';

export const optimizeStorageGroupCopy = declareCommand({
  name: 'Optimize-StorageGroupCopy',
  synopsis: 'Defragments a copy while it is in use.',
  description:
    'Reclaims the disk space of removed messages: packs that are less than three quarters in use are compacted into new ones and deleted, and free database pages are released. The copy keeps serving or replicating: the work runs in steps of a few milliseconds with longer pauses between. It can be stopped at any time without losing progress. On a nearly full disk it stops before it uses the reserve for new mail, and shows how much space it needs. Every copy runs it automatically once a day, after its scrub. Other copies are not affected and need no reseed. `eseutil /d` does the same offline, and rewrites everything. With `-Compress` it also compresses old mail that was stored uncompressed, by rewriting the packs that hold it. Run that once for each copy. After an interruption, the same command continues with the rest. The next base of the archive then uploads all rewritten packs.',
  parameters: () =>
    z.strictObject({
      Identity: storageGroupIdentity,
      Server: name('The host of the copy. Default: the active one.').optional(),
      Compress: flag('Also compress mail that is stored uncompressed.'),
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
    { name: 'CompressedMessages', type: 'number', description: 'Message bodies that `-Compress` converted.' },
    { name: 'SavedBytes', type: 'number', description: 'The bytes by which they shrank.' },
    { name: 'FreedPages', type: 'number', description: 'Pages by which the database shrank.' },
    { name: 'LongestStepMs', type: 'number', description: 'The longest time that the copy was blocked.' },
  ],
  table: ['StorageGroupName', 'Server', 'EmptiedPacks', 'MovedBytes', 'SavedBytes', 'FreedPages'],
  examples: [
    { line: "Optimize-StorageGroupCopy 'mbx01\\First Storage Group'", what: 'Defragments the active copy.' },
    {
      line: "Optimize-StorageGroupCopy 'mbx01\\First Storage Group' -Server mbx01-node2",
      what: 'Defragments the copy on mbx01-node2.',
    },
    {
      line: "Optimize-StorageGroupCopy 'mbx01\\First Storage Group' -Compress",
      what: 'Compresses the old mail of the active copy.',
    },
  ],
  handler: async (context, { Identity: identity, Server: server, Compress: compress }) => {
    const register = await context.register();
    const group = findStorageGroup(register, identity);
    const host = copyHost(group, server, 'defragment');
    const order = { storageGroup: group.name };
    const onProgress = (line: string): void => context.reportProgress(line);
    if (compress) onProgress(UPLOAD_WARNING);
    const result = compress
      ? await context.askHost(host, storageMethods.compress, order, onProgress)
      : {
          ...(await context.askHost(host, storageMethods.optimize, order, onProgress)),
          compressedBodies: 0,
          savedBytes: 0,
        };
    return [
      {
        StorageGroupName: group.shownName,
        Server: host,
        EmptiedPacks: result.emptiedPacks,
        MovedMessages: result.movedBodies,
        MovedBytes: result.movedBytes,
        DamagedMessages: result.damagedBodies,
        CompressedMessages: result.compressedBodies,
        SavedBytes: result.savedBytes,
        FreedPages: result.freedPages,
        LongestStepMs: Math.ceil(result.longestStepMs),
      },
    ];
  },
});
