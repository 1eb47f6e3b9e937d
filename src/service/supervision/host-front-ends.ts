/**
 * Supervises a host's front ends: the hub and access processes, to which clients and other mail servers connect. On a
 * node they start after the copies: they are useless without them, and after a power cut the copies need the CPU. They
 * also wait for the first poll of the register, or a hub that was down would reject the mail of a new domain or storage
 * group permanently.
 */

import { TEST_ALERT_MS, type TestAlertResults } from '../../admin/alerts/alert-methods.ts';
import type { FrontEndProbe } from '../../admin/context.ts';
import type { RaisedAlert } from '../../admin/monitoring/alerts.ts';
import { mergeSessions, type OpenSession } from '../../admin/recipients/access/session-methods.ts';
import {
  LAST_LOGINS_MS,
  type LastLogin,
  type LoginAccount,
  latestLogin,
} from '../../admin/recipients/sign-in/login-methods.ts';
import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { isWanted, type RegisterDocument } from '../../cluster/register/register-document.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { serverNameOf } from '../../platform/network/channels/endpoints.ts';
import type { Arrival } from '../../platform/network/channels/socket-pipe.ts';
import { accessProcessCount } from '../../platform/shared/sibling-count.ts';
import { accessEndpoint } from '../../processes/access/resets/report-method.ts';
import { AccessProcesses } from './access-processes.ts';
import { FrontEndProcess } from './front-end-process.ts';
import { worstProbes } from './merged-reports.ts';

/** The front ends start after this time even if a copy is not open, because another node's copy may be active. */
const COPIES_LIMIT_MS = 5_000;
const COPIES_POLL_MS = 50;
/** The interval and the timeout of each front end's test read in each storage group. */
const READ_INTERVAL_MS = 2_000;
const REREAD_LIMIT_MS = 1_000;
/** Long enough for a slow mail server. A report that is given up while it is on its way would be sent again. */
const REPORT_LIMIT_MS = 30 * 60_000;

