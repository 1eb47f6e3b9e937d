/** What the demo prints when it is up: what listens where, how to log in, what to try next. */
import { resolve } from 'node:path';
import { shellWord } from '../../base/text/shell-word.ts';
import { isOn } from '../../cluster/copy-name.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import type { ClientPorts } from '../../platform/config/config.ts';
import { dataOption } from '../../platform/config/default-data-folder.ts';
import { PROGRAM_NAME } from '../../platform/config/program-name.ts';
import { PASSWORD, SERVER_NAME, STORAGE_GROUP } from './specification.ts';

export interface Summary {
  readonly clients: ClientPorts;
  readonly hasWebmail: boolean;
  readonly hasDav: boolean;
  /** Addresses where the same ports are open too. */
  readonly otherFrontEnds: readonly string[];
  /** The floating addresses among them, which lead to the node that serves. */
  readonly movingAddresses: readonly string[];
  readonly users: readonly string[];
  readonly folder: string;
  readonly hosts: readonly { readonly name: string; readonly address: string; readonly processGroup: number }[];
  readonly etcd?: { readonly endpoint: string; readonly processGroup: number };
  readonly activeHost: string;
  /** The first passive copy; empty without one. */
  readonly passiveCopy: string;
  /** A standby copy is only activated manually. */
  readonly isStandby: boolean;
  /** The folder that all nodes share. If absent, each node has a copy. */
  readonly sharedFolder?: string;
  /** The token of the HTTP API. */
  readonly token: string;
}

