/** Accepted domains: the list, and one domain with the DNS records to publish and what DNS says about each now. */

import type { Row } from '../../../admin/command.ts';
import { CommandLine, Copyable, CopyButton } from '../../parts/copy.tsx';
import { Fault, Loading, PageHead, Panel } from '../../parts/layout.tsx';
import { binarySize } from '../../parts/sizes.ts';
import { commandLine } from '../command-line.ts';
import { isSameRecord, shownRecords } from '../dns-rows.ts';
import { textOf } from '../labels.ts';
import { List } from '../parts/list.tsx';
import { Loaded, Warnings } from '../parts/notices.tsx';
import { type PageProps, RefreshButton, SettingsPanel, TaskButton } from '../parts/page.tsx';
import { Badge, Fact, type Level } from '../parts/status.tsx';
import { linked, Table } from '../parts/table.tsx';
import { useQuery } from '../query.ts';
import { addressOf } from '../route.ts';
import { mayRun, useSession } from '../session.ts';
import * as tasks from '../tasks/domains.ts';

/** Often enough to watch a change arrive, while the administrator edits the zone in another window. */
const CHECK_MS = 30_000;

const MISSING = 'the record is missing.';

const results: Readonly<Record<string, readonly [Level, string]>> = {
  Passed: ['good', 'Correct'],
  Warning: ['weak', 'Warning'],
  Unknown: ['weak', 'Unknown'],
};

export function DomainsPage() {
  const types: Readonly<Record<string, string>> = tasks.domainTypes;
  return (
    <>
      <PageHead title="Domains" about="The domains that mail is accepted for.">
        <TaskButton task={tasks.addDomain()} kind="primary" icon="plus" />
      </PageHead>
      <List
        command="Get-AcceptedDomain"
        empty="No domains yet."
        columns={[
          linked('DomainName', 'domains', 'DomainName'),
          { name: 'DomainType', cell: (domain) => types[textOf(domain['DomainType'])] },
          { name: 'Customer' },
          {
            name: 'MailboxCount',
            label: 'Mailboxes',
            cell: (domain) => ofLimit(domain, 'MailboxCount', 'MaxMailboxes'),
          },
          {
            name: 'AssignedSpace',
            label: 'Assigned space',
            cell: (domain) => ofLimit(domain, 'AssignedSpace', 'MaxSpace'),
          },
          { name: 'Default', cell: (domain) => domain['Default'] === true && <Badge text="Default" /> },
        ]}
      />
    </>
  );
}

/** Only domains with limits are counted. */
function ofLimit(domain: Row, used: string, limit: string) {
  const [use, most] = [textOf(domain[used]), textOf(domain[limit])];
  return (
    <>
      {rounded(use)} <span class="quiet">{most === 'unlimited' ? 'no limit' : `of ${most}`}</span>
    </>
  );
}

/** Commands print a size exactly, so an odd one comes in bytes. */
function rounded(size: string): string {
  return size.replace(/^(\d+)B$/, (_, bytes: string) => binarySize(Number(bytes)));
}

function Limits({ domain }: { domain: Row }) {
  const use = {
    Mailboxes: textOf(domain['MailboxCount']),
    'Assigned as quotas': rounded(textOf(domain['AssignedSpace'])),
    'Used by messages': rounded(textOf(domain['TotalItemSize'])),
  };
  const before = domain['MailboxCount'] === null ? {} : use;
  return <SettingsPanel title="Limits" task={tasks.editDomainLimits(domain)} before={before} />;
}

export function DomainPage({ detail }: PageProps) {
  const query = useQuery('Get-AcceptedDomain', { Identity: detail });
  const hasRecords = mayRun(useSession(), 'Get-InternetConfig');
  const internet = useQuery('Get-InternetConfig', {}, { isOff: !hasRecords });
  const shown = query.answer?.rows[0];
  return (
    <>
      <PageHead title={textOf(shown?.['DomainName'] ?? detail)} parent={['#domains', 'Domains']}>
        <a class="button" href={addressOf('policy', detail)}>
          Blocked senders
        </a>
        <RefreshButton />
        {shown && <TaskButton task={tasks.removeDomain(shown)} />}
      </PageHead>
      <Loaded query={query}>
        {(domain) => (
          <>
            {hasRecords && (
              <Loaded query={internet}>
                {({ Fqdn: name }) => (name === null ? <NoHostName /> : <Records name={textOf(domain['DomainName'])} />)}
              </Loaded>
            )}
            <DkimKeys domain={domain} />
            <Limits domain={domain} />
            <SettingsPanel title="Settings" task={tasks.editDomain(domain)} />
          </>
        )}
      </Loaded>
    </>
  );
}

