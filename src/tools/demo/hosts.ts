/** Starts, watches and stops the demo's hosts, including those that `demo start-host` has restarted. */
import type { ChildProcess } from 'node:child_process';
import { constants } from 'node:os';
import { pollUntil } from '../../base/async/poll.ts';
import { sleep } from '../../base/clock.ts';
import { Problem } from '../../base/problem.ts';
import { ETCD_NAME } from '../../cluster/votes/acceptor-places.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { readMarker } from '../../platform/config/cluster-marker.ts';
import { dataOption } from '../../platform/config/default-data-folder.ts';
import { PROGRAM_NAME } from '../../platform/config/program-name.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { etcdAnswers, spawnEtcd } from './demo-etcd.ts';
import { readProcessGroup } from './demo-file.ts';
import { demoLimits } from './limits.ts';
import { exitReason, runningGroup, signalHost, spawnHost } from './processes.ts';

export interface RunningHost {
  readonly name: string;
  readonly processGroup: number;
  readonly data: string;
}

export class DemoHosts {
  readonly #folder: string;
  #startNames: readonly string[] = [];
  #etcdChild: ChildProcess | undefined;
  /** Hosts that were seen running, with the group that was seen. */
  readonly #seen = new Map<string, number>();
  /** How each of our child processes ended, by process group. */
  readonly #ends = new Map<number, string>();
  #stopRequests = 0;
  #endPause: (() => void) | undefined;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Includes the hosts that add-host has created meanwhile. */
  get #names(): readonly string[] {
    // Until this demo has started its hosts, any running ones belong to an earlier demo.
    if (this.#startNames.length === 0) return [];
    return [...new Set([...this.#startNames, ...(readMarker(this.#folder)?.hosts ?? [])])];
  }

  get #etcd(): readonly string[] {
    return this.#etcdChild === undefined ? [] : [ETCD_NAME];
  }

  /** True from the first Ctrl-C on. */
  get isStopping(): boolean {
    return this.#stopRequests > 0;
  }

  /** The first signal stops the hosts gracefully, the second one kills them. */
  listenToSignals(): void {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      process.on(signal, () => {
        this.#stopRequests += 1;
        this.#endPause?.();
        if (this.#stopRequests === 2) this.#signal([...this.#names, ...this.#etcd], 'SIGKILL');
      });
    }
  }

  /** Resolves when etcd responds. Problem('HostStopped' | 'HostSilent' | 'Interrupted') */
  async startEtcd(program: string, port: number): Promise<void> {
    this.#etcdChild = spawnEtcd(program, this.#folder, port);
    this.#follow(ETCD_NAME, this.#etcdChild);
    const bounds = { limitMs: demoLimits.startTimeoutMs, pauseMs: demoLimits.startPollMs };
    const isUp = (): Promise<boolean> => {
      this.checkStart();
      return etcdAnswers(port);
    };
    if (await pollUntil(machineClock, bounds, isUp)) return;
    const log = hostFiles.log(this.#dataFolder(ETCD_NAME));
    throw new Problem('HostSilent', `Cannot start the demo: etcd does not answer. Its log is ${log}.`);
  }

  startAll(names: readonly string[]): void {
    this.#startNames = names;
    for (const name of names) {
      if (this.isStopping) return;
      this.#follow(name, spawnHost(name, this.#dataFolder(name), names.length));
    }
  }

  #follow(name: string, child: ChildProcess): void {
    const group = child.pid ?? 0;
    this.#seen.set(name, group);
    child.once('exit', (code, signal) => {
      this.#ends.set(group, signal === null ? `exit code ${code}` : `signal ${constants.signals[signal]}`);
    });
  }

  /**
   * Throws if a host has exited during the start, since waiting is then pointless.
   * Problem('HostStopped' | 'Interrupted')
   */
  checkStart(): void {
    if (this.isStopping) throw new Problem('Interrupted', 'Cannot start the demo: it was interrupted.');
    for (const [name, group] of this.#seen) {
      const end = this.#ends.get(group);
      if (end === undefined) continue;
      const dataFolder = this.#dataFolder(name);
      throw new Problem(
        'HostStopped',
        `Cannot start ${name}: it stopped (${end}): ${exitReason(dataFolder)}. Its log is ${hostFiles.log(dataFolder)}.`,
      );
    }
  }

  running(): readonly RunningHost[] {
    return this.#startNames.map((name) => {
      const data = this.#dataFolder(name);
      return { name, data, processGroup: readProcessGroup(data) ?? 0 };
    });
  }

  /** Reports hosts that stop, until Ctrl-C. */
  async watchUntilStopped(): Promise<void> {
    while (!this.isStopping) {
      for (const name of [...this.#names, ...this.#etcd]) this.#look(name);
      await this.#pause();
    }
  }

  #look(name: string): void {
    const group = readProcessGroup(this.#dataFolder(name));
    const seen = this.#seen.get(name);
    if (group === undefined) return;
    if (this.#hasEnded(name, group)) {
      if (seen !== undefined) this.#tellEnd(name, group);
      this.#seen.delete(name);
    } else {
      this.#seen.set(name, group);
    }
  }

  /** Our own child has ended when its exit is reported. Any other host has ended when its process group is empty. */
  #hasEnded(name: string, group: number): boolean {
    return this.#ends.has(group) || runningGroup(this.#dataFolder(name)) === undefined;
  }

  #tellEnd(name: string, group: number): void {
    const end = this.#ends.get(group);
    const how = end === undefined ? '' : ` (${end})`;
    process.stdout.write(
      `${name} stopped${how}. Start it again with: ${PROGRAM_NAME} demo start-host ${name}${dataOption(this.#folder)}\n`,
    );
  }

  /** Ctrl-C ends the pause at once. */
  #pause(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = machineClock.after(demoLimits.watchPollMs, resolve);
      this.#endPause = () => {
        cancel();
        resolve();
      };
    });
  }

  /** etcd stops last, because stopping hosts write to the register. */
  async stopAll(): Promise<void> {
    await this.#stop(this.#names);
    await this.#stop(this.#etcd);
    // Kill etcd directly: a failed formation has removed the folder by which it would be found.
    this.#etcdChild?.kill('SIGKILL');
  }

  /** SIGTERM to each service, which stops its own processes; what does not stop in time is killed. */
  async #stop(names: readonly string[]): Promise<void> {
    this.#signal(names, 'SIGTERM');
    const deadlineMs = machineClock.monotonicMs() + demoLimits.stopTimeoutMs;
    while (this.#groups(names).length > 0 && machineClock.monotonicMs() < deadlineMs)
      await sleep(machineClock, demoLimits.stopPollMs);
    this.#signal(names, 'SIGKILL');
  }

  #groups(names: readonly string[]): readonly number[] {
    return names.flatMap((name) => runningGroup(this.#dataFolder(name)) ?? []);
  }

  #signal(names: readonly string[], signal: 'SIGTERM' | 'SIGKILL'): void {
    for (const group of this.#groups(names)) signalHost(group, signal);
  }

  #dataFolder(name: string): string {
    return clusterFiles.host(this.#folder, name);
  }
}
