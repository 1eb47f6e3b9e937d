/** Move-StorageGroupPath: the files of a copy go to another folder, perhaps on another disk. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { declareCommand } from '../../command.ts';
import { copyPathParameters, folderPath, moveCopyPath } from '../copy-path.ts';

export const moveStorageGroupPath = declareCommand({
  name: 'Move-StorageGroupPath',
  synopsis: 'Moves the files of a copy to another folder of its host.',
  description:
    "Moves a copy's log and database to another folder on its host, while the other copies keep running. Refused for the active copy if another could take over. If there is only one copy, its mail waits until the files are moved, which is brief on the same disk. On failure nothing is changed. If the command is interrupted, the copy's host completes or rolls back the move automatically.",
  parameters: () =>
    z.strictObject({
      ...copyPathParameters,
      LogFolderPath: folderPath('The new folder.').optional(),
      SystemFolderPath: folderPath('For Exchange compatibility; the same folder as -LogFolderPath.').optional(),
    }),
  positional: ['Identity', 'LogFolderPath'],
  permission: 'Server Administrator',
  change: {
    asks: true,
    describe: ({ Identity: identity, LogFolderPath: log, SystemFolderPath: system = log }) =>
      `Move the files of ${identity} to ${system}`,
  },
  examples: [
    {
      line: "Move-StorageGroupPath 'First Storage Group' -Server mbx01-node2 -LogFolderPath /disk2/first",
      what: 'Moves the copy of the second node to another disk.',
    },
  ],
  handler: async (context, { Identity: identity, Server: server, ConfigurationOnly: configurationOnly, ...paths }) => {
    const { LogFolderPath: log, SystemFolderPath: system = log } = paths;
    const folder = log ?? system;
    if (folder === undefined || folder !== system)
      throw new Problem(
        'FolderUnfit',
        'Cannot move the files: all files of a copy are in one folder. Give -LogFolderPath, and the same for -SystemFolderPath or nothing.',
      );
    await moveCopyPath(context, { identity, server, folder, configurationOnly });
  },
});
