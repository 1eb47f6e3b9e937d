/** The simulated ports of a copy's process, at each of which a bug can be planted. */
import { AssertionError } from '../../base/assert.ts';
import { onEveryTick } from '../../base/async/ticks.ts';
import type { Clock } from '../../base/clock.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { CHECKS_PER_LIMIT, type DiskProbe, Watchdog } from '../../base/watchdog.ts';
import type { CopyControl, CopyRequests } from '../../cluster/copy-control.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { hangLimitMs } from '../../cluster/decisions/hang.ts';
import { PIECE_SIZES } from '../machine/piece-sizes.ts';
import type { MachineClock } from '../machine/simulated-clock.ts';
import type { SimulatedDisk } from '../machine/simulated-disk.ts';
import { PipedCopy, PipedRequests } from '../machine/simulated-pipe.ts';
import type { SimulatedProcess } from '../machine/simulated-process.ts';
import type { SimulatedStorage } from '../machine/simulated-storage.ts';
import type { SimulatedSoftware } from '../software-versions.ts';
import type { HostOptions } from './host-options.ts';
import { withLeasesWatched } from './observed-leases.ts';
import { SimulatedCopy, type SimulatedCopyOptions } from './simulated-copy.ts';

/** How often a copy reports to the service, at the pace of the cluster's times: 100 ms by default. */
const REPORTS_PER_WATCH = 1.5;

export interface PortedCopyOptions extends Pick<SimulatedCopyOptions, 'onServing' | 'onAnswer' | 'onFatal'> {
  readonly host: HostOptions;
  readonly service: SimulatedProcess;
  readonly process: SimulatedProcess;
  /** The requests to the cluster service. */
  readonly requests: CopyRequests;
  /** The clocks of the process and of its machine. */
  readonly clock: Clock;
  readonly machineClock: MachineClock;
  readonly random: Random;
  readonly storage: SimulatedStorage;
  readonly disk: SimulatedDisk;
  readonly software: SimulatedSoftware;
  readonly incarnation: number;
  readonly onUnreadableFile: () => void;
  readonly onLease: (forMs: number) => void;
  /** Called when the copy hangs, so that its service kills it. */
  readonly onHung: () => void;
}

/** `control` is the copy as the cluster service sees it. */
export function portedCopy(options: PortedCopyOptions): { copy: SimulatedCopy; control: CopyControl } {
  const { host, process, clock, storage, software, onLease } = options;
  const { name, time, network, story, ports, timing } = host;
  const { standby, copies, archive, ...settings } = host;
  const setup = archive?.setupFor(
    hostOf(name),
    process,
    (history) => ports.wrapArchive?.(history, options.disk) ?? history,
  );
  const pipe = { time, service: options.service, copy: process };
  const piped = new PipedRequests({ ...pipe, requests: options.requests });
  const port = network.of(hostOf(name), process);
  const secretsKeys = (): readonly Buffer[] => host.keys.of(hostOf(name));
  const copy = new SimulatedCopy({
    ...settings,
    ...(standby === undefined ? {} : { standby: { ...standby, ...ports.standby } }),
    archive: () => setup,
    secretsKeys: ports.wrapSecretsKeys?.(secretsKeys) ?? secretsKeys,
    known: { copies, reserve: [], standby: [] },
    formats: ports.wrapFormats?.(software) ?? software,
    leaseMs: timing.leaseMs,
    clockJumpMs: ports.clockJumpMs ?? timing.clockJumpMs,
    host: name,
    incarnation: options.incarnation,
    pieceSizes: PIECE_SIZES,
    // So that JMAP clients meet a partial index, and its background build.
    recentEmails: 2,
    storage: ports.wrapStorage?.(storage, options.disk) ?? storage,
    network: ports.wrapNetwork?.(port) ?? port,
    requests: ports.wrapRequests?.(piped) ?? piped,
    clock,
    random: options.random,
    logger: story.logger(name),
    yieldTurn: () => time.sleep(0),
    onServing: options.onServing,
    onAnswer: options.onAnswer,
    onFatal: options.onFatal,
    // Production only logs a job's bug. Here it must fail the seed.
    onJobError: (error) => (isProblem(error) ? undefined : options.onFatal(new AssertionError(messageOf(error)))),
    onUnreadableFile: options.onUnreadableFile,
    wrapStore: (store) => ports.wrapStore?.(store, { host: name, clock }) ?? store,
    ...(ports.wrapServing === undefined ? {} : { wrapServing: ports.wrapServing }),
    ...(ports.wrapReturn === undefined ? {} : { wrapReturn: ports.wrapReturn }),
  });
  const watched = withLeasesWatched(copy.copy, { clock: options.machineClock, timing, onLease });
  const control = ports.wrapControl?.(watched, { host: name, clock }) ?? watched;
  const viewIntervalMs = timing.watchMs / REPORTS_PER_WATCH;
  const probe: DiskProbe = (recentMs) => copy.copy.probe(recentMs);
  const watchdog = watchdogOf(options);
  watchdog.heard();
  onEveryTick(clock, { intervalMs: timing.hangMs / CHECKS_PER_LIMIT }, () => watchdog.heard());
  return { copy, control: new PipedCopy({ ...pipe, control, viewIntervalMs, watchdog, probe }) };
}

function watchdogOf({ host, service, process, machineClock, onHung }: PortedCopyOptions): Watchdog {
  const clock = machineClock.of(service);
  const watchdog = new Watchdog({
    clock,
    limitMs: () => hangLimitMs(host.timing),
    effort: () => ({ state: process.isStuck ? 'disk' : 'other', processorMs: 0, runQueueMs: 0, ioBytes: 0 }),
    onDead: () => process.whenUnstuck(onHung),
  });
  return host.ports.wrapWatchdog?.(watchdog, { host: host.name, clock }) ?? watchdog;
}
