/**
 * The shell's connection to the cluster. It finds the hosts from a folder and sends the command, with the
 * administrator's certificate, to the first one that responds. Every host except a witness can run every command.
 */

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as v from 'valibot';
import { outcomeUnknown, PROGRESS_NOTICE, USER_NOTICE } from '../../admin/admin-protocol.ts';
import type { AdminRequest, AdminResponse } from '../../admin/registry.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import type { Clock } from '../../base/clock.ts';
import { silentLogger } from '../../base/logger.ts';
import { ignoreProblem, isProblem, messageOf, Problem, temporaryProblem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import { memberCalled } from '../../base/wire/callers.ts';
import type { Channel } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { timeoutScale } from '../../cluster/timing.ts';
import { identityFolders, readIdentity } from '../../platform/certificates/identity.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { readMarker } from '../../platform/config/cluster-marker.ts';
import { type HostConfig, type HostEntry, loadConfig, loadWrittenConfig } from '../../platform/config/config.ts';
import { CONFIG_FILE_NAME } from '../../platform/config/config-file-name.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { PROGRAM_NAME, START_COMMAND } from '../../platform/config/program-name.ts';
import { readTakeoverNote, UNKNOWN_TAKEOVER_MS } from '../../platform/config/takeover-note.ts';
import { firstToConnect } from '../../platform/network/channels/first-to-connect.ts';
import { type TlsIdentity, TlsNetwork } from '../../platform/network/channels/tls-network.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { refuseEvicted } from '../../service/host-config/host-list.ts';
import { loginName } from './login-name.ts';

const CONNECT_TIMEOUT_MS = 1_500;
const RESPONSE_TIMEOUT_MS = 120_000;
/** A timer may fire this much early, measured by the monotonic clock. */
const TIMERS_ARE_EARLY_MS = 100;
/** The duration of these commands depends on the size of the database, the mail or the cluster. */
const LONG_COMMANDS =
  /^((update|enable|backup|optimize|release|restore|import|export|search)-|move-(mailbox|\w+path)$|\w+-nodemaintenance$)/i;
/** With these parameters the duration depends on the length of a list. */
const LISTS = ['FromCsv', 'FromPasswdFile'];
const SEED_TIMEOUT_MS = DAY_MS;

export function responseTimeoutMs({ command, parameters }: AdminRequest): number {
  return LONG_COMMANDS.test(command) || LISTS.some((name) => name in parameters)
    ? SEED_TIMEOUT_MS
    : RESPONSE_TIMEOUT_MS;
}

export interface ClusterAccess {
  readonly hosts: readonly HostEntry[];
  readonly identity: TlsIdentity;
  /** Refuses a host whose key differs from the one in `hosts`. */
  readonly checksHostKeys?: boolean;
  /** Scales the timeouts. Absent: the default. */
  readonly takeoverMs?: number;
  readonly isDemo?: boolean;
}

export interface ShellHome {
  /** The folder that has, or is to get, the folders admin and ca. */
  readonly home: string;
  readonly config: HostConfig;
  /** The folder of the certificate that the shell presents. */
  readonly identityFolder: string;
}

interface Search {
  /** Without a folder admin, use the certificate of an access host, which may run every command anyway. */
  readonly mayUseHost?: boolean;
}

/**
 * `folder` is the folder in which the cluster was formed, or one host's data folder.
 * Problem('ClusterNotFound' | 'NoAdministrator'), and those of reading its files.
 */
export function findCluster(folder: string, search: Search = {}): ClusterAccess {
  const { config, identityFolder } = findShellHome(folder, search);
  const dataFolder = existsSync(hostFiles.config(folder)) ? folder : clusterFiles.host(folder, config.host);
  return {
    hosts: config.hosts,
    identity: readIdentity(identityFolder),
    takeoverMs: readTakeoverNote(dataFolder) ?? UNKNOWN_TAKEOVER_MS,
    isDemo: existsSync(hostFiles.processGroup(dataFolder)),
  };
}

/** Throws as `findCluster` does. */
export function findShellHome(folder: string, { mayUseHost = false }: Search): ShellHome {
  if (existsSync(join(folder, CONFIG_FILE_NAME))) {
    const home = [folder, dirname(folder)].find((each) => existsSync(clusterFiles.administrator(each)));
    if (home !== undefined)
      return { home, config: loadWrittenConfig(folder), identityFolder: clusterFiles.administrator(home) };
    const config = mayUseHost ? loadWrittenConfig(folder) : undefined;
    if (config !== undefined && hostEntry(config, config.host).roles.includes('access'))
      return { home: folder, config, identityFolder: join(folder, identityFolders.host) };
    const orElse = mayUseHost ? ' If that folder is lost, run this command on a host with the role access.' : '';
    throw new Problem(
      'NoAdministrator',
      `Cannot run commands from here: there is no administrator certificate. Run them where the cluster was formed, or copy the folder admin from there to ${clusterFiles.administrator(folder)}.${orElse}`,
    );
  }
  const marker = readMarker(folder);
  if (marker === undefined) {
    throw new Problem(
      'ClusterNotFound',
      `Cannot find a cluster in ${folder}: neither a demo nor a host has its data there. Start one with "${START_COMMAND}", or give the right folder with --data.`,
    );
  }
  return { home: folder, config: anyConfig(folder, marker.hosts), identityFolder: clusterFiles.administrator(folder) };
}

/**
 * The demo encourages users to try damaging or deleting a host's folder. Any other host that was not evicted has the
 * list too.
 */
function anyConfig(folder: string, hosts: readonly string[]): HostConfig {
  const faults: unknown[] = [];
  for (const host of hosts) {
    try {
      const dataFolder = clusterFiles.host(folder, host);
      refuseEvicted(dataFolder, host);
      return loadConfig(dataFolder);
    } catch (error) {
      faults.push(error);
    }
  }
  throw faults[0] ?? new Problem('ClusterNotFound', `Cannot find a cluster in ${folder}: it names no host`);
}

const responseSchema = v.object({
  rows: v.array(v.record(v.string(), v.union([v.string(), v.number(), v.boolean(), v.null(), v.array(v.string())]))),
  whatIf: v.optional(v.string()),
});

export class AdminClient {
  readonly #access: ClusterAccess;
  readonly #clock: Clock;
  readonly #network: TlsNetwork;
  readonly #onProgress: (line: string) => void;

  constructor(access: ClusterAccess, onProgress: (line: string) => void = () => undefined) {
    this.#access = access;
    this.#onProgress = onProgress;
    this.#clock = { ...machineClock, timeoutScale: () => timeoutScale(access.takeoverMs ?? 0) };
    this.#network = new TlsNetwork({
      clock: this.#clock,
      identity: access.identity,
      locate: (endpoint) => {
        const host = access.hosts.find((each) => `${each.name}/cluster` === endpoint);
        return host === undefined ? [] : [{ address: host.address, port: host.clusterPort, network: '' }];
      },
      belongs: (host, key) => !access.checksHostKeys || memberCalled(access.hosts, host, key) !== undefined,
      logger: silentLogger,
      onListenError: () => undefined,
    });
  }

  /** Throws the command's Problem, or Problem('ClusterUnreachable') if no host responds. */
  async run(request: AdminRequest): Promise<AdminResponse> {
    const connection = await this.#connect();
    try {
      return await sendCommand(connection, this.#clock, request);
    } catch (error) {
      // Perhaps only that host is cut off from the votes or from etcd. A read-only command is safe to repeat.
      if (!isProblem(error, 'NoQuorum') || !/^get-/i.test(request.command)) throw error;
      const asked = connection.channel.remoteHost;
      const others = this.#access.hosts.filter((host) => host.name !== asked && !onlyVotes(host));
      const other = await this.#connect(others).catch(() => Promise.reject(error));
      return await sendCommand(other, this.#clock, request);
    }
  }

  /** Whether a host accepts this administrator. */
  async answers(): Promise<boolean> {
    try {
      (await this.#connect()).channel.close('done');
      return true;
    } catch (error) {
      if (isProblem(error, 'ClusterUnreachable')) return false;
      throw error;
    }
  }

  /** A witness comes last: it can only report that it runs no commands. */
  async #connect(hosts = this.#access.hosts): Promise<Rpc> {
    const groups = [hosts.filter((host) => !onlyVotes(host)), hosts.filter(onlyVotes)];
    for (const group of groups.filter(({ length }) => length > 0)) {
      const channel = await this.#connectToAny(group).catch(ignoreProblem);
      const notices = { [PROGRESS_NOTICE]: (body: Buffer) => this.#onProgress(body.toString('utf8')) };
      if (channel !== undefined) return new Rpc(channel, { clock: this.#clock, notices });
    }
    const tried = groups.flat().map(({ name, address, clusterPort }) => `${name} (${address}:${clusterPort})`);
    const next = this.#access.isDemo
      ? `Start it with "${START_COMMAND}", or start a host with "${PROGRAM_NAME} demo start-host NAME"`
      : 'Check on these hosts that the service is running and reachable: systemctl status holdfast';
    throw temporaryProblem(
      'ClusterUnreachable',
      `Cannot reach the cluster: no host answers; tried ${tried.join(', ')}. ${next}.`,
    );
  }

  /** The next host is tried after the usual timeout, while a slow one keeps its scaled timeout. */
  async #connectToAny(hosts: readonly HostEntry[]): Promise<Channel> {
    const attempts = new AbortController();
    const { signal } = attempts;
    const ways = hosts.map(
      (host) => () => this.#network.connect(`${host.name}/cluster`, CONNECT_TIMEOUT_MS, { signal }),
    );
    return await firstToConnect(ways, CONNECT_TIMEOUT_MS, signal).finally(() => attempts.abort());
  }
}

async function sendCommand(connection: Rpc, clock: Clock, request: AdminRequest): Promise<AdminResponse> {
  const timeoutMs = responseTimeoutMs(request);
  const lateMs = clock.monotonicMs() + scaledMs(clock, timeoutMs) - TIMERS_ARE_EARLY_MS;
  try {
    connection.notify(USER_NOTICE, Buffer.from(loginName()));
    const response = await connection.ask('admin', Buffer.from(JSON.stringify(request)), timeoutMs);
    return parseResponse(response);
  } catch (error) {
    if (!isProblem(error) || !['ChannelClosed', 'TimedOut'].includes(error.code)) throw error;
    if (connection.isClosed || clock.monotonicMs() >= lateMs)
      throw outcomeUnknown(request.command, connection.channel.remoteHost, error);
    // The connected host did respond: its error names another host that did not.
    throw new Problem('OutcomeUnknown', error.message, { temporary: true, cause: error });
  } finally {
    connection.channel.close('done');
  }
}

function onlyVotes({ roles }: HostEntry): boolean {
  return roles.every((role) => role === 'witness');
}

/** Whether a host's service accepts connections. Reads that host's own folder, since others may not know it yet. */
export async function hostAnswers(folder: string, host: string): Promise<boolean> {
  const access = findCluster(clusterFiles.host(folder, host));
  return await new AdminClient({ ...access, hosts: access.hosts.filter((each) => each.name === host) }).answers();
}

function parseResponse(response: Buffer): AdminResponse {
  try {
    const { rows, whatIf } = v.parse(responseSchema, JSON.parse(response.toString('utf8')));
    return whatIf === undefined ? { rows } : { rows, whatIf };
  } catch (error) {
    throw new Problem(
      'AnswerInvalid',
      `Cannot understand the host's answer: ${messageOf(error).split('\n')[0]}. It may run another version.`,
      { cause: error },
    );
  }
}
