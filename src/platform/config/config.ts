/**
 * A host's configuration: one YAML file in its data folder, written when the cluster is formed or joined, read at
 * start. It says who this host is and where the others are, which changes only when a node is added or removed
 * (config-edit.ts). Everything that the cluster decides (who is active, in-sync sets, modes) is in the cluster
 * register, never here.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { isMissing, isProblem, messageOf, Problem } from '../../base/problem.ts';
import { textOf } from '../../base/text/file-text.ts';
import {
  MAX_ETCD_SETTING_LENGTH,
  MAX_HEARTBEAT_INTERVAL_MS,
  MAX_NETWORK_PRIORITY,
  MAX_NODES,
  MAX_TOLERATED_HEARTBEATS,
  MIN_HEARTBEAT_INTERVAL_MS,
  MIN_TOLERATED_HEARTBEATS,
} from '../../cluster/limits.ts';
import { checkNetworks } from '../../cluster/networks/check-networks.ts';
import { defaultHeartbeat } from '../../cluster/networks/cluster-network.ts';
import { LOCATION_NAME, LOCATION_NAME_RULE, NO_LOCATION } from '../../cluster/placement/placement-changes.ts';
import type { AcceptorPlace } from '../../cluster/register/document-records.ts';
import { DEFAULT_PREFIX } from '../../cluster/register/etcd-settings.ts';
import { placesOf, votesOfNodes } from '../../cluster/votes/acceptor-places.ts';
import { CONFIG_FILE_NAME } from './config-file-name.ts';
import { networkHosts } from './config-lookups.ts';
import { fieldError, readFields } from './field-error.ts';
import {
  byName,
  fields,
  writtenBoolean,
  writtenNumber,
  writtenText,
  writtenWord,
  writtenWords,
} from './written-values.ts';
import { parseYaml } from './yaml-text.ts';

export const MAX_ACCESS_PROCESSES = 32;

const port = writtenNumber(1, 65535);
export const hostNameSchema = v.pipe(
  v.string(),
  v.regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/, 'a host name: letters, digits and hyphens'),
);

const name = hostNameSchema;
export const rolesSchema = writtenWords(['mailbox', 'hub', 'access', 'witness']);

const hostSchema = fields({
  name,
  roles: rolesSchema,
  address: v.string(),
  /** The cluster service: register, status, administration; mutual TLS. */
  clusterPort: port,
  /** For each copy that this host has, by storage group: its port, or 0 for the cluster port (endpoints.ts). */
  copyPorts: byName(writtenNumber(0, 65535)),
  /** The certificate's key, from the register (base/wire/callers.ts). Absent: any key is accepted for this name. */
  key: v.exactOptional(v.string()),
});

const locationName = writtenText(
  v.pipe(
    v.string(),
    v.trim(),
    v.regex(LOCATION_NAME, LOCATION_NAME_RULE),
    v.check((text) => text.toLowerCase() !== NO_LOCATION, 'leave it out for none'),
  ),
);
export const locationSchema = fields({
  site: v.exactOptional(locationName),
  rack: v.exactOptional(locationName),
});

const heartbeatSchema = v.optional(
  fields({
    intervalMs: writtenNumber(MIN_HEARTBEAT_INTERVAL_MS, MAX_HEARTBEAT_INTERVAL_MS),
    toleratedMissed: writtenNumber(MIN_TOLERATED_HEARTBEATS, MAX_TOLERATED_HEARTBEATS),
  }),
  defaultHeartbeat,
);

/** Without a list there is one mixed network, on the hosts' addresses. */
export const networkSchema = fields({
  name: v.pipe(
    v.string(),
    v.normalize(),
    v.regex(/^[\p{L}\p{N}][\p{L}\p{M}\p{N} -]{0,62}$/u, 'a network name: letters, digits, spaces and hyphens'),
  ),
  role: writtenWord(['private', 'public', 'mixed']),
  priority: writtenNumber(1, MAX_NETWORK_PRIORITY),
  prefixLength: writtenNumber(1, 128),
  heartbeat: heartbeatSchema,
  addresses: byName(v.string()),
  hostNames: v.optional(byName(name, name)),
});

const clientPortsSchema = fields({
  address: v.string(),
  smtp: port,
  lmtp: port,
  submission: port,
  /** Submission with implicit TLS. Disabled if absent. */
  submissions: v.exactOptional(port),
  imap: port,
  imaps: port,
  /**
   * Holdfast does not write these four ports. If absent, they are derived from `imap` (settings/switched-protocols.ts).
   */
  pop3: v.exactOptional(port),
  pop3s: v.exactOptional(port),
  sieve: v.exactOptional(port),
  selfService: v.exactOptional(port),
  /** The HTTP interface without TLS. */
  api: port,
  /** The HTTP interface with TLS, or the users' pages with `usesPort443`. Disabled if absent. */
  apiTls: v.exactOptional(port),
  /** The HTTP interface with TLS while the users have `apiTls`. If absent, it is derived from `imap`. */
  console: v.exactOptional(port),
});

