/** Resume-Message: releases outgoing mail that Revoke-MailboxAccess has held. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { senderOrDomain } from '../../parameters/search-parameters.ts';
import { messageIdentity } from '../mailflow-parameters.ts';
import { changeMessages, describeSelection, selectionOf } from '../outgoing-mail.ts';

export const resumeMessage = declareCommand({
  name: 'Resume-Message',
  synopsis: 'Releases outgoing messages that Revoke-MailboxAccess has held, by id or by sender.',
  description: 'They are sent at once, unless their account is locked. Export-Message shows a message first.',
  parameters: () =>
    z.strictObject({
      Identity: messageIdentity.optional(),
      Sender: senderOrDomain('Releases all held mail from this envelope sender, or from this domain.'),
    }),
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: { asks: true, describe: (given) => `Release ${describeSelection('release', given)}` },
  examples: [
    { line: 'Resume-Message 0123456789abcdef0123456789abcdef', what: 'Sends a message that the user wrote herself.' },
  ],
  handler: async (context, given) => {
    if ((await changeMessages(context, selectionOf('release', given), 'resume')) === 0)
      context.reportProgress(`No mail from ${given.Sender} is queued, so nothing was changed`);
  },
});
