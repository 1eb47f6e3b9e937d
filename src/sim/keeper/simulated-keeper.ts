/**
 * The keeper of a simulated cluster: the production code in a process on the witness's machine. It has a disk of its
 * own, so that its faults leave the vote alone unless a scenario ties them together.
 */
import { SeededRandom } from '../../base/random.ts';
import { GIB, KIB } from '../../base/units.ts';
import { Keeper } from '../../replication/witness/keeper.ts';
import { keeperEndpoint } from '../../replication/witness/keeper-protocol.ts';
import type { KeeperStorage } from '../../replication/witness/kept-log.ts';
import { keeperLimits } from '../../replication/witness/limits.ts';
import { PortDisk, PortLogDevice } from '../machine/disk-ports.ts';
import { MachineClock } from '../machine/simulated-clock.ts';
import { type DiskTraits, SimulatedDisk } from '../machine/simulated-disk.ts';
import type { SimulatedNetwork } from '../machine/simulated-network.ts';
import { SimulatedProcess } from '../machine/simulated-process.ts';
import type { SimulatedTime } from '../machine/simulated-time.ts';
import type { Story } from '../machine/trace.ts';
import { KEEPER_FOLDER, type KeptRange, KeptRanges, type SealedEntry } from './durable-ranges.ts';

const FILE_BYTES = 16 * KIB;
/** In grace periods: how often the witness reads the register, and how long it keeps a log that is not named there. */
const SWEEP_GRACES = 1.5;
const UNNAMED_GRACES = 4;
const RESTART_MS = 300;

/** The ports at which a bug can be planted. */
export interface KeeperPorts {
  readonly disk?: Partial<DiskTraits>;
  readonly wrapNamed?: (named: readonly string[]) => readonly string[];
}

export interface SimulatedKeeperOptions {
  readonly name: string;
  readonly seed: number;
  readonly time: SimulatedTime;
  readonly network: SimulatedNetwork;
  readonly story: Story;
  readonly graceMs: number;
  readonly ports: KeeperPorts | undefined;
  /** The logs that the register names. */
  readonly named: () => readonly string[];
  /** Every key that the cluster has ever had. Only the checkers use them. */
  readonly allKeys: () => readonly Buffer[];
}

export class SimulatedKeeper {
  readonly name: string;
  readonly disk: SimulatedDisk;
  /** The logs that a fault has destroyed or shortened, or that were deleted while the register did not name them. */
  readonly lostLogs = new Set<string>();
  /** Set while every write to a log slows the vote's disk. */
  slowsVote = false;
  readonly #options: SimulatedKeeperOptions;
  readonly #random: SeededRandom;
  readonly #ranges: KeptRanges;
  #process: SimulatedProcess | undefined;

  constructor(options: SimulatedKeeperOptions) {
    this.name = options.name;
    this.#options = options;
    // A separate generator, so that the keeper does not change the history of seeds without one.
    this.#random = new SeededRandom(options.seed ^ 0x6eeb);
    this.disk = new SimulatedDisk(options.time, this.#random, { syncMs: 2, ...options.ports?.disk });
    this.#ranges = new KeptRanges(this.disk, options.allKeys);
  }

  get logs(): readonly string[] {
    return this.disk.list(KEEPER_FOLDER);
  }

  /** What would be left of a log after a loss of power at this moment. */
  range(id: string): KeptRange | undefined {
    return this.#ranges.of(id);
  }

  /** The durable entries of a log from number `from` on. */
  entries(id: string, from: number): readonly SealedEntry[] {
    return this.#ranges.entries(id, from);
  }

  start(): void {
    if (this.#process !== undefined) return;
    const { time, network, story, graceMs, named, ports } = this.#options;
    const process = new SimulatedProcess(`${this.name}/keeper`);
    this.#process = process;
    const clock = new MachineClock(time, { drift: 0, startMs: 0 }).of(process);
    const limits = {
      ...keeperLimits,
      fileBytes: FILE_BYTES,
      readBytes: FILE_BYTES,
      unnamedMs: UNNAMED_GRACES * graceMs,
    };
    const parts = { storage: this.#storage(process), limits, clock, random: this.#random };
    const keeper = new Keeper({ ...parts, gate: () => undefined, logger: story.logger('keeper') });
    const sweep = async (): Promise<void> => {
      await keeper.sweep(ports?.wrapNamed?.(named()) ?? named());
      clock.after(SWEEP_GRACES * graceMs, () => void sweep().catch(restart));
    };
    const restart = (): void => {
      this.kill('its disk has failed');
      time.after(RESTART_MS, () => this.start());
    };
    const listen = (): Promise<void> => {
      network.of(this.name, process).listen(keeperEndpoint(this.name), (channel) => keeper.accept(channel));
      return sweep();
    };
    keeper.open().then(listen).catch(restart);
  }

  kill(why = ''): void {
    const process = this.#process;
    if (process === undefined) return;
    this.#options.story.tell('keeper', `killed ${why}`);
    this.#process = undefined;
    process.kill();
    this.#options.network.processDied(process);
  }

  losePower(): void {
    this.kill('by a loss of power');
    this.disk.losePower();
  }

  /** A loss of power that no log survives. */
  wipe(): void {
    this.losePower();
    for (const id of this.logs) this.lostLogs.add(id);
    this.disk.loseFolder(KEEPER_FOLDER);
    this.#options.story.tell('keeper', 'its disk is replaced');
  }

  /** Returns the function that puts all logs back as they are now, and leaves the keeper off. */
  takeSnapshot(): () => void {
    const { disk } = this;
    const names = this.logs.flatMap((id) => disk.list(`${KEEPER_FOLDER}/${id}`).map((name) => `${id}/${name}`));
    const paths = names.map((name) => `${KEEPER_FOLDER}/${name}`);
    const files = paths.map((path) => [path, disk.read(path, 0, disk.size(path) ?? 0)] as const);
    return () => {
      this.wipe();
      for (const [path, bytes] of files) disk.putDurably(path, Buffer.from(bytes));
      this.#options.story.tell('keeper', 'its logs are rolled back');
    };
  }

  /** Repairs the keeper's disk, and starts it. */
  mend(): void {
    Object.assign(this.disk, { slowMs: 0, isFailing: false, isFull: false, isNearlyFull: false });
    this.disk.release();
    this.start();
  }

  #storage(process: SimulatedProcess): KeeperStorage {
    const { disk } = this;
    const place = { disk, process, root: KEEPER_FOLDER };
    return {
      disk: new PortDisk(place),
      openDevice: () => new PortLogDevice(place),
      removeFolder: (id) =>
        disk.operation(process, disk.accessMs(), () => {
          if (!this.#options.named().includes(id)) this.lostLogs.add(id);
          disk.loseFolder(`${KEEPER_FOLDER}/${id}`);
        }),
      freeBytes: () => Promise.resolve(Math.min(disk.freeBytes, 100 * GIB)),
    };
  }
}
