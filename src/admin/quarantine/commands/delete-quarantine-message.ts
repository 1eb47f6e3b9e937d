/** Delete-QuarantineMessage: drops a held message without delivering it. */
import { declareCommand } from '../../command.ts';
import { settleParameters, settleQuarantined } from '../quarantined-messages.ts';

export const deleteQuarantineMessage = declareCommand({
  name: 'Delete-QuarantineMessage',
  synopsis: 'Deletes a message from the spam quarantine.',
  description: 'Neither the sender nor the recipients are notified. It stays held for recipients that -User omits.',
  parameters: settleParameters,
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: { asks: true, describe: ({ Identity: id }) => `Delete message ${id} from the spam quarantine` },
  examples: [{ line: 'Delete-QuarantineMessage 12-1k3x9qa', what: 'Deletes the message after confirmation.' }],
  handler: (context, given) => settleQuarantined(context, 'delete', given),
});
