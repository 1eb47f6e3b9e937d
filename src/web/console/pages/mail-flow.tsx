/** Queues with their messages, send connectors, and the spam settings. */
import type { Row } from '../../../admin/command.ts';
import { CommandLine } from '../../parts/copy.tsx';
import { PageHead } from '../../parts/layout.tsx';
import { commandLine } from '../command-line.ts';
import { textOf } from '../labels.ts';
import { List } from '../parts/list.tsx';
import { Loaded } from '../parts/notices.tsx';
import { type PageProps, RefreshButton, SettingsPanel, TaskButton } from '../parts/page.tsx';
import { State } from '../parts/status.tsx';
import { linked, stated } from '../parts/table.tsx';
import { useQuery } from '../query.ts';
import { addressOf } from '../route.ts';
import { mayRun, useSession } from '../session.ts';
import type { Task } from '../task.ts';
import * as tasks from '../tasks/mail-flow.ts';

const QUEUES_MS = 15_000;

export function QueuesPage() {
  const mayOpen = mayRun(useSession(), 'Get-Message');
  const destination = (queue: Row) =>
    mayOpen && tasks.isOutbound(queue) ? linked('Identity', 'queues').cell?.(queue) : textOf(queue['Identity']);
  return (
    <>
      <PageHead title="Queues" about="Mail that is waiting for delivery, by destination.">
        <TaskButton task={tasks.retryQueue()} />
        <TaskButton task={tasks.deleteBySender()} />
        <RefreshButton />
      </PageHead>
      <List
        command="Get-Queue"
        everyMs={QUEUES_MS}
        empty="No mail is queued."
        columns={[
          { name: 'Identity', cell: destination },
          stated('Status'),
          'MessageCount',
          'NextRetryTime',
          'LastError',
        ]}
        tasks={queueTasks}
      />
    </>
  );
}

function queueTasks(queue: Row): readonly Task[] {
  if (!tasks.isOutbound(queue)) return [];
  if (queue['Status'] === 'Suspended') return [tasks.resumeQueue(queue)];
  return [tasks.retryQueue(queue), tasks.suspendQueue(queue)];
}

export function QueuePage({ detail }: PageProps) {
  return (
    <>
      <PageHead title={`Queued for ${detail}`} parent={['#queues', 'Queues']}>
        <TaskButton task={tasks.retryQueue({ Identity: detail })} />
        <RefreshButton />
      </PageHead>
      <List
        command="Get-Message"
        parameters={{ Queue: detail }}
        empty="No mail is queued for this domain."
        columns={['FromAddress', 'Recipients', 'DateReceived', 'NextRetryTime', 'LastError', 'HoldReason']}
        tasks={(message) => [
          ...(String(message['HoldReason']).includes('Resume-Message') ? [tasks.releaseMessage(message)] : []),
          tasks.deleteMessage(message),
        ]}
      />
    </>
  );
}

export function ConnectorsPage() {
  const config = useQuery('Get-TransportConfig');
  return (
    <>
      <PageHead title="Connectors" about="A send connector routes mail to other domains.">
        <TaskButton task={tasks.newConnector()} kind="primary" icon="plus" />
      </PageHead>
      <List
        command="Get-SendConnector"
        empty="No connectors yet. Users cannot send mail to other domains."
        columns={[
          'Identity',
          {
            name: 'Enabled',
            label: 'Status',
            cell: (row) => <State state={row['Enabled'] ? 'Enabled' : 'Disabled'} />,
          },
          'AddressSpaces',
          { name: 'SmartHosts', label: 'Route', cell: (row) => textOf(row['SmartHosts']) || 'MX lookup' },
          'RequireTLS',
        ]}
        tasks={(connector) => [tasks.editConnector(connector), tasks.deleteConnector(connector)]}
      />
      <Loaded query={config}>{(row) => <SettingsPanel title="Retries" task={tasks.editRetries(row)} />}</Loaded>
    </>
  );
}

export function SpamPage() {
  const config = useQuery('Get-TransportConfig');
  const mayTrack = mayRun(useSession(), 'Get-MessageTrackingLog');
  return (
    <>
      <PageHead
        title="Spam"
        about="Incoming mail is scanned for spam and viruses by rspamd, which learns from the Junk folders."
      >
        {mayTrack && (
          <a class="button" href={addressOf('tracking', '', { EventId: 'REJECT' })}>
            Rejected mail
          </a>
        )}
      </PageHead>
      <Loaded query={config}>
        {(row) => (
          <>
            <SettingsPanel title="Spam filter" task={tasks.editSpamFilter(row)} />
            <SettingsPanel title="Sender checks" task={tasks.editSenderChecks(row)} />
            <SettingsPanel title="Sending limits" task={tasks.editSendingLimits(row)} />
          </>
        )}
      </Loaded>
      <CommandLine line={commandLine(config.command, config.parameters)} />
    </>
  );
}