export interface HostFrontEndsOptions {
  readonly config: HostConfig;
  readonly dataFolder: string;
  readonly areCopiesOpen: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class HostFrontEnds {
  readonly serverName: string;
  readonly processes: readonly FrontEndProcess[];
  readonly #options: HostFrontEndsOptions;
  readonly #access: AccessProcesses | undefined;
  #cancel: Cancel | undefined;
  #hasPolledRegister = false;
  #wanted: readonly string[] = [];
  /** The storage groups in async mode. All their mail passes through a hub's queue. */
  #async: readonly string[] = [];
  #reading: PeriodicTask | undefined;

  constructor(options: HostFrontEndsOptions) {
    const { config, dataFolder, clock, logger } = options;
    const { roles } = hostEntry(config, config.host);
    this.#options = options;
    this.serverName = serverNameOf(accessEndpoint(config.host));
    const common = { dataFolder, clock, logger };
    const count = accessProcessCount(config.accessProcesses);
    this.#access = roles.includes('access') ? new AccessProcesses({ ...common, count }) : undefined;
    const hub = roles.includes('hub') ? [new FrontEndProcess({ ...common, role: 'hub' })] : [];
    this.processes = [...hub, ...(this.#access?.all ?? [])];
  }

  start(): void {
    const { clock, logger } = this.#options;
    this.#startWithin(clock.monotonicMs() + COPIES_LIMIT_MS);
    this.#reading = runPeriodically(
      { clock, logger, name: 'probes', intervalMs: READ_INTERVAL_MS, phaseMs: 0 },
      async () => {
        await this.probe(this.#wanted, READ_INTERVAL_MS);
      },
    );
  }

  #startWithin(deadlineMs: number): void {
    const { clock, areCopiesOpen } = this.#options;
    if ((this.#hasPolledRegister && areCopiesOpen()) || clock.monotonicMs() >= deadlineMs) {
      for (const { process } of this.processes) process.start();
    } else this.#cancel = clock.after(COPIES_POLL_MS, () => this.#startWithin(deadlineMs));
  }

  onRegisterPolled(): void {
    this.#hasPolledRegister = true;
  }

  hostsChanged(): void {
    for (const frontEnd of this.processes) frontEnd.notify('onHostsChanged');
  }

  /** Makes the consoles that are open on this host refresh. */
  clusterChanged(): void {
    for (const frontEnd of this.processes) frontEnd.notify('onClusterNews');
  }

  /** Sets the additional addresses to listen on. Call this repeatedly, because a process may have just restarted. */
  listenAt(addresses: readonly string[], announced: readonly string[]): void {
    for (const frontEnd of this.processes) frontEnd.notify('onAddresses', addresses, announced);
  }

  /** Takes a connection from the cluster port, for the first access process. */
  handOver(arrival: Arrival): void {
    const access = this.processes.find(({ role }) => role === 'access');
    if (access?.hasResponded === true) access.process.handOver(arrival);
    else arrival.socket.destroy();
  }

  async rereadSettings(): Promise<void> {
    await Promise.all(this.processes.map((frontEnd) => frontEnd.rereadSettings(REREAD_LIMIT_MS)));
  }

  /** The results are in the order of `addresses`. Problem('TimedOut') */
  async lastLogins(addresses: readonly string[]): Promise<readonly (LastLogin | null)[]> {
    const responses = await this.#askAll((frontEnd) => frontEnd.lastLogins(addresses, LAST_LOGINS_MS));
    return addresses.map((_, index) => latestLogin(responses.map((logins) => logins[index])));
  }

  /** Problem('TimedOut') */
  async recentLogins(account: LoginAccount): Promise<readonly LastLogin[]> {
    return (await this.#askAll((frontEnd) => frontEnd.recentLogins(account, LAST_LOGINS_MS))).flat();
  }

  /** Problem('TimedOut') */
  async openSessions(guid: string): Promise<readonly OpenSession[]> {
    return mergeSessions((await this.#askAll((frontEnd) => frontEnd.openSessions(guid, LAST_LOGINS_MS))).flat());
  }

  async #askAll<T>(ask: (frontEnd: FrontEndProcess) => Promise<T | undefined>): Promise<T[]> {
    const responses = await Promise.all(this.processes.map(ask));
    if (responses.every((response) => response !== undefined)) return responses;
    throw temporaryProblem('TimedOut', 'A front end there does not answer.');
  }

  /** Problem('TimedOut') */
  async testAlert(): Promise<TestAlertResults> {
    const access = this.processes.find(({ role }) => role === 'access');
    const results = await access?.testAlert(TEST_ALERT_MS + REREAD_LIMIT_MS);
    if (results !== undefined) return results;
    throw temporaryProblem(
      'TimedOut',
      "Cannot send an alert: the access process does not respond. See the host's log.",
    );
  }

  /** Problem('AlertNotSent' | 'TimedOut') */
  async mailReport(to: string | null, report: RaisedAlert): Promise<void> {
    const access = this.processes.find(({ role }) => role === 'access');
    if (!(await access?.mailReport(REPORT_LIMIT_MS, to, report)))
      throw temporaryProblem('AlertNotSent', 'Cannot send the monthly report: the access process is not running.');
  }

  /**
   * Whether every role has a process that responds within `limitMs`, and none hangs. A process that hangs still gets
   * its share of the connections. One that has exited gets none, so its siblings serve alone until it is back.
   */
  async areResponsive(limitMs: number): Promise<boolean> {
    const responses = await Promise.all(this.processes.map((frontEnd) => frontEnd.isResponsive(limitMs)));
    const roles = new Set(this.processes.filter((_, index) => responses[index]).map(({ role }) => role));
    return this.processes.every(
      ({ role, hasResponded }, index) => responses[index] || (!hasResponded && roles.has(role)),
    );
  }

  /** Whether the hub's disk hangs. It then cannot queue mail, and clients are better served by another front end. */
  get hasHungDisk(): boolean {
    return this.processes.some(({ stall }) => stall?.of === 'disk' && stall.isHung);
  }

  /** Takes from the register which storage groups should be online. Only those are probed. */
  seen(document: RegisterDocument): void {
    const all = Object.keys(document.storageGroups);
    this.#wanted = all.filter((storageGroup) => isWanted(document, storageGroup));
    this.#async = all.filter((storageGroup) => document.storageGroups[storageGroup]?.mode === 'async');
    for (const frontEnd of this.processes) frontEnd.keepOnly(this.#wanted);
  }

  /** Has each front end read these storage groups now. For the others it reports the time since the last read. */
  async probe(storageGroups: readonly string[], limitMs: number): Promise<readonly FrontEndProbe[]> {
    const others = this.#wanted.filter((storageGroup) => !storageGroups.includes(storageGroup));
    const probes = this.processes.flatMap((frontEnd) => [
      ...storageGroups.map((storageGroup) =>
        frontEnd.read({ storageGroup, limitMs }, frontEnd.role === 'hub' && this.#async.includes(storageGroup)),
      ),
      ...others.map(async (storageGroup) => frontEnd.lastRead(storageGroup)),
    ]);
    return worstProbes(await Promise.all(probes));
  }

  async stop(): Promise<void> {
    this.#cancel?.();
    this.#reading?.stop();
    await Promise.all(this.processes.map(({ process }) => process.stop()));
    this.#access?.close();
  }
}
