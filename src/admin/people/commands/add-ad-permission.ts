/** Add-ADPermission: lets somebody send as somebody else. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { changeSenders, extendedRights, permissionIdentity, permissionUser } from '../send-as-rights.ts';

export const addAdPermission = declareCommand({
  name: 'Add-ADPermission',
  synopsis: 'Lets somebody send mail as somebody else.',
  description:
    'From then on the user may write the addresses of that mailbox or group into From. He logs in as himself, and the messages say so in their Received field. Without this everybody sends from his own addresses only.',
  parameters: () =>
    z.strictObject({ Identity: permissionIdentity, User: permissionUser, ExtendedRights: extendedRights }),
  positional: ['Identity', 'User'],
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ Identity: identity, User: user }) => `Let ${user} send as ${identity}`,
  },
  examples: [
    {
      line: "Add-ADPermission sales@example.test -User anna@example.test -ExtendedRights 'Send As'",
      what: 'Anna may answer as sales.',
    },
  ],
  handler: async (context, given) => {
    await changeSenders(context, given, true);
  },
});