const mailAddress = v.pipe(v.string(), v.regex(/^[^\s@<>]+@[^\s@<>]+$/, 'a mail address is expected'));

const webAddress = v.pipe(
  v.string(),
  v.trim(),
  v.check((text) => /^https?:\/\//i.test(text) && URL.canParse(text), 'Invalid URL'),
  // The URL parser ignores these characters too.
  v.transform((text) => text.replaceAll(/[\t\n\r]/g, '')),
);

/** Where alerts are sent. */
const alertsSchema = v.pipe(
  fields({
    mail: v.exactOptional(
      v.union([
        v.pipe(
          mailAddress,
          v.transform((address) => [address]),
        ),
        v.pipe(v.array(mailAddress), v.minLength(1), v.maxLength(20)),
      ]),
    ),
    /**
     * The relay for alert mail, such as `relay.example.net:25`. Without it, mail goes to the servers that DNS names.
     */
    relay: v.exactOptional(
      v.pipe(
        v.string(),
        v.regex(
          /^(\[[\da-f:.]+\]|[a-z\d][a-z\d.-]*)(:\d{1,5})?$/i,
          'a server is expected, such as relay.example.net:25',
        ),
      ),
    ),
    webhook: v.exactOptional(webAddress),
    command: v.exactOptional(v.pipe(v.string(), v.minLength(1), v.maxCodePoints(1_000))),
  }),
  v.check(
    ({ mail, webhook, command }) => [mail, webhook, command].some((way) => way !== undefined),
    'one of mail, webhook or command is required',
  ),
);

const etcdSetting = v.pipe(v.string(), v.minLength(1), v.maxCodePoints(MAX_ETCD_SETTING_LENGTH));
const etcdEndpoints: v.GenericSchema<unknown, readonly string[]> = v.array(etcdSetting);

/** cluster/register/etcd-settings.ts checks the rest, with the quorum. */
export const etcdSchema = fields({
  endpoints: etcdEndpoints,
  prefix: v.optional(etcdSetting, DEFAULT_PREFIX),
  authorityFile: v.exactOptional(etcdSetting),
  certificateFile: v.exactOptional(etcdSetting),
  keyFile: v.exactOptional(etcdSetting),
  user: v.exactOptional(etcdSetting),
  passwordFile: v.exactOptional(etcdSetting),
});

const configSchema = fields({
  format: v.literal(1),
  cluster: fields({ id: v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/)), name }),
  host: name,
  /** This node's location, from the register (Set-ClusterNode). */
  location: v.optional(locationSchema),
  hosts: v.pipe(v.array(hostSchema), v.minLength(1), v.maxLength(MAX_NODES)),
  networks: v.optional(v.pipe(v.array(networkSchema), v.minLength(1), v.maxLength(8))),
  /**
   * The vote in addition to the nodes': a file share, at this host's path for it, or a host that only votes. Or etcd,
   * which replaces all votes.
   */
  witness: v.optional(
    v.union([
      fields({ share: v.pipe(v.string(), v.minLength(1)) }),
      fields({ host: name }),
      fields({ etcd: etcdSchema }),
    ]),
  ),
  /** A directory on shared storage. If set, it is the only vote. */
  quorumDisk: v.optional(v.pipe(v.string(), v.minLength(1))),
  /** Set if an eviction has left an even number of nodes without a witness, which is otherwise not allowed. */
  lacksWitness: v.exactOptional(writtenBoolean),
  clusteredMailboxServer: fields({ name, storageGroups: v.pipe(v.array(v.string()), v.minLength(1)) }),
  /** Where clients connect; only on hosts with the role hub or access. */
  clients: v.optional(clientPortsSchema),
  /** The domains for which this cluster receives mail, in ASCII or Unicode. The first is the main one. */
  acceptedDomains: v.array(v.string()),
  /** Mail for name+tag@ is delivered to name@. The default separator is a plus, and '' turns this off. */
  tagSeparator: v.exactOptional(v.pipe(v.string(), v.regex(/^[-+=_#]?$/, 'one of + - = _ # is expected, or nothing'))),
  /** Allows logins without TLS, which is only sensible if clients connect over loopback. */
  allowPlaintextLogin: writtenBoolean,
  /** Allows the HTTP interface without TLS beyond loopback. Default: false. */
  allowPlaintextApi: v.exactOptional(writtenBoolean),
  /** If absent, it depends on the machine. Version 0.5.0 refuses this field, so it is written only on request. */
  accessProcesses: v.exactOptional(writtenNumber(1, MAX_ACCESS_PROCESSES)),
  alerts: v.exactOptional(alertsSchema),
});

export type HostConfig = v.InferOutput<typeof configSchema>;
export type HostEntry = v.InferOutput<typeof hostSchema>;
export type ClientPorts = v.InferOutput<typeof clientPortsSchema>;

/** Problem('ConfigUnreadable' | 'ConfigInvalid' | 'NetworksUnfit'), each with the file and the line or field. */
export function loadConfig(dataFolder: string): HostConfig {
  return judged(loadWrittenConfig(dataFolder), join(dataFolder, CONFIG_FILE_NAME));
}

/** Like `loadConfig`, but accepts invalid networks from a manual edit. Problem('ConfigUnreadable' | 'ConfigInvalid') */
export function loadWrittenConfig(dataFolder: string): HostConfig {
  const path = join(dataFolder, CONFIG_FILE_NAME);
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw new Problem('ConfigUnreadable', `Cannot read the configuration ${path}: ${unreadable(error)}.`, {
      cause: error,
    });
  }
  return parseWrittenConfig(
    understood(path, () => textOf(bytes)),
    path,
  );
}

function unreadable(error: unknown): string {
  return isMissing(error)
    ? 'it is not there. Give the right folder with --data; if the folder of this host was lost, put holdfast.yaml and tls/ back from a backup, start the host, then reseed its copy with Update-StorageGroupCopy'
    : `${messageOf(error)}. Fix that, or give another folder with --data`;
}

function understood<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Problem(
      'ConfigInvalid',
      `Cannot use the configuration ${path}: ${messageOf(error)}. Correct it and start again.`,
      { cause: error },
    );
  }
}