function NoHostName() {
  return (
    <Panel title="DNS records" actions={<TaskButton task={tasks.setHostName()} kind="primary" />}>
      <p class="empty">The DNS records depend on the public host name of this cluster, which is not set yet.</p>
    </Panel>
  );
}

/** The records are shown before their check, which can take seconds. */
function Records({ name }: { name: string }) {
  const records = useQuery('Get-DnsRecord', { Domain: name });
  const test = useQuery('Test-Domain', { Domain: name }, { everyMs: CHECK_MS });
  const checks = test.answer?.rows ?? [];
  const rows = records.answer && shownRecords(records.answer.rows, checks);
  const checkOf = (record: Row): Row | undefined => checks.find((check) => isSameRecord(check, record));
  const lines = useQuery('Get-DnsRecord', { Domain: name, ZoneFile: true }).answer?.rows;
  const zone = lines?.map((row) => `${textOf(row['Line'])}\n`).join('');
  const ports = checks.filter((check) => check['Type'] === 'Port');
  const status = { name: 'Result', label: 'Status' };
  return (
    <>
      <Panel title="DNS records" actions={zone && <CopyButton text={zone} label="Copy zone file" />}>
        <Fault text={records.fault || test.fault} />
        <Warnings lines={[...new Set([records, test].flatMap(({ answer }) => answer?.warnings ?? []))]} />
        {rows === undefined ? (
          records.fault === '' && <Loading />
        ) : (
          <Table
            command={records.command}
            rows={rows}
            columns={[
              { ...status, cell: (record) => <Result check={checkOf(record)} isLoading={test.isLoading} /> },
              { name: 'Purpose', cell: (record) => <Purpose record={record} /> },
              'Type',
              { name: 'Name', cell: (record) => copyable(record, 'Name') },
              {
                name: 'Value',
                cell: (record) => [copyable(record, 'Value'), <Reason key="" check={checkOf(record)} />],
              },
            ]}
          />
        )}
        <CommandLine line={commandLine(test.command, test.parameters)} />
      </Panel>
      {ports.length > 0 && (
        <Panel title="Ports">
          <Table
            command={test.command}
            rows={ports}
            columns={[
              { ...status, cell: (port) => <Result check={port} /> },
              { name: 'Purpose', label: 'Service' },
              { name: 'Value', label: 'Address' },
              'Name',
              { name: 'Error', label: 'Problem', cell: (port) => <Reason check={port} /> },
            ]}
          />
        </Panel>
      )}
    </>
  );
}

function copyable(record: Row, column: 'Name' | 'Value') {
  if (record[column] === '') return null;
  const what = `${column.toLowerCase()} of ${textOf(record['Type'])} record ${textOf(record['Name'])}`;
  return <Copyable key={column} text={textOf(record[column])} what={what} />;
}

function Purpose({ record }: { record: Row }) {
  return (
    <>
      <span class="unbroken">{textOf(record['Purpose'])}</span>
      {record['Required'] === false && <p class="quiet">Optional</p>}
    </>
  );
}

function Result({ check, isLoading }: { check: Row | undefined; isLoading?: boolean }) {
  if (check === undefined) return <span class="quiet">{isLoading ? 'Checking…' : 'Not checked'}</span>;
  const [level, text] = results[textOf(check['Result'])] ?? ['bad', 'Failed'];
  return <Fact level={level} text={textOf(check['Error']).startsWith(MISSING) ? 'Missing' : text} />;
}

function Reason({ check }: { check: Row | undefined }) {
  // The record to publish is shown right above.
  const text = textOf(check?.['Error']).replace(/ Publish: .*/s, '');
  return text === '' || text === MISSING ? null : <p class="quiet sentence">{text}</p>;
}

function DkimKeys({ domain }: { domain: Row }) {
  const state = (key: Row) => {
    if (key['Signs'] === true) return <Fact level="good" text="Signing" />;
    return <Fact level="weak" text={key['Published'] === false ? 'Not in DNS' : 'Not signing'} />;
  };
  const copy = (name: string, what: string) => ({
    name,
    cell: (key: Row) => <Copyable text={textOf(key[name])} what={`${what} of key ${textOf(key['Selector'])}`} />,
  });
  return (
    <Panel title="DKIM keys" actions={<TaskButton task={tasks.newDkimKey(domain)} kind="small" />}>
      <List
        isPlain
        command="Get-DkimKey"
        parameters={{ Domain: domain['DomainName'] }}
        everyMs={CHECK_MS}
        empty="This domain has no DKIM key. Many providers reject unsigned mail."
        columns={[{ name: 'Signs', label: 'Status', cell: state }, copy('DnsName', 'name'), copy('DnsText', 'value')]}
        tasks={(key) => [tasks.editDkimKey(key), tasks.deleteDkimKey(key)]}
      />
    </Panel>
  );
}
