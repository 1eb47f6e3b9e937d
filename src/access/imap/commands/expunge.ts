/** EXPUNGE (RFC 3501 6.4.3) and UID EXPUNGE (RFC 4315 2.1). The updates before the OK report the removed messages. */
import { UidSet } from '../../../mail/uid-set.ts';
import { defineCommand, nothing } from '../command.ts';
import { readMessageSet, resolveMessages } from '../message-set.ts';
import { afterRemoval } from '../resync.ts';
import { refuseReadOnly } from '../selected-folder.ts';

export const expunge = defineCommand({
  name: 'EXPUNGE',
  needsSelected: true,
  parse: nothing,
  run: async (session) => {
    const selected = refuseReadOnly(session.selectedFolder());
    return afterRemoval(session, selected, await session.account.expunge(selected.folder));
  },
});

export const uidExpunge = defineCommand({
  name: 'UID EXPUNGE',
  needsSelected: true,
  parse: (args) => readMessageSet(args, 'uid'),
  run: async (session, set) => {
    const selected = refuseReadOnly(session.selectedFolder());
    session.account.demand(selected.folder, 'e');
    const uids = resolveMessages(selected, set);
    const removed = uids.length === 0 ? [] : await session.account.expunge(selected.folder, UidSet.of(uids));
    return afterRemoval(session, selected, removed);
  },
});
