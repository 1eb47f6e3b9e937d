/** Remove-Message: deletes a queued outgoing message. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { messageIdentity } from '../mailflow-parameters.ts';
import { changeMessages } from '../outgoing-mail.ts';

export const removeMessage = declareCommand({
  name: 'Remove-Message',
  synopsis: 'Deletes an outgoing message from the queue.',
  description:
    'Cancels delivery to all remaining recipients, and sends the sender a bounce (NDR). A message that is being sent right now may still arrive.',
  parameters: () =>
    z.strictObject({
      Identity: messageIdentity,
      WithNDR: z.boolean().default(true).describe('Whether the sender gets a bounce (NDR).'),
    }),
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: { asks: true, describe: ({ Identity: identity }) => `Remove message ${identity}` },
  examples: [
    {
      line: 'Remove-Message 0123456789abcdef0123456789abcdef -WithNDR:false',
      what: 'Deletes it without a bounce.',
    },
  ],
  handler: async (context, { Identity: messageId, WithNDR: isReturned }) => {
    await changeMessages(context, { domain: null, messageId }, isReturned ? 'return' : 'remove');
  },
});
