/**
 * What is left to do in a new cluster. Every step is derived from the cluster's state, so it is ticked however it was
 * done. A step whose state cannot be read is left out.
 */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Row } from '../../../admin/command.ts';
import type { ClusterOverview } from '../../../admin/monitoring/cluster-overview.ts';
import { Loading, Panel } from '../../parts/layout.tsx';
import type { Given } from '../command-line.ts';
import { textOf } from '../labels.ts';
import { FormLink } from '../parts/advice.tsx';
import { TaskButton } from '../parts/page.tsx';
import { Mark } from '../parts/status.tsx';
import { type Query, useQuery } from '../query.ts';
import { addressOf } from '../route.ts';
import type { Task } from '../task.ts';
import { newAdministrator } from '../tasks/cluster.ts';
import { enableAcme, newDkimKey, setHostName } from '../tasks/domains.ts';
import { editSpamFilter, newConnector } from '../tasks/mail-flow.ts';
import { newUser } from '../tasks/users.ts';
import { storageGroupsIn } from './users.tsx';

const HIDDEN = 'holdfast-setup-hidden';

type UseRows = (command: string, parameters?: Given) => readonly Row[] | undefined;
type Step = readonly [title: string, isDone: boolean | undefined, action: ComponentChildren];

/** Once hidden or complete it stays folded in this browser, and then runs no commands. */
export function Setup({ picture }: { picture: ClusterOverview }) {
  const [isHidden, setIsHidden] = useState(localStorage.getItem(HIDDEN) === 'true');
  const toggle = (): void => {
    localStorage.setItem(HIDDEN, String(!isHidden));
    setIsHidden(!isHidden);
  };
  const button = (
    <button type="button" class="small" aria-expanded={!isHidden} onClick={toggle}>
      {isHidden ? 'Show' : 'Hide'}
    </button>
  );
  return (
    <Panel title="Setup checklist" actions={button}>
      {!isHidden && <Steps picture={picture} />}
    </Panel>
  );
}

function Steps({ picture }: { picture: ClusterOverview }) {
  const queries: Query[] = [];
  const useRows: UseRows = (command, parameters) => {
    const query = useQuery(command, parameters);
    queries.push(query);
    return query.answer?.rows;
  };
  const all = [...useMailSteps(picture, useRows), ...useSafetySteps(picture, useRows)];
  const steps = all.filter(([, isDone]) => isDone !== undefined);
  const done = steps.filter(([, isDone]) => isDone).length;
  const isComplete = done === all.length;
  useEffect(() => {
    if (isComplete) localStorage.setItem(HIDDEN, 'true');
  }, [isComplete]);
  // Steps that appear one by one would move the buttons under the mouse.
  if (queries.some(({ answer, fault }) => answer === undefined && fault === '')) return <Loading />;
  return (
    <>
      <p class="quiet inset">{`${done} of ${steps.length} steps done`}</p>
      <ul class="items steps">
        {steps.map(([title, isDone, action]) => (
          <li key={title} class={isDone ? 'done' : ''}>
            {isDone ? <Mark level="good" /> : <span class="mark open" />}
            <span>
              <span class="unseen">{isDone ? 'Done: ' : 'To do: '}</span>
              {title}
            </span>
            {!isDone && action}
          </li>
        ))}
      </ul>
    </>
  );
}

function hasAny(rows: readonly Row[] | undefined): boolean | undefined {
  return rows && rows.length > 0;
}

function start(task: Task) {
  return <TaskButton task={{ ...task, title: task.title ?? task.label, label: 'Start' }} kind="small" />;
}

function useMailSteps(picture: ClusterOverview, useRows: UseRows): readonly Step[] {
  const internet = useRows('Get-InternetConfig')?.[0];
  const hostName = internet && textOf(internet['Fqdn']);
  const domain = useRows('Get-AcceptedDomain')?.find((row) => row['Default'] === true);
  const domainName = textOf(domain?.['DomainName']);
  const checks = useQuery('Test-Domain', { Domain: domainName }, { isOff: !hostName || !domain }).answer?.rows;
  const required = checks?.filter((row) => row['Type'] !== 'Port' && row['Required'] === true);
  const isPublished = required?.every((row) => /^(Passed|Warning)$/.test(textOf(row['Result'])));
  const certificates = useRows('Get-ExchangeCertificate')?.filter((row) => row['ShownTo'] === 'Clients');
  const isCertified = certificates?.every((row) => row['Status'] !== 'Invalid' && covers(row, hostName ?? ''));
  const users = useRows('Get-MailboxStatistics', { ResultSize: 2 });
  const hasUsers = users?.some((row) => !textOf(row['Identity']).startsWith('postmaster@'));
  const transport = useRows('Get-TransportConfig')?.[0];
  const keys = useRows('Get-DkimKey');
  const records = (
    <a class="button" href={addressOf('domains', domainName)}>
      Show records
    </a>
  );
  return [
    ['Add users', hasUsers, start(newUser(storageGroupsIn(picture)))],
    ['Set the public host name', internet && hostName !== '', start(setHostName())],
    ['Create a connector for outbound mail', hasAny(useRows('Get-SendConnector')), start(newConnector())],
    ['Create a DKIM key', domain && hasAny(keys), domain && start(newDkimKey(domain))],
    ['Publish the DNS records', domain && isPublished === true, records],
    ['Get a certificate for the host name', internet && isCertified, hostName && start(enableAcme())],
    [
      'Connect a spam filter',
      transport && transport['SpamFilterConfigured'] === true,
      transport && start(editSpamFilter(transport)),
    ],
  ];
}

function covers(certificate: Row, hostName: string): boolean {
  const names = certificate['CertificateDomains'] as readonly string[];
  return names.includes(hostName) || names.includes(hostName.replace(/^[^.]+/, '*'));
}

function useSafetySteps({ groups, servers }: ClusterOverview, useRows: UseRows): readonly Step[] {
  const copies = useRows('Get-StorageGroupCopyStatus');
  const unsaved = groups.find(({ identity }) =>
    copies?.every((copy) => copy['Identity'] !== identity || copy['LatestFullBackupTime'] === null),
  );
  const hasArchive = useRows('Get-Archive')?.some((row) => row['Status'] !== 'Disabled');
  const open = (page: string) => (
    <a class="button" href={addressOf(page)}>
      Open
    </a>
  );
  const isTested = useRows('Get-FailoverTest')?.some((test) => !test['Error']);
  const isRedundant = groups.every((group) => group.copies.length > 1);
  const test = isRedundant && (
    <FormLink command="Test-Failover" typed={{ Identity: servers[0]?.name ?? '' }}>
      Test
    </FormLink>
  );
  const alerts = useRows('Get-AlertSettings')?.[0];
  const hasAlerts =
    alerts && ['Mail', 'Webhook', 'Command', 'FileSettings'].some((name) => textOf(alerts[name]) !== '');
  return [
    ['Create an administrator login', hasAny(useRows('Get-ExchangeAdministrator')), start(newAdministrator())],
    ['Add a second machine with a copy of the mail', isRedundant, null],
    ['Test a failover', isTested, test],
    ['Enable the archive, or take a backup', hasArchive || (copies && unsaved === undefined), open('backup')],
    ['Send alerts to an outside address', hasAlerts, open('alerts')],
  ];
}