/** Problem('ConfigInvalid' | 'NetworksUnfit') */
export function parseConfig(text: string, path: string): HostConfig {
  return judged(parseWrittenConfig(text, path), path);
}

/** Like `parseConfig`, but does not validate the networks. Problem('ConfigInvalid') */
export function parseWrittenConfig(text: string, path: string): HostConfig {
  const result = readFields(
    configSchema,
    understood(path, () => parseYaml(text)),
  );
  if (!result.success) {
    throw new Problem(
      'ConfigInvalid',
      `Cannot use the configuration ${path}: ${fieldError(result.issues)}. Correct it and start again.`,
    );
  }
  const config = result.output;
  checkQuorum(config, path);
  if (!config.hosts.some((host) => host.name === config.host)) {
    throw new Problem(
      'ConfigInvalid',
      `Cannot use the configuration ${path}: host: ${config.host} is not in the list of hosts. Correct it and start again.`,
    );
  }
  return config;
}

function checkQuorum(config: HostConfig, path: string): void {
  try {
    placesIn(config);
  } catch (error) {
    if (!isProblem(error)) throw error;
    throw new Problem(
      'ConfigInvalid',
      `Cannot use the configuration ${path}: ${error.message} Correct it and start again.`,
      { cause: error },
    );
  }
}

/** The register's votes. Problem('QuorumInvalid') */
export function placesIn({ hosts, witness, quorumDisk, lacksWitness }: HostConfig): readonly AcceptorPlace[] {
  const nodes = hosts.filter((host) => host.roles.includes('mailbox')).map((host) => host.name);
  if (lacksWitness === true && needsWitness({ hosts, witness, quorumDisk })) return votesOfNodes(nodes);
  if (witness !== undefined && 'host' in witness) {
    const { host } = witness;
    const isWitness = hosts.some((entry) => entry.name === host && entry.roles.includes('witness'));
    if (!isWitness) {
      throw new Problem(
        'QuorumInvalid',
        `Cannot form a quorum: ${host} is to be the witness and does not have that role. Give it the role witness.`,
      );
    }
  }
  return placesOf({ nodes, witness, quorumDisk });
}

/** Whether the cluster has an even number of nodes and no other vote. */
export function needsWitness({ hosts, witness, quorumDisk }: Pick<HostConfig, 'hosts' | 'witness' | 'quorumDisk'>) {
  const nodes = hosts.filter((host) => host.roles.includes('mailbox')).length;
  return nodes > 0 && nodes % 2 === 0 && witness === undefined && quorumDisk === undefined;
}

function judged(config: HostConfig, path: string): HostConfig {
  const faults = networkErrors(config);
  if (faults.length === 0) return config;
  throw new Problem(
    'NetworksUnfit',
    `Cannot use the networks in ${path}: ${faults.join('; ')}. Correct networks and start again.`,
  );
}

/** The reasons why the configured networks cannot be used. Empty if they can. */
export function networkErrors(config: HostConfig): readonly string[] {
  return config.networks === undefined ? [] : checkNetworks(config.networks, networkHosts(config)).refused;
}
