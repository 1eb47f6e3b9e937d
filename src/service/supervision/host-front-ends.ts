/**
 * The front ends of a host: the processes of the roles hub and access, by which people and other mail servers come in.
 * On a node they begin after its copies: without these there is nothing behind them, and after a power cut every moment
 * of the processor counts. And after the first look at the register: a hub that was away would refuse the mail of a new
 * domain or storage group for good.
 */

import { TEST_ALERT_MS, type TestAlertResults } from '../../admin/alerts/alert-methods.ts';
import type { FrontEndProbe } from '../../admin/context.ts';
import type { OpenSession } from '../../admin/recipients/access/session-methods.ts';
import {
  LAST_LOGINS_MS,
  type LastLogin,
  type LoginAccount,
  latestLogin,
} from '../../admin/recipients/login-methods.ts';
import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { isWanted, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { type HostConfig, hostEntry } from '../../platform/config/config.ts';
import { FrontEndProcess } from './front-end-process.ts';

/** A copy that takes longer to open keeps nobody out: the other node's may serve. */
const COPIES_LIMIT_MS = 5_000;
const COPIES_POLL_MS = 50;
/** Each front end reads in each storage group this often, and has as long for it. */
const READ_INTERVAL_MS = 2_000;
const REREAD_LIMIT_MS = 1_000;

export interface HostFrontEndsOptions {
  readonly config: HostConfig;
  readonly dataFolder: string;
  /** Whether the copies of this host have opened their files. */
  readonly areCopiesOpen: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class HostFrontEnds {
  readonly processes: readonly FrontEndProcess[];
  readonly #options: HostFrontEndsOptions;
  #cancel: Cancel | undefined;
  #hasPolledRegister = false;
  #wanted: readonly string[] = [];
  /** All their mail passes the queue of a hub. */
  #async: readonly string[] = [];
  #reading: PeriodicTask | undefined;

  constructor(options: HostFrontEndsOptions) {
    const { config, dataFolder, clock, logger } = options;
    const { roles } = hostEntry(config, config.host);
    this.#options = options;
    this.processes = (['hub', 'access'] as const)
      .filter((role) => roles.includes(role))
      .map((role) => new FrontEndProcess({ role, dataFolder, clock, logger }));
  }

  start(): void {
    const { clock, logger } = this.#options;
    this.#startWithin(clock.monotonicMs() + COPIES_LIMIT_MS);
    this.#reading = runPeriodically({ clock, logger, name: 'probes', intervalMs: READ_INTERVAL_MS }, async () => {
      await this.probe(this.#wanted, READ_INTERVAL_MS);
    });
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

  /** For whoever watches the cluster at a front end of this host. */
  clusterChanged(): void {
    for (const frontEnd of this.processes) frontEnd.notify('onClusterNews');
  }

  /** At these addresses, too, and at no further ones. To be said again and again: a process may have just begun. */
  listenAt(addresses: readonly string[]): void {
    for (const frontEnd of this.processes) frontEnd.notify('onAddresses', addresses);
  }

  async rereadSettings(): Promise<void> {
    await Promise.all(this.processes.map((frontEnd) => frontEnd.rereadSettings(REREAD_LIMIT_MS)));
  }

  /** In the order of `addresses`. Problem('TimedOut') */
  async lastLogins(addresses: readonly string[]): Promise<readonly (LastLogin | null)[]> {
    const responses = await Promise.all(
      this.processes.map((frontEnd) => frontEnd.lastLogins(addresses, LAST_LOGINS_MS)),
    );
    if (responses.includes(undefined)) throw temporaryProblem('TimedOut', 'A front end there does not answer.');
    return addresses.map((_, index) => latestLogin(responses.map((logins) => logins?.[index])));
  }

  /** Problem('TimedOut') */
  async recentLogins(account: LoginAccount): Promise<readonly LastLogin[]> {
    const responses = await Promise.all(
      this.processes.map((frontEnd) => frontEnd.recentLogins(account, LAST_LOGINS_MS)),
    );
    if (responses.includes(undefined)) throw temporaryProblem('TimedOut', 'A front end there does not answer.');
    return responses.flatMap((logins) => logins ?? []);
  }

  /** Problem('TimedOut') */
  async openSessions(guid: string): Promise<readonly OpenSession[]> {
    const responses = await Promise.all(this.processes.map((frontEnd) => frontEnd.openSessions(guid, LAST_LOGINS_MS)));
    if (responses.includes(undefined)) throw temporaryProblem('TimedOut', 'A front end there does not answer.');
    return responses.flatMap((sessions) => sessions ?? []);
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

  /** Whether each of them runs and says something within `limitMs`. */
  async areResponsive(limitMs: number): Promise<boolean> {
    const responses = await Promise.all(this.processes.map((frontEnd) => frontEnd.isResponsive(limitMs)));
    return !responses.includes(false);
  }

  /** People are better off at another front end: a hub cannot keep mail here. */
  get hasHungDisk(): boolean {
    return this.processes.some(({ stall }) => stall?.of === 'disk' && stall.isHung);
  }

  /** What the register says: nobody waits for a storage group that is not to be served. */
  seen(document: RegisterDocument): void {
    const all = Object.keys(document.storageGroups);
    this.#wanted = all.filter((storageGroup) => isWanted(document, storageGroup));
    this.#async = all.filter((storageGroup) => document.storageGroups[storageGroup]?.mode === 'async');
    for (const frontEnd of this.processes) frontEnd.keepOnly(this.#wanted);
  }

  /** Each front end reads in these storage groups now. Of the others it is told when it last did. */
  probe(storageGroups: readonly string[], limitMs: number): Promise<readonly FrontEndProbe[]> {
    const others = this.#wanted.filter((storageGroup) => !storageGroups.includes(storageGroup));
    const probes = this.processes.flatMap((frontEnd) => [
      ...storageGroups.map((storageGroup) =>
        frontEnd.read({ storageGroup, limitMs }, frontEnd.role === 'hub' && this.#async.includes(storageGroup)),
      ),
      ...others.map(async (storageGroup) => frontEnd.lastRead(storageGroup)),
    ]);
    return Promise.all(probes);
  }

  async stop(): Promise<void> {
    this.#cancel?.();
    this.#reading?.stop();
    await Promise.all(this.processes.map(({ process }) => process.stop()));
  }
}
