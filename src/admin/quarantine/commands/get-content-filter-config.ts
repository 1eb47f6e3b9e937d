/** Get-ContentFilterConfig: the settings of the spam quarantine. */
import { contentFilterPart } from '../../../mail/policy/content-filter.ts';
import { declareCommand } from '../../command.ts';
import { readPolicy } from '../../policy-storage/stored-policy.ts';
import { currentRecipients } from '../../recipients/references.ts';

export const getContentFilterConfig = declareCommand({
  name: 'Get-ContentFilterConfig',
  synopsis: 'Shows the settings of the spam quarantine.',
  description: 'Get-TransportConfig shows the spam filter itself.',
  permission: 'View-Only Administrator',
  columns: [
    { name: 'QuarantineMailbox', type: 'text', description: 'The mailbox that holds the messages; null if none does.' },
    { name: 'SCLQuarantineEnabled', type: 'boolean', description: 'Whether spam is held instead of filed into Junk.' },
    { name: 'QuarantineRetentionPeriod', type: 'number', description: 'The days after which a message expires.' },
  ],
  defaultFormat: 'List',
  examples: [{ line: 'Get-ContentFilterConfig', what: 'Shows the settings.' }],
  handler: async (context) => {
    const { mailbox, holdsJunk, retentionDays } = await readPolicy(context, contentFilterPart);
    const current = mailbox && ((await currentRecipients(context, [mailbox]))(mailbox) ?? mailbox);
    if (current === 'gone')
      context.reportProgress(
        'Warning: the quarantine mailbox was removed, so held mail goes to Junk. Restore it with Connect-Mailbox, or choose another with Set-ContentFilterConfig',
      );
    const address = current === 'gone' ? null : (current?.address ?? null);
    return [{ QuarantineMailbox: address, SCLQuarantineEnabled: holdsJunk, QuarantineRetentionPeriod: retentionDays }];
  },
});
