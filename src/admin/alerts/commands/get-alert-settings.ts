/** Get-AlertSettings: where alerts go, and which settings of holdfast.yaml still apply. */
import { HIDDEN_COMMAND, shownWebhook } from '../../../settings/alert-settings.ts';
import { declareCommand } from '../../command.ts';
import { alertReportOf } from '../alarm-hosts.ts';
import { fileSettingsOf } from '../file-settings.ts';

export const getAlertSettings = declareCommand({
  name: 'Get-AlertSettings',
  synopsis: 'Shows where alerts are sent.',
  description:
    "Shows the cluster's alert settings, and those in the holdfast.yaml of each running host. Where both have a value, the cluster's applies. The relay's password, the path of a webhook and the text of a command are never shown.",
  permission: 'View-Only Administrator',
  defaultFormat: 'List',
  columns: [
    { name: 'Mail', type: 'list', description: 'The addresses that get alerts.' },
    { name: 'NotifyPostmaster', type: 'text', description: 'Always, Never, or Auto: without another destination.' },
    { name: 'From', type: 'text', description: 'The sender address; empty: postmaster at the default domain.' },
    { name: 'Relay', type: 'text', description: 'The SMTP relay for alert mail.' },
    { name: 'RelayImplicitTls', type: 'boolean', description: 'Whether implicit TLS is used, on any port.' },
    { name: 'RelayUser', type: 'text', description: 'The login at the relay.' },
    { name: 'Webhook', type: 'text', description: "The server of the webhook, without the URL's path." },
    { name: 'Command', type: 'text', description: `${HIDDEN_COMMAND} if a shell command is set.` },
    { name: 'SendingHosts', type: 'list', description: 'The running hosts that have a destination for alerts.' },
    { name: 'FileSettings', type: 'list', description: 'Each setting in a holdfast.yaml, and whether it applies.' },
    { name: 'MonthlyReport', type: 'boolean', description: 'Whether the monthly report is sent by mail.' },
    { name: 'ReportRecipients', type: 'list', description: "Who gets it; empty: the operator's postmaster." },
    { name: 'LastReportSent', type: 'text', description: 'The last month that was sent, such as 2026-12.' },
  ],
  examples: [{ line: 'Get-AlertSettings', what: 'Shows all settings.' }],
  handler: async (context) => {
    const [{ alerts = {} }, conditions] = await Promise.all([context.register(), context.hostConditions()]);
    const sending = conditions.filter((condition) => alertReportOf(condition).sendsAlerts);
    const sent = alerts.reportSent;
    return [
      {
        Mail: alerts.mail ?? [],
        NotifyPostmaster: alerts.postmaster ?? 'Auto',
        From: alerts.from ?? null,
        Relay: alerts.relay ?? null,
        RelayImplicitTls: alerts.isImplicitTls === true,
        RelayUser: alerts.relayUser ?? null,
        Webhook: alerts.webhookOrigin === undefined ? null : shownWebhook(alerts.webhookOrigin),
        Command: alerts.sealedCommand === undefined ? null : HIDDEN_COMMAND,
        SendingHosts: sending.map(({ host }) => host),
        FileSettings: fileSettingsOf(conditions, alerts).map(
          ({ host, key, value, isOverridden }) =>
            `${host}: ${key} ${value} (${isOverridden ? 'overridden' : 'in effect'})`,
        ),
        MonthlyReport: alerts.isReportOff !== true,
        ReportRecipients: alerts.reportMail ?? [],
        LastReportSent: sent
          ? `${sent.month}${sent.to === null ? '' : `, so far only to ${sent.to.join(', ')}`}`
          : null,
      },
    ];
  },
});
