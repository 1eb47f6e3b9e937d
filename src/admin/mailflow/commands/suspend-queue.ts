/** Suspend-Queue: holds the mail for a domain. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { heldQueueIdentity } from '../mailflow-parameters.ts';
import { holdQueue } from '../outgoing-mail.ts';

export const suspendQueue = declareCommand({
  name: 'Suspend-Queue',
  synopsis: 'Suspends delivery to a domain.',
  description:
    'Mail for the domain is accepted and held until Resume-Queue. Nothing bounces meanwhile. A message that is already being sent is not stopped.',
  parameters: () => z.strictObject({ Identity: heldQueueIdentity }),
  permission: 'Server Administrator',
  change: { asks: true, describe: ({ Identity: identity }) => `Suspend mail for ${identity}` },
  examples: [{ line: 'Suspend-Queue example.org', what: 'Holds mail for that domain until it is resumed.' }],
  handler: async (context, { Identity: domain }) => {
    await holdQueue(context, domain, true);
  },
});
