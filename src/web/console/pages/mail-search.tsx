/** Finds messages in all mailboxes, and then offers to export or delete them. */
import { useState } from 'preact/hooks';
import type { Row } from '../../../admin/command.ts';
import { PageHead } from '../../parts/layout.tsx';
import type { Given } from '../command-line.ts';
import { textOf } from '../labels.ts';
import { Field } from '../parts/field.tsx';
import { ListPanel, Rows } from '../parts/list.tsx';
import { Progress } from '../parts/notices.tsx';
import { type PageProps, TaskButton } from '../parts/page.tsx';
import { type Query, useQuery } from '../query.ts';
import type { Typed } from '../route.ts';
import { commandCalled, mayRun, useSession } from '../session.ts';
import type { FieldSpec, Task } from '../task.ts';
import { givenOf } from '../task-input.ts';

const COMMAND = 'Search-Mailbox';

const fields: readonly FieldSpec[] = [
  { name: 'From', label: 'Sender address or domain' },
  { name: 'Recipients', label: 'Recipients or their domains' },
  { name: 'Subject', label: 'Subject contains' },
  { name: 'MessageId', label: 'Message-ID' },
  { name: 'Text', label: 'Text contains' },
  { name: 'Identity', label: 'Mailbox (empty for all)', suggests: 'users' },
  { name: 'Mailboxes', label: 'Further mailboxes' },
  { name: 'Start', label: 'Received from', kind: 'time' },
  { name: 'End', label: 'Received until', kind: 'time' },
];

export function MailSearchPage({ query: initial }: PageProps) {
  const session = useSession();
  const [asked, setAsked] = useState<Given>();
  const [progress, setProgress] = useState('');
  const query = useQuery(COMMAND, asked, { isOff: asked === undefined, onProgress: setProgress });
  const search = (given: Given): void => {
    setAsked(given);
    setProgress('');
    session.refresh();
  };
  return (
    <>
      <PageHead
        title="Find and delete"
        about="Find a message in every mailbox, such as phishing, and export or delete it. The text is also found in attachments. Separate alternatives with OR, and addresses with commas."
      />
      {mayRun(session, COMMAND) ? (
        <SearchForm initial={initial} onSearch={search} />
      ) : (
        <p class="empty">Searching mailboxes needs the role Recipient Administrator.</p>
      )}
      {asked !== undefined && (query.isLoading ? <Progress line={progress} /> : <Matches query={query} />)}
    </>
  );
}

function SearchForm({ initial, onSearch }: { initial: Typed; onSearch: (given: Given) => void }) {
  const properties = commandCalled(useSession(), COMMAND)?.parameters.properties ?? {};
  const mayRead = useMayReadMail();
  const shown = fields.filter(({ name }) => mayRead || name !== 'Text');
  // Only visible fields are taken from the address, or a link could add DeleteContent to a search.
  const [typed, setTyped] = useState<Typed>(Object.fromEntries(shown.map(({ name }) => [name, initial[name] ?? ''])));
  const submit = (event: Event): void => {
    event.preventDefault();
    onSearch(givenOf(properties, typed));
  };
  return (
    <form class="panel filter" aria-label="Criteria" onSubmit={submit}>
      {shown.map((field) => (
        <Field
          key={field.name}
          {...field}
          property={properties[field.name] ?? {}}
          value={typed[field.name] ?? ''}
          onType={(value) => setTyped((now) => ({ ...now, [field.name]: value }))}
        />
      ))}
      <button type="submit">Find messages</button>
    </form>
  );
}

function Matches({ query }: { query: Query }) {
  const mayRead = useMayReadMail();
  const total = Number(query.answer?.rows[0]?.['TotalItems'] ?? 0);
  const unsearchable = Number(query.answer?.rows[0]?.['TotalUnsearchable'] ?? 0);
  const mailbox = (row: Row): string => `${textOf(row['Identity'])}${row['MailboxRemoved'] ? ' (deleted user)' : ''}`;
  return (
    <ListPanel query={query}>
      {total + unsearchable > 0 && (
        <div class="tools">
          <strong role="status">
            {messages(total)} found
            {unsearchable > 0 && `, and ${unsearchable} with attachments that could not be searched`}
          </strong>
          <div class="actions">
            {mayRead && <TaskButton task={exportMatches(query.parameters, unsearchable > 0)} />}
            {total > 0 && <TaskButton task={deleteMatches(query.parameters)} />}
          </div>
        </div>
      )}
      <Rows
        isPlain
        query={query}
        empty="No messages match."
        columns={[
          { name: 'Identity', label: 'Mailbox', cell: mailbox },
          'Senders',
          'Subjects',
          'Folders',
          { name: 'ResultItemsCount', label: 'Matches' },
          { name: 'Recoverable', label: 'Already deleted' },
          ...(unsearchable > 0 ? [{ name: 'Unsearchable', label: 'Not searchable' }] : []),
        ]}
      />
    </ListPanel>
  );
}

function useMayReadMail(): boolean {
  return mayRun(useSession(), 'Export-Mailbox');
}

function messages(count: unknown = 0): string {
  return count === 1 ? '1 message' : `${Number(count)} messages`;
}

function onMatches(criteria: Given) {
  const named = [criteria['Identity'], criteria['Mailboxes']].flat().filter((each) => typeof each === 'string');
  return { command: COMMAND, fixed: criteria, subject: named.join(', ') || 'All mailboxes' };
}

function exportMatches(criteria: Given, hasUnsearchable: boolean): Task {
  return {
    ...onMatches(criteria),
    label: 'Save messages',
    intro: 'Exports each matching message as an .eml file on a mailbox server, with a list of checksums.',
    fields: [
      { name: 'ExportPath', label: 'Folder', help: 'A new or empty folder, such as /srv/case.', isRequired: true },
      ...(hasUnsearchable
        ? [{ name: 'IncludeUnsearchableItems', label: 'Include messages that could not be searched' }]
        : []),
    ],
    done: (row) => (row['Server'] ? `The messages were saved on ${textOf(row['Server'])}.` : 'No messages match.'),
  };
}

function deleteMatches(criteria: Given): Task {
  return {
    ...onMatches(criteria),
    fixed: { ...criteria, DeleteContent: true },
    label: 'Delete messages',
    intro:
      'Deletes every matching message, including any that has arrived since the search. An administrator can restore them for as long as each mailbox keeps deleted items.',
    submit: 'Delete',
    isDestructive: true,
    done: (row) => `${messages(row['TotalDeleted'])} deleted.`,
  };
}
