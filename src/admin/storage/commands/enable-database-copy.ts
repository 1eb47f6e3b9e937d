/** Enable-DatabaseCopy: what Exchange has for the database of a second copy. Here its log lies beside it. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { flag, name, storageGroupIdentity } from '../../schemas.ts';
import { folderOfDatabase } from '../copy-path.ts';
import { makeCopy } from '../make-copy.ts';

export const enableDatabaseCopy = declareCommand({
  name: 'Enable-DatabaseCopy',
  synopsis: 'Adds a second copy of a database on another disk of the host that serves.',
  description:
    'Does what Enable-StorageGroupCopy does with -CopyLogFolderPath: all files of a copy lie in one folder. That command may follow, as in scripts for Exchange: with the same folder it finds the copy there.',
  parameters: () =>
    z.strictObject({
      Identity: storageGroupIdentity,
      CopyEdbFilePath: name(
        'The folder of the copy: a whole path, on another disk, new or empty. A file name at its end, such as mailbox.edb, is left out.',
      ),
      SeedingPostponed: flag('Leaves the seed to a later Update-StorageGroupCopy.'),
    }),
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ Identity: identity, CopyEdbFilePath: path }) =>
      `Make a copy of ${identity} in ${folderOfDatabase(path)}`,
  },
  examples: [
    {
      line: "Enable-DatabaseCopy 'First Storage Group' -CopyEdbFilePath /disk2/first/mailbox.edb",
      what: 'Makes a second copy in /disk2/first.',
    },
  ],
  handler: async (context, { CopyEdbFilePath: path, ...order }) => {
    await makeCopy(context, { ...order, CopyLogFolderPath: folderOfDatabase(path), AutomaticActivation: false });
  },
});
