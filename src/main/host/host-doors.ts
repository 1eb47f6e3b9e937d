/**
 * The doors of a host: the processes of the roles hub and access, by which people and other mail servers come in. On a
 * node they begin after its copies: without these there is nothing behind them, and after a power cut every moment of
 * the processor counts. And after the first look at the register: a hub that was away would refuse the mail of a new
 * domain or storage group for good.
 */
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { type HostConfig, hostEntry } from '../../host/config.ts';
import type { DoorProcess } from './host-conditions.ts';
import { CLUSTER_NEWS, HOSTS_CHANGED, LISTEN_AT } from './lifeline.ts';
import { roleMemory } from './role-memory.ts';
import { RoleProcess } from './role-process.ts';

/** A copy that takes longer to open keeps nobody out: the other node's may serve. */
const COPIES_LIMIT_MS = 5_000;
const COPIES_POLL_MS = 50;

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

  constructor(options: HostDoorsOptions) {
    const { config, dataFolder, clock, logger } = options;
    const { roles } = hostEntry(config, config.host);
    this.#options = options;
    this.processes = (['hub', 'access'] as const)
      .filter((role) => roles.includes(role))
      .map((role) => ({
        role,
        process: new RoleProcess({
          name: role,
          memory: roleMemory[role],
          args: () => [role, '--data', dataFolder],
          clock,
          logger,
          onStarted: () => undefined,
          onEnded: () => Promise.resolve(),
        }),
      }));
  }

  start(): void {
    this.#startWithin(this.#options.clock.monotonicMs() + COPIES_LIMIT_MS);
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
    if (this.processes.some(({ process }) => process.pid === undefined)) return false;
    const reports = await Promise.all(this.processes.map(({ process }) => process.report(limitMs)));
    return reports.every((report) => report !== undefined);
  }

  async stop(): Promise<void> {
    this.#cancel?.();
    await Promise.all(this.processes.map(({ process }) => process.stop()));
  }
}
