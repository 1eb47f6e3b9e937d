/** GETQUOTA (RFC 9208 4.1.2) for the user's own mailbox. Administrators set the limits, so there is no SETQUOTA. */
import { defineCommand, ownMailbox } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import { printQuota, quotaRootOf } from '../syntax/quota-lines.ts';

export const getQuota = defineCommand({
  name: 'GETQUOTA',
  parse: (args) => args.astring(),
  folderName: ownMailbox,
  run: (session, root) => {
    if (root !== quotaRootOf(session, session.account.mailboxId))
      throw new CommandRefused('NONEXISTENT', 'No such quota');
    session.out.text(printQuota(session, session.account.mailboxId, root));
    return {};
  },
});
