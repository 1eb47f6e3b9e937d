/** Get-TransportConfig: what is set for all hubs. */
import { hubSettings, sendingLimitSettings, smtpConnectionSettings } from '../../../settings/transport-settings.ts';
import { declareCommand } from '../../command.ts';
import { printDuration } from '../../parameters/quantities.ts';
import { settingColumns, shownSettings } from '../../parameters/setting-parameters.ts';
import { sendingTimes } from '../sending-times.ts';
import { isFilterConfigured } from '../spam-filter.ts';

export const getTransportConfig = declareCommand({
  name: 'Get-TransportConfig',
  synopsis: 'Shows the hub settings: spam filter, sender authentication and limits.',
  description:
    'Shows whether the hubs authenticate the senders of incoming mail, their connection limits, and the limits of the transport dumpster: delivered mail that every hub keeps for a while in async mode, and redelivers after a lossy failover. Get-StorageGroupCopyStatus -DumpsterStatistics shows its contents.',
  permission: 'View-Only Administrator',
  columns: [
    ...settingColumns(hubSettings),
    {
      name: 'SpamFilterConfigured',
      type: 'boolean',
      description:
        'Whether -SpamFilter was ever set, also to none. Until then, setup and join look for a local rspamd.',
    },
    { name: 'DelayNotificationTimeout', type: 'text', description: 'When the sender gets a delay notification.' },
    { name: 'MessageExpirationTimeout', type: 'text', description: 'When outgoing mail expires and bounces.' },
    ...settingColumns(smtpConnectionSettings),
    ...settingColumns(sendingLimitSettings),
  ],
  table: ['MaxDumpsterSizePerStorageGroup', 'MaxDumpsterTime', 'CheckSenders', 'SpamFilter'],
  examples: [{ line: 'Get-TransportConfig', what: 'Shows all settings.' }],
  handler: async (context) => {
    const { transport } = await context.register();
    const times = await sendingTimes(context);
    return [
      {
        ...shownSettings(hubSettings, transport),
        SpamFilterConfigured: isFilterConfigured(transport),
        DelayNotificationTimeout: times === undefined ? null : printDuration(times.delayedAfterMs),
        MessageExpirationTimeout: times === undefined ? null : printDuration(times.expiresAfterMs),
        ...shownSettings(smtpConnectionSettings, transport?.connections),
        ...shownSettings(sendingLimitSettings, transport?.sendingLimits),
      },
    ];
  },
});
