/** Retry-Queue: retries queued mail now. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { queueIdentity } from '../mailflow-parameters.ts';
import { changeMessages } from '../outgoing-mail.ts';

export const retryQueue = declareCommand({
  name: 'Retry-Queue',
  synopsis: 'Retries queued mail for a domain now.',
  description:
    'Retries all mail for a domain within a second, instead of at the scheduled time. Without a domain, retries all queues.',
  parameters: () => z.strictObject({ Identity: queueIdentity.optional() }),
  permission: 'Server Administrator',
  confinedTo: 'domains',
  change: { asks: false, describe: ({ Identity: identity }) => `Retry mail for ${identity ?? 'all domains'} now` },
  examples: [{ line: 'Retry-Queue example.org', what: 'Retries now, for example when their server is back.' }],
  handler: async (context, { Identity: domain = null }) => {
    await changeMessages(context, { domain, messageId: null }, 'retry');
  },
});
