/** Resume-Queue: releases the held mail of a domain. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { queueIdentity } from '../mailflow-parameters.ts';
import { holdQueue } from '../outgoing-mail.ts';

export const resumeQueue = declareCommand({
  name: 'Resume-Queue',
  synopsis: 'Resumes delivery to a domain.',
  description: 'Undoes Suspend-Queue. Held mail is sent immediately.',
  parameters: () => z.strictObject({ Identity: queueIdentity }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Resume mail for ${identity}` },
  examples: [{ line: 'Resume-Queue example.org', what: 'Sends the held mail.' }],
  handler: async (context, { Identity: domain }) => {
    await holdQueue(context, domain, false);
  },
});
