/** Move-DatabasePath: Exchange's command for the database alone. Here the log is in the same folder and moves too. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { copyPathParameters, folderOfDatabase, folderPath, moveCopyPath } from '../copy-path.ts';

export const moveDatabasePath = declareCommand({
  name: 'Move-DatabasePath',
  synopsis: 'Moves the database of a copy, with its log, to another folder of its host.',
  description: 'Equivalent to Move-StorageGroupPath: all files of a copy are in one folder, so the log moves too.',
  parameters: () =>
    z.strictObject({
      ...copyPathParameters,
      EdbFilePath: folderPath('The new folder. A trailing file name, such as mailbox.edb, is ignored.'),
    }),
  positional: ['Identity', 'EdbFilePath'],
  permission: 'Server Administrator',
  change: {
    asks: true,
    describe: ({ Identity: identity, EdbFilePath: path }) =>
      `Move the files of ${identity} to ${folderOfDatabase(path)}`,
  },
  examples: [
    {
      line: "Move-DatabasePath 'First Storage Group' -Server mbx01-node2 -EdbFilePath /disk2/first",
      what: 'Moves the copy of the second node to another disk.',
    },
  ],
  handler: async (context, { Identity: identity, Server: server, EdbFilePath: path, ConfigurationOnly: only }) => {
    await moveCopyPath(context, { identity, server, folder: folderOfDatabase(path), configurationOnly: only });
  },
});
