/** Message tracking: what happened to a message, on every host. Each message unfolds into its events. */

import { useState } from 'preact/hooks';
import type { Row } from '../../../admin/command.ts';
import { Fault, Loading, PageHead } from '../../parts/layout.tsx';
import { shownValue, textOf } from '../labels.ts';
import { ExportButton, ListPanel, PAGE_ROWS, Pager } from '../parts/list.tsx';
import { type LogSpec, useLogSearch } from '../parts/log-search.tsx';
import { Warnings } from '../parts/notices.tsx';
import { type PageProps, TaskButton } from '../parts/page.tsx';
import { Badge } from '../parts/status.tsx';
import { Table } from '../parts/table.tsx';
import { useQuery } from '../query.ts';
import type { CommandResult } from '../server.ts';
import { mayRun, useSession } from '../session.ts';
import { editTrackingLog } from '../tasks/mail-flow.ts';
import { events, messagesIn, type TrackedMessage } from '../tracked.ts';

const log: LogSpec = {
  command: 'Get-MessageTrackingLog',
  fields: [
    { name: 'Sender', suggests: 'users' },
    { name: 'Recipients', label: 'Recipient', suggests: 'users' },
    { name: 'MessageSubject' },
    { name: 'MessageId' },
    { name: 'EventId', choices: Object.fromEntries(Object.entries(events).map(([id, [title]]) => [id, title])) },
  ],
  period: ['Start', 'End'],
};

const NAMED_RECIPIENTS = 3;
const ISO_TIME = /\d{4}-\d\d-\d\dT[\d:.]+Z/g;
const details = { Detail: '', Folder: 'Folder: ', Verdict: 'Checks: ', Login: 'Login: ', ClientIp: 'Client: ' };

export function TrackingPage(props: PageProps) {
  const { form, query } = useLogSearch(log, props);
  const { answer, fault } = query;
  const isOff = !mayRun(useSession(), 'Get-TransportConfig');
  const config = useQuery('Get-TransportConfig', {}, { isOff }).answer?.rows[0];
  return (
    <>
      <PageHead title="Message tracking" about="Find out what happened to a message.">
        {config && <TaskButton task={{ ...editTrackingLog(config), label: 'Settings' }} />}
      </PageHead>
      {form}
      <ListPanel query={query}>
        <Fault text={fault} />
        {answer === undefined ? fault === '' && <Loading /> : <Messages answer={answer} />}
      </ListPanel>
    </>
  );
}

function Messages({ answer }: { answer: CommandResult }) {
  const [turned, setTurned] = useState({ answer, page: 0 });
  const page = turned.answer === answer ? turned.page : 0;
  const messages = messagesIn(answer.rows);
  const warnings = (answer.warnings ?? []).map((line) => line.replace(ISO_TIME, (time) => shownValue(time, 'time')));
  const none =
    warnings.length === 0
      ? 'No messages match this filter.'
      : 'No messages match in the part of the log that could be read.';
  return (
    <>
      {messages.length > 0 && (
        <div class="tools">
          <Pager page={page} total={messages.length} onTurn={(to) => setTurned({ answer, page: to })} />
          <ExportButton command={log.command} read={() => Promise.resolve({ rows: answer.rows })} />
        </div>
      )}
      <Warnings lines={warnings} />
      {messages.length === 0 && <p class="empty">{none}</p>}
      {messages.slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS).map((message) => (
        <Message key={message.key} message={message} isOpen={messages.length === 1} />
      ))}
    </>
  );
}

function Message({ message, isOpen }: { message: TrackedMessage; isOpen: boolean }) {
  const { time, subject, sender, recipients, outcomes } = message;
  const more = recipients.length - NAMED_RECIPIENTS;
  const id = message.events.map((event) => textOf(event['MessageId'])).find(Boolean);
  return (
    <details class="message" open={isOpen}>
      <summary>
        <span>
          <strong>{subject || '(no subject)'}</strong>
          <span class="quiet">{`${sender || '<>'} to ${recipients.slice(0, NAMED_RECIPIENTS).join(', ')}${more > 0 ? ` and ${more} more` : ''}`}</span>
        </span>
        <span class="actions">{outcomes.map(badge)}</span>
        <time class="quiet" dateTime={time}>
          {shownValue(time, 'time')}
        </time>
      </summary>
      <Table
        command={log.command}
        rows={message.events}
        columns={[
          'Timestamp',
          { name: 'EventId', cell: (event) => badge(textOf(event['EventId'])) },
          { name: 'Server', label: 'Machine' },
          'Recipients',
          { name: 'Detail', label: 'Details', cell: detailsOf },
        ]}
      />
      {id !== undefined && <p class="quiet inset">{`Message ID: ${id}`}</p>}
    </details>
  );
}

function badge(kind: string) {
  const [title = kind, level] = events[kind] ?? [];
  return <Badge key={kind} level={level} text={title} />;
}

function detailsOf(event: Row) {
  return Object.entries(details)
    .filter(([name]) => event[name])
    .map(([name, label]) => <p key={name}>{`${label}${textOf(event[name])}`}</p>);
}
