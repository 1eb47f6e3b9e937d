/**
 * The doors of a host: the processes of the roles hub and access, by which people and other mail servers come in. On a
 * node they begin after its copies: without these there is nothing behind them, and after a power cut every moment of
 * the processor counts. And after the first look at the register: a hub that was away would refuse the mail of a new
 * domain or storage group for good.
 */

import type { DoorProbe } from '../../admin/context.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isWanted, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { type Periodical, runPeriodically } from '../../cluster/run-periodically.ts';
import { type HostConfig, hostEntry } from '../../host/config.ts';
import { DoorProcess } from './door-process.ts';
import { CLUSTER_NEWS, HOSTS_CHANGED, LISTEN_AT } from './lifeline.ts';

/** A copy that takes longer to open keeps nobody out: the other node's may serve. */
const COPIES_LIMIT_MS = 5_000;
const COPIES_POLL_MS = 50;
/** Each door reads in each storage group this often, and has as long for it. */
const READ_INTERVAL_MS = 2_000;

export interface HostDoorsOptions {
  readonly config: HostConfig;
  readonly dataFolder: string;
  /** Whether the copies of this host have opened their files. */
  readonly areCopiesOpen: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class HostDoors {
  readonly processes: readonly DoorProcess[];
  readonly #options: HostDoorsOptions;
  #cancel: Cancel | undefined;
  #hasLooked = false;
  #wanted: readonly string[] = [];
  /** All their mail passes the queue of a hub. */
  #async: readonly string[] = [];
  #reading: Periodical | undefined;

  constructor(options: HostDoorsOptions) {
    const { config, dataFolder, clock, logger } = options;
    const { roles } = hostEntry(config, config.host);
    this.#options = options;
    this.processes = (['hub', 'access'] as const)
      .filter((role) => roles.includes(role))
      .map((role) => new DoorProcess({ role, dataFolder, clock, logger }));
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
    if ((this.#hasLooked && areCopiesOpen()) || clock.monotonicMs() >= deadlineMs) {
      for (const { process } of this.processes) process.start();
    } else this.#cancel = clock.after(COPIES_POLL_MS, () => this.#startWithin(deadlineMs));
  }

  onLooked(): void {
    this.#hasLooked = true;
  }

  hostsChanged(): void {
    for (const { process } of this.processes) process.tell(HOSTS_CHANGED);
  }

  /** For whoever watches the cluster at a door of this host. */
  clusterNews(): void {
    for (const { process } of this.processes) process.tell(CLUSTER_NEWS);
  }

  /** At these addresses, too, and at no further ones. To be said again and again: a process may have just begun. */
  listenAt(addresses: readonly string[]): void {
    for (const { process } of this.processes) process.tell([LISTEN_AT, ...addresses].join(' '));
  }

  /** Whether each of them runs and says something within `limitMs`. */
  async answer(limitMs: number): Promise<boolean> {
    const reports = await Promise.all(this.processes.map((door) => door.report(limitMs)));
    return reports.every((report) => report !== undefined);
  }

  /** People are better off at another door: a hub cannot keep mail here. */
  get hasHungDisk(): boolean {
    return this.processes.some(({ stall }) => stall?.of === 'disk' && stall.isHung);
  }

  /** What the register says: nobody waits for a storage group that is not to be served. */
  seen(document: RegisterDocument): void {
    const all = Object.keys(document.storageGroups);
    this.#wanted = all.filter((storageGroup) => isWanted(document, storageGroup));
    this.#async = all.filter((storageGroup) => document.storageGroups[storageGroup]?.mode === 'async');
    for (const door of this.processes) door.keepOnly(this.#wanted);
  }

  /** Each door reads in these storage groups now. Of the others it is told when it last did. */
  probe(storageGroups: readonly string[], limitMs: number): Promise<readonly DoorProbe[]> {
    const others = this.#wanted.filter((storageGroup) => !storageGroups.includes(storageGroup));
    const probes = this.processes.flatMap((door) => [
      ...storageGroups.map((storageGroup) =>
        door.read({ storageGroup, limitMs }, door.role === 'hub' && this.#async.includes(storageGroup)),
      ),
      ...others.map(async (storageGroup) => door.lastRead(storageGroup)),
    ]);
    return Promise.all(probes);
  }

  async stop(): Promise<void> {
    this.#cancel?.();
    this.#reading?.stop();
    await Promise.all(this.processes.map(({ process }) => process.stop()));
  }
}
