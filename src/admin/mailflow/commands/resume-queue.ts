/** Resume-Queue: sends again what was held. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { holdQueue, queueIdentity } from '../outgoing-mail.ts';

export const resumeQueue = declareCommand({
  name: 'Resume-Queue',
  synopsis: 'Sends to a domain again.',
  description: 'Ends Suspend-Queue. What was kept is sent at once.',
  parameters: () => z.strictObject({ Identity: queueIdentity }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Resume mail for ${identity}` },
  examples: [{ line: 'Resume-Queue example.org', what: 'Sends what was kept.' }],
  handler: async (context, { Identity: domain }) => {
    await holdQueue(context, domain, false);
  },
});
