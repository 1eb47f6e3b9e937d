/** Get-ImapSettings: what is set for all front ends of mail programs. */
import { z } from 'zod';
import { imapSettings } from '../../../settings/imap-settings.ts';
import { declareCommand } from '../../command.ts';
import { settingColumns, shownSettings } from '../../setting-parameters.ts';

const columns = settingColumns(imapSettings);

export const getImapSettings = declareCommand({
  name: 'Get-ImapSettings',
  synopsis: 'Shows how many mail programs may be connected, and how they may log in.',
  description:
    'Shows how many connections by IMAP each host with the role access takes at once, in sum and from one address.',
  parameters: () => z.strictObject({}),
  permission: 'View-Only Administrator',
  columns,
  examples: [{ line: 'Get-ImapSettings', what: 'Shows all of it.' }],
  handler: async (context) => [shownSettings(imapSettings, (await context.register()).imap)],
});
