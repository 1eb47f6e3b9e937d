/** Where alerts are sent. */
import type { Row } from '../../../admin/command.ts';
import { CommandLine } from '../../parts/copy.tsx';
import { Facts, PageHead, Panel } from '../../parts/layout.tsx';
import { commandLine } from '../command-line.ts';
import { textOf } from '../labels.ts';
import { Loaded } from '../parts/notices.tsx';
import { SettingsPanel, TaskButton } from '../parts/page.tsx';
import { useQuery } from '../query.ts';
import type { Task } from '../task.ts';
import * as tasks from '../tasks/alerts.ts';

export function AlertsPage() {
  const settings = useQuery('Get-AlertSettings');
  return (
    <>
      <PageHead
        title="Alerts"
        about="An alert is sent for each problem that lasts a minute, and again when it is resolved."
      >
        <TaskButton task={tasks.testAlert()} kind="primary" icon="send" />
      </PageHead>
      <Loaded query={settings}>
        {(row) => (
          <>
            <SettingsPanel title="Mail" task={tasks.editAlertMail(row)} />
            <SecretPanel row={row} name="Webhook" set={tasks.setAlertWebhook()} remove={tasks.removeAlertWebhook()} />
            <SecretPanel row={row} name="Command" set={tasks.setAlertCommand()} remove={tasks.removeAlertCommand()} />
            <Panel title="Machines">
              <Facts facts={{ 'Can send alerts': textOf(row['SendingHosts']) || 'None', ...fileFacts(row) }} />
            </Panel>
          </>
        )}
      </Loaded>
      <CommandLine line={commandLine(settings.command, settings.parameters)} />
    </>
  );
}

function SecretPanel({ row, name, set, remove }: { row: Row; name: string; set: Task; remove: Task }) {
  const actions = (
    <>
      <TaskButton task={set} kind="small" />
      {row[name] !== null && <TaskButton task={remove} kind="small" />}
    </>
  );
  return (
    <Panel title={name} actions={actions}>
      <Facts facts={{ [set.fields?.[0]?.label ?? name]: textOf(row[name]) }} />
    </Panel>
  );
}

function fileFacts(row: Row) {
  const lines = row['FileSettings'] as readonly string[];
  return lines.length === 0 ? {} : { 'In holdfast.yaml': lines.map((line) => <div key={line}>{line}</div>) };
}