export function summaryText(summary: Summary): string {
  const rows = [
    ...serviceRows(summary),
    ...otherFrontEndRows(summary),
    ...hostRows(summary),
    ...registerRows(summary),
    ...loginRows(summary),
    ...nextRows(summary),
  ];
  const widths = [0, 1].map((column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  const lines = rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  );
  return `\n${lines.join('\n')}\n\n${mailboxLink(summary)}`;
}

/** The floating address follows a failover. Without one, the link leads to the hub, which outlives the nodes. */
function mailboxLink({ clients, hasWebmail, folder, movingAddresses: [floating], users: [user] }: Summary): string {
  const enable = `${PROGRAM_NAME} Set-SelfServiceSettings -Enabled:true -JmapEnabled:true${dataOption(folder)}`;
  if (!hasWebmail) return `The webmail is off in this cluster. To enable it: ${enable}\n\n`;
  if (clients.selfService === undefined || user === undefined) return '';
  const link = (address: string) => `https://${address}:${clients.selfService}/?user=${user}`;
  const lines = [
    `Open a mailbox: ${link(floating ?? clients.address)}`,
    `The password is "${PASSWORD}". The browser warns, because the demo signs its own certificate.`,
    ...(floating === undefined ? [] : [`Through a forwarded port (SSH, a dev container): ${link(clients.address)}`]),
  ];
  return `${lines.join('\n')}\n\n`;
}

type TableRow = readonly [string, string, string];

const services = [
  ['smtp', 'SMTP', ''],
  ['lmtp', 'LMTP', ''],
  ['submission', 'Submission', ''],
  ['submissions', 'Submission, TLS', ''],
  ['imap', 'IMAP', ''],
  ['imaps', 'IMAPS', ''],
  ['pop3', 'POP3', ''],
  ['pop3s', 'POP3S', ''],
  ['sieve', 'ManageSieve', ''],
  ['selfService', 'Self-service', 'https://'],
  ['api', 'API', 'http://'],
  ['apiTls', 'API, TLS', 'https://'],
] as const;

function serviceRows({ clients: ports, hasWebmail, hasDav }: Summary): readonly TableRow[] {
  const rows = services
    .filter(([name]) => ports[name] !== undefined)
    .map(
      ([name, label, scheme], index): TableRow => [
        index === 0 ? 'Listens' : '',
        name === 'selfService' && hasWebmail ? 'Webmail, JMAP' : label,
        `${scheme}${ports.address}:${ports[name]}`,
      ],
    );
  const dav: TableRow = ['', 'CalDAV, CardDAV', `https://${ports.address}:${ports.selfService}/dav/`];
  return hasDav && ports.selfService !== undefined ? [...rows, dav] : rows;
}

function otherFrontEndRows({ otherFrontEnds, movingAddresses }: Summary): readonly TableRow[] {
  const frontEnds: readonly TableRow[] =
    otherFrontEnds.length === 0 ? [] : [['', 'the same, also at', otherFrontEnds.join(', ')]];
  const moving = movingAddresses.map((address): TableRow => ['', 'wherever it is served', address]);
  return [...frontEnds, ...moving];
}

function hostRows({ hosts, activeHost }: Summary): readonly TableRow[] {
  return hosts.map((host, index) => [
    index === 0 ? 'Hosts' : '',
    host.name,
    `${host.address}, process group ${host.processGroup}${host.name === activeHost ? ', active' : ''}`,
  ]);
}

function registerRows({ etcd }: Summary): readonly TableRow[] {
  return etcd === undefined ? [] : [['Register', 'etcd', `${etcd.endpoint}, process group ${etcd.processGroup}`]];
}

function loginRows({ users, folder }: Summary): readonly TableRow[] {
  const last = users.at(-1);
  const names = users.length > 1 ? `${users[0]} … ${last}` : (last ?? 'none');
  return [
    ['Log in', names, `password ${PASSWORD}`],
    ['API token', clusterFiles.token(folder), ''],
  ];
}

/** Commands that can be pasted. They have --data only if the shell would not find the folder by itself. */
function nextRows(summary: Summary): readonly TableRow[] {
  const { folder, hosts, activeHost, clients, token } = summary;
  const data = dataOption(folder);
  const group = hosts.find((host) => host.name === activeHost)?.processGroup ?? 0;
  return [
    // The token is in the URL's fragment, so it reaches no server and no log. The page removes it from the address bar.
    ['Try next', 'watch it in a browser', `http://${clients.address}:${clients.api}/#login/${token}`],
    ...lookRows(summary, data),
    ...changeRows(summary, data),
    ...sharedRows(summary, data, group),
    ['', 'kill the active', `kill -9 -- -${group}; ${PROGRAM_NAME} Get-ClusteredMailboxServerStatus${data}`],
  ];
}

function lookRows({ sharedFolder }: Summary, data: string): readonly TableRow[] {
  if (sharedFolder === undefined) return [['', 'see replication', `${PROGRAM_NAME} Get-StorageGroupCopyStatus${data}`]];
  return [['', 'see who has the files', `${PROGRAM_NAME} Get-StorageGroup${data}; ls ${shellWord(sharedFolder)}`]];
}

/** `group` is the process group of the active host. */
function sharedRows(
  { sharedFolder, activeHost, passiveCopy }: Summary,
  data: string,
  group: number,
): readonly TableRow[] {
  if (sharedFolder === undefined || passiveCopy === '') return [];
  const place = `-Machines ${passiveCopy},${activeHost} -SharedStoragePath ${shellWord(resolve(sharedFolder, '../Sales'))}`;
  return [
    ['', 'add a second server', `${PROGRAM_NAME} New-ClusteredMailboxServer mbx02 -StorageGroup Sales ${place}${data}`],
    [
      '',
      'get the active fenced',
      `kill -s STOP -- -${group}; sleep 10; ${PROGRAM_NAME} Get-ClusteredMailboxServerStatus${data}`,
    ],
  ];
}

/** How the passive copy becomes the active one. */
function changeRows({ activeHost, passiveCopy, isStandby }: Summary, data: string): readonly TableRow[] {
  if (passiveCopy === '') return [];
  if (isStandby) {
    const command = `Restore-StorageGroupCopy '${STORAGE_GROUP}' -StandbyMachine ${passiveCopy}`;
    return [['', 'once the active is dead', `${PROGRAM_NAME} ${command}${data}`]];
  }
  if (isOn(passiveCopy, activeHost)) {
    const command = `Restore-StorageGroupCopy '${STORAGE_GROUP}' -ReplaceLocations`;
    return [['', 'serve from the other disk', `${PROGRAM_NAME} ${command}${data}`]];
  }
  const command = `Move-ClusteredMailboxServer ${SERVER_NAME} -TargetMachine ${passiveCopy} -MoveComment try`;
  return [['', 'move the server', `${PROGRAM_NAME} ${command}${data}`]];
}
