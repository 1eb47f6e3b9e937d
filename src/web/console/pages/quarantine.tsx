/** The spam quarantine: its messages and settings, and the preview of one message. */
import type { Row } from '../../../admin/command.ts';
import { Facts, PageHead, Panel } from '../../parts/layout.tsx';
import { shownValue, textOf } from '../labels.ts';
import { ListPanel, Rows } from '../parts/list.tsx';
import { type LogSpec, useLogSearch } from '../parts/log-search.tsx';
import { Loaded } from '../parts/notices.tsx';
import { type PageProps, RefreshButton, SettingsPanel, TaskButton } from '../parts/page.tsx';
import { useQuery } from '../query.ts';
import { addressOf } from '../route.ts';
import { mayRun, useSession } from '../session.ts';
import { deleteHeld, editQuarantine, releaseHeld, subjectOf } from '../tasks/quarantine.ts';

const search: LogSpec = {
  command: 'Get-QuarantineMessage',
  fields: [
    { name: 'SenderAddress', label: 'Sender' },
    { name: 'RecipientAddress', label: 'Recipient' },
    { name: 'Subject' },
  ],
  period: ['StartReceivedDate', 'EndReceivedDate'],
};

const causes: Readonly<Record<string, string>> = { HighConfSpam: 'Spam', Dmarc: 'DMARC', TransportRule: 'Rule' };

function causeOf(message: Row): string {
  const type = textOf(message['Type']);
  return `${causes[type] ?? type}: ${textOf(message['Reason'])}`;
}

export function QuarantinePage(props: PageProps) {
  const session = useSession();
  const { form, query } = useLogSearch(search, props);
  const link = (message: Row) => (
    <a href={addressOf('quarantine', textOf(message['Identity']))}>{subjectOf(message)}</a>
  );
  return (
    <>
      <PageHead title="Spam quarantine" about="Mail that is held until it is released, or until it expires.">
        <RefreshButton />
      </PageHead>
      {form}
      <ListPanel query={query}>
        <Rows
          query={query}
          empty="No held message matches this filter."
          columns={[
            { name: 'Subject', cell: mayRun(session, 'Preview-QuarantineMessage') ? link : subjectOf },
            { name: 'ReceivedTime', label: 'Received' },
            { name: 'SenderAddress', label: 'Sender' },
            { name: 'RecipientAddress', label: 'Held for' },
            { name: 'Reason', cell: causeOf },
          ]}
          tasks={(message) => [releaseHeld(message), deleteHeld(message)]}
        />
      </ListPanel>
      {mayRun(session, 'Get-ContentFilterConfig') && <Settings />}
    </>
  );
}

function Settings() {
  return (
    <Loaded query={useQuery('Get-ContentFilterConfig')}>
      {(config) => <SettingsPanel title="Settings" task={editQuarantine(config)} />}
    </Loaded>
  );
}

export function QuarantinedMessagePage({ detail }: PageProps) {
  const query = useQuery('Preview-QuarantineMessage', { Identity: detail });
  const shown = query.answer?.rows[0];
  const next = (): string => '#quarantine';
  return (
    <>
      <PageHead title={shown ? subjectOf(shown) : detail} parent={['#quarantine', 'Spam quarantine']}>
        {shown && <TaskButton task={{ ...releaseHeld(shown), next }} kind="primary" />}
        {shown && <TaskButton task={{ ...deleteHeld(shown), next }} />}
      </PageHead>
      <Loaded query={query}>
        {(message) => (
          <>
            <Panel title="Details">
              <Facts
                facts={{
                  From: textOf(message['From']),
                  'Reply to': textOf(message['ReplyTo']),
                  'Envelope sender': textOf(message['SenderAddress']),
                  'Held for': textOf(message['RecipientAddress']),
                  Reason: causeOf(message),
                  Received: shownValue(message['ReceivedTime'], 'time'),
                  Expires: shownValue(message['Expires'], 'time'),
                  Attachments: textOf(message['Attachments']) || 'None',
                }}
              />
            </Panel>
            <Panel title="Text">
              <p class="inset message-text">{textOf(message['Body']) || 'The message has no text.'}</p>
            </Panel>
          </>
        )}
      </Loaded>
    </>
  );
}
