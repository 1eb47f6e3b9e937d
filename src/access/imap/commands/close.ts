/** CLOSE (RFC 3501 6.4.2) silently expunges \Deleted messages, and leaves the folder. */
import { defineCommand, nothing } from '../command.ts';

export const close = defineCommand({
  name: 'CLOSE',
  needsSelected: true,
  announcement: 'nothing',
  parse: nothing,
  run: async (session) => {
    const { folder, readOnly } = session.selectedFolder();
    session.select(undefined);
    if (!readOnly && session.account.rightsIn(folder).includes('e')) await session.account.expunge(folder);
    return {};
  },
});
