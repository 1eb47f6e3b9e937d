/** EXAMINE (RFC 3501 6.3.2): a read-only SELECT, which changes neither \Recent nor \Seen. */
import { defineCommand } from '../command.ts';
import { readSelectArguments } from '../resync.ts';
import { selectFolder } from '../select-folder.ts';

export const examine = defineCommand({
  name: 'EXAMINE',
  announcement: 'nothing',
  parse: readSelectArguments,
  folderName: ({ name }) => name,
  run: (session, request) => selectFolder(session, request, true),
});
