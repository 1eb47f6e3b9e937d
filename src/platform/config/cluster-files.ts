/**
 * The paths of the files of a cluster that was formed on one machine. They are declared once, because the formation,
 * the demo and the shell must agree on them.
 *
 *   DIR/cluster.json           the marker: format, cluster id, and whether formation has finished
 *   DIR/demo.json              what runs where now
 *   DIR/admin/                 the administrator's certificate, and the token of the HTTP API
 *   DIR/ca/                    the cluster's own authority
 *   DIR/witness/               the file share witness
 *   DIR/quorum/                or the directory that is the only vote
 *   DIR/etcd/                  or the data and log of the etcd that the demo runs
 *   DIR/second-disk/           stands for another disk, where the demo has a second copy on one host
 *   DIR/shared-storage/        stands for storage that all nodes reach, where the demo has one set of files
 *   DIR/unfinished.restore/    while restore-cluster works: the storage groups that it has fetched
 *   DIR/<host>/                a host's data folder
 */
import { join } from 'node:path';
import { CONFIG_FILE_NAME } from './config-file-name.ts';

export const clusterFiles = {
  marker: (folder: string) => join(folder, 'cluster.json'),
  demo: (folder: string) => join(folder, 'demo.json'),
  administrator: (folder: string) => join(folder, 'admin'),
  token: (folder: string) => join(folder, 'admin', 'token'),
  authority: (folder: string) => join(folder, 'ca'),
  /** The shell's new credentials, until Update-ClusterCredentials has finished. */
  newCredentials: (folder: string) => join(folder, 'new-credentials.json'),
  witness: (folder: string) => join(folder, 'witness'),
  quorumDisk: (folder: string) => join(folder, 'quorum'),
  etcd: (folder: string) => join(folder, 'etcd'),
  secondDisk: (folder: string) => join(folder, 'second-disk'),
  sharedStorage: (folder: string) => join(folder, 'shared-storage'),
  restoring: (folder: string) => join(folder, 'unfinished.restore'),
  host: (folder: string, host: string) => join(folder, host),
} as const;

