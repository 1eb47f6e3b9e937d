/** Get-Message: queued messages for other domains. */

import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { adminLimits } from '../../limits.ts';
import { resultSize } from '../../parameters/schemas.ts';
import { senderOrDomain } from '../../parameters/search-parameters.ts';
import { askFirst } from '../../truncated-list.ts';
import { messageIdentity, queueIdentity } from '../mailflow-parameters.ts';
import { listMessages, messageColumns, messageNotFound, messageRow } from '../outgoing-mail.ts';

export const getMessage = declareCommand({
  name: 'Get-Message',
  synopsis: 'Shows queued outgoing messages.',
  description: 'Shows the sender, the recipients and the status of each recipient, oldest message first.',
  parameters: () =>
    z.strictObject({
      Identity: messageIdentity.optional(),
      Queue: queueIdentity.describe('Only mail for this domain.').optional(),
      Sender: senderOrDomain('Only mail from this envelope sender, or from this domain.'),
      ResultSize: resultSize('The maximum number of messages.', adminLimits.maxRecoverableItems),
    }),
  aliases: { From: 'Sender' },
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  columns: messageColumns,
  table: ['Identity', 'FromAddress', 'Recipients', 'NextRetryTime', 'LastError', 'HoldReason'],
  examples: [
    { line: 'Get-Message -Queue example.org -Format List', what: 'Shows the details of the mail for one domain.' },
  ],
  handler: async (context, { Identity: messageId = null, Queue: domain = null, Sender: sender, ResultSize: limit }) => {
    const selection = { messageId, domain, ...(sender !== undefined && { from: sender }) };
    const ask = (count: number) => listMessages(context, selection, count);
    const messages = await askFirst(context, ask, { what: 'messages', limit });
    if (messageId !== null && messages.length === 0) throw messageNotFound(messageId);
    return messages.map(messageRow);
  },
});
