/** Suspend-Queue: keeps the mail for a domain. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { heldQueueIdentity, holdQueue } from '../outgoing-mail.ts';

export const suspendQueue = declareCommand({
  name: 'Suspend-Queue',
  synopsis: 'Sends nothing to a domain for now.',
  description:
    'Mail for the domain is taken and kept until Resume-Queue. None is returned meanwhile. A message that is on its way is not stopped.',
  parameters: () => z.strictObject({ Identity: heldQueueIdentity }),
  permission: 'Server Administrator',
  change: { asks: true, describe: ({ Identity: identity }) => `Suspend mail for ${identity}` },
  examples: [{ line: 'Suspend-Queue example.org', what: 'Sends nothing there until it is resumed.' }],
  handler: async (context, { Identity: domain }) => {
    await holdQueue(context, domain, true);
  },
});
