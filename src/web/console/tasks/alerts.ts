/** Tasks that configure and test alerts. */
import type { Row } from '../../../admin/command.ts';
import { textOf } from '../labels.ts';
import type { Task } from '../task.ts';

const common = { label: 'Edit', command: 'Set-AlertSettings', done: 'Settings saved. Send a test alert to try them.' };

export const editAlertMail = (settings: Row): Task => ({
  ...common,
  title: 'Edit alert mail',
  fields: [
    { name: 'Mail', label: 'Recipients', help: 'Use addresses outside this cluster.', cleared: 'none' },
    {
      name: 'NotifyPostmaster',
      label: 'Notify the postmaster',
      choices: { Auto: 'Without another destination', Always: 'Always', Never: 'Never' },
    },
    { name: 'From', label: 'Sender address', help: 'By default postmaster at the default domain.', cleared: 'none' },
    { name: 'Relay', help: 'As host:port. Leave it empty to deliver directly by MX lookup.', cleared: 'none' },
    { name: 'RelayImplicitTls', label: 'Implicit TLS', help: 'Instead of STARTTLS. Port 465 always uses it.' },
    { name: 'RelayUser', label: 'Relay login', cleared: 'none' },
    { name: 'RelayPassword', label: 'Relay password' },
  ],
  current: settings,
});

export const editReportMail = (settings: Row): Task => ({
  ...common,
  title: 'Edit report mail',
  fields: [
    { name: 'MonthlyReport', label: 'Send every month' },
    { name: 'ReportRecipients', label: 'Recipients', help: "By default the operator's postmaster.", cleared: 'none' },
  ],
  current: settings,
  done: 'Settings saved.',
});

/** These two values are never shown, so the form starts empty. */
export const setAlertWebhook = (): Task => ({
  ...common,
  label: 'Set',
  title: 'Set alert webhook',
  fields: [{ name: 'Webhook', label: 'URL', help: 'It receives each alert as a POST with JSON.', isRequired: true }],
});

export const setAlertCommand = (): Task => ({
  ...common,
  label: 'Set',
  title: 'Set alert command',
  fields: [
    {
      name: 'Command',
      label: 'Shell command',
      help: 'It gets the text on standard input, and the subject in HOLDFAST_SUBJECT.',
      isRequired: true,
    },
  ],
});

const removal = (name: string) => (): Task => ({
  label: 'Remove',
  title: `Remove alert ${name.toLowerCase()}`,
  command: 'Set-AlertSettings',
  fixed: { [name]: 'none' },
  submit: 'Remove',
  isDestructive: true,
  done: `${name} removed.`,
});

export const removeAlertWebhook = removal('Webhook');
export const removeAlertCommand = removal('Command');

export const testAlert = (): Task => ({
  label: 'Send test alert',
  intro: 'Each machine that can send alerts sends one to every destination.',
  command: 'Test-Alert',
  submit: 'Send',
  failure: (row) =>
    row['Result'] === 'Sent'
      ? undefined
      : `${[row['Server'], row['Destination']].map(textOf).filter(Boolean).join(', ')}: ${textOf(row['Error'])}`,
  done: 'Every destination accepted the test alert.',
});
