/** Get-TransportConfig: what is set for all hubs. */
import { z } from 'zod';
import { hubSettings, sendingLimitSettings, smtpConnectionSettings } from '../../../settings/transport-settings.ts';
import { declareCommand } from '../../command.ts';
import { printDuration } from '../../quantities.ts';
import { settingColumns, shownSettings } from '../../setting-parameters.ts';
import { sendingTimes } from '../sending-times.ts';

export const getTransportConfig = declareCommand({
  name: 'Get-TransportConfig',
  synopsis: 'Shows what is set for all hubs.',
  description:
    'Shows whether the hubs look who mail from outside is really from, how many may be connected to each of them, and the bounds of the transport dumpster: delivered mail that every hub keeps for a while in mode async, and delivers once more when a takeover may have lost it. Get-StorageGroupCopyStatus -DumpsterStatistics shows what is in it.',
  parameters: () => z.strictObject({}),
  permission: 'View-Only Administrator',
  columns: [
    ...settingColumns(hubSettings),
    { name: 'DelayNotificationTimeout', type: 'text', description: 'When a sender hears that his mail takes long.' },
    { name: 'MessageExpirationTimeout', type: 'text', description: 'When mail to another domain is given up.' },
    ...settingColumns(smtpConnectionSettings),
    ...settingColumns(sendingLimitSettings),
  ],
  table: ['MaxDumpsterSizePerStorageGroup', 'MaxDumpsterTime', 'CheckSenders', 'SpamFilter'],
  examples: [{ line: 'Get-TransportConfig', what: 'Shows all of it.' }],
  handler: async (context) => {
    const { transport } = await context.register();
    const times = await sendingTimes(context);
    return [
      {
        ...shownSettings(hubSettings, transport),
        DelayNotificationTimeout: times === undefined ? null : printDuration(times.delayedAfterMs),
        MessageExpirationTimeout: times === undefined ? null : printDuration(times.expiresAfterMs),
        ...shownSettings(smtpConnectionSettings, transport?.connections),
        ...shownSettings(sendingLimitSettings, transport?.sendingLimits),
      },
    ];
  },
});
