/** Remove-Message: deletes a queued outgoing message, or all those of a sender. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { senderOrDomain } from '../../parameters/search-parameters.ts';
import { messageIdentity } from '../mailflow-parameters.ts';
import { changeMessages, describeSelection, selectionOf } from '../outgoing-mail.ts';

export const removeMessage = declareCommand({
  name: 'Remove-Message',
  synopsis: 'Deletes outgoing messages from the queue, by id or by sender.',
  description:
    'Cancels delivery to all remaining recipients, and sends the sender a bounce (NDR). A message that is being sent right now may still arrive.',
  parameters: () =>
    z.strictObject({
      Identity: messageIdentity.optional(),
      Sender: senderOrDomain('Deletes all queued mail from this envelope sender, or from this domain.'),
      WithNDR: z.boolean().default(true).describe('Whether the sender gets a bounce (NDR).'),
    }),
  aliases: { From: 'Sender' },
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: { asks: true, describe: (given) => `Remove ${describeSelection('remove', given)}` },
  columns: [{ name: 'Removed', type: 'number', description: 'With -Sender: how many messages were deleted.' }],
  examples: [
    {
      line: 'Remove-Message 0123456789abcdef0123456789abcdef -WithNDR:false',
      what: 'Deletes it without a bounce.',
    },
    {
      line: 'Remove-Message -Sender anna@example.test -WithNDR:false',
      what: 'Deletes the spam that a compromised account has queued.',
    },
  ],
  handler: async (context, given) => {
    const removed = await changeMessages(context, selectionOf('remove', given), given.WithNDR ? 'return' : 'remove');
    return given.Sender === undefined ? [] : [{ Removed: removed }];
  },
});
