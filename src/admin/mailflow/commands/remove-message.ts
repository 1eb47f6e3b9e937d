/** Remove-Message: takes a message back that has not left. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { changeMessages, messageIdentity } from '../outgoing-mail.ts';

export const removeMessage = declareCommand({
  name: 'Remove-Message',
  synopsis: 'Removes a message for other domains that waits.',
  description:
    'Takes it away from all recipients who do not have it yet, and tells its sender. One that is on its way just now may still arrive.',
  parameters: () =>
    z.strictObject({
      Identity: messageIdentity,
      WithNDR: z.boolean().default(true).describe('Whether its sender is told.'),
    }),
  permission: 'Server Administrator',
  change: { asks: true, describe: ({ Identity: identity }) => `Remove message ${identity}` },
  examples: [
    {
      line: 'Remove-Message 0123456789abcdef0123456789abcdef -WithNDR:false',
      what: 'Removes it without a word to its sender.',
    },
  ],
  handler: async (context, { Identity: messageId, WithNDR: isReturned }) => {
    await changeMessages(context, { domain: null, messageId }, isReturned ? 'return' : 'remove');
  },
});
