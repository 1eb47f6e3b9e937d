/** SELECT (RFC 3501 6.3.1). */
import { defineCommand } from '../command.ts';
import { readSelectArguments } from '../resync.ts';
import { selectFolder } from '../select-folder.ts';

export const select = defineCommand({
  name: 'SELECT',
  announcement: 'nothing',
  parse: readSelectArguments,
  folderName: ({ name }) => name,
  run: (session, request) => selectFolder(session, request, false),
});