/** The paths in a host's data folder. */
export const hostFiles = {
  config: (dataFolder: string) => join(dataFolder, CONFIG_FILE_NAME),
  /** The configuration that is in effect (service/host-config/agreed-config.ts). */
  agreed: (dataFolder: string) => join(dataFolder, 'agreed.json'),
  /** The folder of this host's vote in the cluster's register. */
  acceptor: (dataFolder: string) => join(dataFolder, 'acceptor'),
  /** The register's set of votes, as last known to this host. */
  votes: (dataFolder: string) => join(dataFolder, 'votes.json'),
  /** The register as this host last read it, if it is stored in etcd or on a quorum disk. */
  register: (dataFolder: string) => join(dataFolder, 'register.json'),
  /** Exists while the machine joins, and holds the keys that it has generated. */
  joining: (dataFolder: string) => join(dataFolder, 'joining.json'),
  /** Exists while the files of a copy are being moved to another folder. */
  moving: (dataFolder: string) => join(dataFolder, 'moving.json'),
  /** Exists once the host has been evicted. */
  evicted: (dataFolder: string) => join(dataFolder, 'evicted'),
  /** The Unix sockets through which the host's processes reach each other. */
  sockets: (dataFolder: string) => join(dataFolder, 'sockets'),
  /** Holds only the lock of the job process. */
  jobs: (dataFolder: string) => join(dataFolder, 'jobs'),
  /** Holds only the lock by which the copies take turns in reading attachments. */
  extractor: (dataFolder: string) => join(dataFolder, 'extractor'),
  /** The logs that a witness keeps. */
  witnessLogs: (dataFolder: string) => join(dataFolder, 'witness-logs'),
  witnessLogNames: (dataFolder: string) => join(dataFolder, 'witness-log-names.json'),
  copies: (dataFolder: string) => join(dataFolder, 'copies'),
  /** The secret that authenticates heartbeats between the hosts of this cluster. */
  heartbeatKey: (dataFolder: string) => join(dataFolder, 'heartbeat.key'),
  /** The other keys that are accepted while the heartbeat key is being replaced. */
  otherHeartbeatKeys: (dataFolder: string) => join(dataFolder, 'heartbeat-others.key'),
  /** The keys that seal the register's secrets. A pure witness has none. */
  secretsKey: (dataFolder: string) => join(dataFolder, 'secrets.key'),
  /** Log and database of one storage group. */
  copy: (dataFolder: string, storageGroup: string) => join(dataFolder, 'copies', storageGroup),
  /** The logs of the messages that a hub has accepted and queued. */
  queues: (dataFolder: string) => join(dataFolder, 'queues'),
  /** Spool for large messages that the hub is receiving. */
  coming: (dataFolder: string) => join(dataFolder, 'coming'),
  /** Spool for large messages that mail clients are uploading. */
  uploads: (dataFolder: string, storageGroup: string) => join(dataFolder, 'uploads', storageGroup),
  /** The addresses that a hub knows, for when no copy can be asked. */
  recipients: (dataFolder: string) => join(dataFolder, 'recipients'),
  /** How far a hub has trained its spam filter. */
  lessonPositions: (dataFolder: string) => join(dataFolder, 'spam-lessons.json'),
  /** Which mail policy the register names. */
  publishedPolicy: (dataFolder: string) => join(dataFolder, 'published-policy.json'),
  /** The mail policy that a hub last fetched, for when no copy can be asked. */
  mailPolicy: (dataFolder: string) => join(dataFolder, 'mail-policy.json'),
  /** The recipient of mail for postmaster, if one was set. */
  postmaster: (dataFolder: string) => join(dataFolder, 'postmaster'),
  /** The transport settings of all hubs. */
  transport: (dataFolder: string) => join(dataFolder, 'transport.json'),
  imap: (dataFolder: string) => join(dataFolder, 'imap.json'),
  pop: (dataFolder: string) => join(dataFolder, 'pop.json'),
  manageSieve: (dataFolder: string) => join(dataFolder, 'managesieve.json'),
  selfService: (dataFolder: string) => join(dataFolder, 'self-service.json'),
  accountPolicy: (dataFolder: string) => join(dataFolder, 'account-policy.json'),
  internet: (dataFolder: string) => join(dataFolder, 'internet.json'),
  /** ACME orders with their keys until the certificates are stored, and when failed ones are retried. */
  acmeOrders: (dataFolder: string) => join(dataFolder, 'acme-orders.json'),
  /** Where the copies send their logs. */
  archive: (dataFolder: string) => join(dataFolder, 'archive.json'),
  /** Marks a cluster that was restored for a drill: its hub sends nothing to other servers. */
  drill: (dataFolder: string) => join(dataFolder, 'drill'),
  /** The message tracking log of this host's processes. */
  tracking: (dataFolder: string) => join(dataFolder, 'tracking'),
  /** A folder for the tracking log of each other host. */
  trackingCopies: (dataFolder: string) => join(dataFolder, 'tracking-copies'),
  /** The audit log: the changes that administrators have made at any host. */
  audit: (dataFolder: string) => join(dataFolder, 'audit'),
  lastLogins: (dataFolder: string, role: string) => join(dataFolder, `last-logins-${role}.json`),
  /** The last logins at all hosts. */
  keptLogins: (dataFolder: string) => join(dataFolder, 'last-logins.jsonl'),
  /** The answers that `holdfast setup` was given. */
  setup: (dataFolder: string) => join(dataFolder, 'setup.json'),
  /** The cluster's format level (level-note.ts). */
  formatLevel: (dataFolder: string) => join(dataFolder, 'format-level.json'),
  /** The register's takeover time, as last seen. */
  takeoverTime: (dataFolder: string) => join(dataFolder, 'takeover-time.json'),
  /** The named accounts of the HTTP interface. */
  administrators: (dataFolder: string) => join(dataFolder, 'administrators.json'),
  /**
   * The accounts that are restricted to domains. They are in a separate file so that earlier versions do not find them.
   */
  domainAdministrators: (dataFolder: string) => join(dataFolder, 'domain-administrators.json'),
  /** The register's `domainCustomers`, if it has them. */
  customers: (dataFolder: string) => join(dataFolder, 'customers.json'),
  /** The domains' limits, which apply to mailboxes that are created from the directory. */
  domainLimits: (dataFolder: string) => join(dataFolder, 'domain-limits.json'),
  /** The commit mode of each storage group, as last reported. */
  modes: (dataFolder: string) => join(dataFolder, 'modes.json'),
  /** What the console plots. */
  history: (dataFolder: string) => join(dataFolder, 'history.json'),
  /** The records of the monthly report: those of the whole cluster, and those that this host's hub has counted. */
  reportRecords: (dataFolder: string) => join(dataFolder, 'report-records.json'),
  mailCounts: (dataFolder: string) => join(dataFolder, 'mail-counts.json'),
  /** The register's alert settings, as last seen. */
  alertSettings: (dataFolder: string) => join(dataFolder, 'alert-settings.json'),
  /** The alerts that were sent. */
  alerts: (dataFolder: string) => join(dataFolder, 'alerts.json'),
  /** On a witness: an empty file that exists once a node has answered. */
  nodeContact: (dataFolder: string) => join(dataFolder, 'node-contact'),
  /** SHA-256 of the token of the HTTP API, as hex. */
  apiTokenSha256: (dataFolder: string) => join(dataFolder, 'api-token.sha256'),
  /** The process group that the demo last started for this host. */
  processGroup: (dataFolder: string) => join(dataFolder, 'process-group'),
  /** The socket on which the service takes commands from this machine. */
  commands: (dataFolder: string) => join(dataFolder, 'commands.socket'),
  logFolder: (dataFolder: string) => join(dataFolder, 'log'),
  /** The output of the host's processes. */
  log: (dataFolder: string) => join(dataFolder, 'log', 'host.log'),
} as const;
