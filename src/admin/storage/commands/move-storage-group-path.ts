/** Move-StorageGroupPath: the files of a copy go to another folder, perhaps on another disk. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { declareCommand } from '../../command.ts';
import { copyPathParameters, folderPath, moveCopyPath } from '../copy-path.ts';

export const moveStorageGroupPath = declareCommand({
  name: 'Move-StorageGroupPath',
  synopsis: 'Moves the files of a copy to another folder of its host.',
  description:
    'Moves the files of a copy, its log and its database, to another folder of its host, while the other copies go on. A copy that serves is refused as long as another one can serve instead. Where there is only one, its mail waits until the files are there: a moment on the same disk. If it fails, everything is where it was. If it is interrupted, the host of the copy finishes the move or takes it back by itself.',
  parameters: () =>
    z.strictObject({
      ...copyPathParameters,
      LogFolderPath: folderPath('The new folder.').optional(),
      SystemFolderPath: folderPath('As Exchange has it; the same folder as -LogFolderPath.').optional(),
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
        'Cannot move the files: all files of a copy lie in one folder. Give -LogFolderPath, and the same for -SystemFolderPath or nothing.',
      );
    await moveCopyPath(context, { identity, server, folder, configurationOnly });
  },
});
