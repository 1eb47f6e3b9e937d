/**
 * The archive of a simulated cluster: one store, which every process reaches through a link of its own. A request and
 * its answer each take time. A dead or paused process sends nothing, but its earlier requests still arrive.
 */
import { present } from '../../base/assert.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { Archive } from '../../replication/archive/archive.ts';
import type { ArchiveSetup } from '../../replication/archive/archive-facts.ts';
import { newKey } from '../../replication/archive/archive-key.ts';
import type { ArchiveLimits } from '../../replication/archive/limits.ts';
import type { ObjectStore } from '../../replication/archive/object-store.ts';
import { MemoryStore } from '../../replication/archive/testing/memory-store.ts';
import { MachineClock } from './simulated-clock.ts';
import { SimulatedProcess } from './simulated-process.ts';
import type { SimulatedTime } from './simulated-time.ts';

const HISTORY = '00000000000001-00000001';
/** The longest latency of a request or a response while the store is healthy. */
const LONGEST_WAY_MS = 10;

export interface ArchiveOptions {
  readonly keepMs: number;
  readonly limits: ArchiveLimits;
}

/** Observes the store. Names are full names, and contents are sealed. */
export interface StoreWatcher {
  /** A process on `machine` has sent the object. It may not be stored yet. */
  sent(machine: string, name: string, sealed: Uint8Array): void;
  stored(name: string, sealed: Uint8Array): void;
  removed(name: string): void;
}

export function archiveOf({ archive }: { readonly archive: SimulatedArchive | undefined }): SimulatedArchive {
  return present(archive, 'This cluster has an archive');
}

export class SimulatedArchive {
  readonly options: ArchiveOptions;
  readonly key: Buffer;
  /** Its switches `full`, `listsLateMs` and `putAnswersToLose` affect all machines. The other faults are per link. */
  readonly store: MemoryStore;
  /** Machines whose requests fail, and how. */
  readonly failing = new Map<string, 'away' | 'refused'>();
  /** By machine: a request takes up to this much longer. */
  readonly slowMs = new Map<string, number>();
  watcher: StoreWatcher | undefined;
  readonly #time: SimulatedTime;
  readonly #random: SeededRandom;
  /** By machine: when the last request or response arrives that a slow link has delayed. */
  readonly #slowUntilMs = new Map<string, number>();

  constructor(time: SimulatedTime, seed: number, options: ArchiveOptions) {
    this.options = options;
    this.#time = time;
    this.#random = new SeededRandom(seed ^ 0xa5c2);
    this.key = newKey(this.#random);
    this.store = new MemoryStore(new MachineClock(time, { drift: 0, startMs: 0 }).of(new SimulatedProcess('store')));
  }

  /** The setup for a copy's process. `wrap` is for planted bugs. */
  setupFor(machine: string, process: SimulatedProcess, wrap: (history: Archive) => Archive): ArchiveSetup {
    const history = wrap(this.historyIn(this.#link(machine, process)));
    return { ...this.options, history: HISTORY, open: () => history };
  }

  historyIn(store: ObjectStore): Archive {
    return new Archive({ store, key: this.key, random: this.#random }).below(HISTORY);
  }

  /** A store that lists late counts as healthy, because no sender waits for a list to show what it has sent. */
  isWellFor(machine: string): boolean {
    const { full, putAnswersToLose } = this.store;
    const isSlow = this.slowMs.has(machine) || this.#isDelayed(machine);
    return !(this.failing.has(machine) || isSlow || full || putAnswersToLose > 0);
  }

  /** Every object that was sent is stored and listed. That takes far less time than a revert of machines. */
  get isAtRest(): boolean {
    const isDelayed = this.#slowUntilMs.keys().some((machine) => this.#isDelayed(machine));
    return !isDelayed && this.store.listsLateMs === 0 && !this.store.hasUnlisted;
  }

  #isDelayed(machine: string): boolean {
    return this.#time.nowMs < (this.#slowUntilMs.get(machine) ?? 0);
  }

  mend(): void {
    this.failing.clear();
    this.slowMs.clear();
    Object.assign(this.store, { full: false, listsLateMs: 0, putAnswersToLose: 0 });
  }

  #link(machine: string, process: SimulatedProcess): ObjectStore {
    const { store } = this;
    const ask = <T>(work: () => Promise<T>, onSent?: () => void): Promise<T> =>
      this.#request({ machine, process, onSent }, work);
    return {
      location: store.location,
      put: (name, bytes) =>
        ask(
          () => this.#put(name, bytes),
          () => this.watcher?.sent(machine, name, bytes),
        ),
      get: (name) => ask(() => store.get(name)),
      async *list(folder, after) {
        yield* await ask(() => Array.fromAsync(store.list(folder, after)));
      },
      folders: (folder, isWanted) => ask(() => store.folders(folder, isWanted)),
      timeAt: (name) => ask(() => store.timeAt(name)),
      remove: (name) => ask(() => store.remove(name).then(() => this.watcher?.removed(name))),
    };
  }

  /** The object may be stored even if the call fails. */
  async #put(name: string, bytes: Uint8Array): Promise<void> {
    const { puts } = this.store;
    try {
      await this.store.put(name, bytes);
    } finally {
      if (this.store.puts > puts) this.watcher?.stored(name, bytes);
    }
  }

  #request<T>(
    { machine, process, onSent }: { machine: string; process: SimulatedProcess; onSent: (() => void) | undefined },
    work: () => Promise<T>,
  ): Promise<T> {
    return new Promise((resolve) => {
      const arrive = (): void => {
        const outcome = this.#refusalOf(machine) ?? work();
        const respond = (): void => this.#travel(machine, () => process.run(() => resolve(outcome)));
        outcome.then(respond, respond);
      };
      process.run(() => {
        onSent?.();
        this.#travel(machine, arrive);
      });
    });
  }

  #refusalOf(machine: string): Promise<never> | undefined {
    const how = this.failing.get(machine);
    if (how === undefined) return undefined;
    const action = `Cannot use ${this.store.location}`;
    if (how === 'refused') return Promise.reject(new Problem('archive-refused', `${action}: access is denied.`));
    return Promise.reject(temporaryProblem('archive-unreachable', `${action}: it does not answer.`));
  }

  #travel(machine: string, arrive: () => void): void {
    const wayMs = this.#random.below(LONGEST_WAY_MS + (this.slowMs.get(machine) ?? 0));
    const untilMs = Math.max(this.#slowUntilMs.get(machine) ?? 0, this.#time.nowMs + wayMs);
    if (wayMs >= LONGEST_WAY_MS) this.#slowUntilMs.set(machine, untilMs);
    this.#time.after(wayMs, arrive);
  }
}
