/** Start-ClusteredMailboxServer: takes Stop-ClusteredMailboxServer back. */
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { startServer } from '../../../cluster/register/configuration-changes.ts';
import { declareCommand } from '../../command.ts';
import { findServer } from '../../objects.ts';
import { name } from '../../schemas.ts';
import { untilMounted } from '../../until-obeyed.ts';

export const startClusteredMailboxServer = declareCommand({
  name: 'Start-ClusteredMailboxServer',
  synopsis: 'Starts a clustered mailbox server that was stopped.',
  description:
    'Lets a clustered mailbox server be served again after Stop-ClusteredMailboxServer. It returns when its storage groups are served, or fails after 30 seconds; the order stands then. It warns of one that was dismounted, which stays so, or that no copy may lead without your help. Refused when it was not stopped.',
  parameters: () => z.strictObject({ Identity: name('The clustered mailbox server.') }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Start ${identity}` },
  examples: [{ line: 'Start-ClusteredMailboxServer mbx01', what: 'Serves its mailboxes again.' }],
  handler: async (context, { Identity: identity }) => {
    const server = findServer(await context.register(), identity);
    if (server.record.stopped === undefined) {
      throw new Problem(
        'NotStopped',
        `Cannot start ${server.name}: it was not stopped. Get-ClusteredMailboxServerStatus says how it is.`,
      );
    }
    await context.changeRegister((document) => startServer(document, server.name));
    await untilMounted(context, server.record.storageGroups);
  },
});
