/** The service's part in message tracking: it searches the logs on its host, copies them, and keeps them in bounds. */
import { once } from 'node:events';
import { type FoundEvents, type TrackingQuery, trackingMethods } from '../../admin/mailflow/tracking-methods.ts';
import { Coalescer } from '../../base/async/coalescer.ts';
import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { ignoreProblem, messageOf, Problem, temporaryProblem } from '../../base/problem.ts';
import { handler, type MethodHandler } from '../../base/wire/method.ts';
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { startThread, threadLimits } from '../../platform/process/threads.ts';
import type { Partners } from './partners.ts';
import { TrackingCopier } from './tracking-copier.ts';
import { trackingLimits } from './tracking-files.ts';
import type { SearchedLog } from './tracking-search.ts';
import { TrackingStore, type TrackingStoreOptions } from './tracking-store.ts';

/** Each search occupies a core for up to a few seconds. */
const MAX_SEARCHES = 4;

type Caller = { readonly caller: string };

export class HostTracking {
  readonly #options: TrackingStoreOptions & Partners;
  readonly #store: TrackingStore;
  readonly #copier: TrackingCopier;
  readonly #round = new Coalescer(() => this.#copier.copyOwnLog());
  #history = { hasPast: false, unknown: [] as readonly string[] };
  #searches = 0;

  constructor(options: TrackingStoreOptions & Partners) {
    this.#options = options;
    this.#store = new TrackingStore(options);
    this.#copier = new TrackingCopier(this.#store, options);
  }

  get handlers(): readonly MethodHandler<Caller>[] {
    return [
      handler(trackingMethods.search, (query) => this.#search(query)),
      handler(trackingMethods.introduce, (states, { caller }: Caller) => this.#copier.introduce(states, caller)),
      handler(trackingMethods.offer, (offer, { caller }: Caller) => this.#store.consider(offer, caller)),
      handler(trackingMethods.append, (chunk) => this.#store.append(chunk)),
    ];
  }

  start(): readonly PeriodicTask[] {
    const every = (intervalMs: number, name: string, work: () => Promise<void>) =>
      runPeriodically({ ...this.#options, name, intervalMs, phaseMs: 0 }, work);
    return [
      every(trackingLimits.copyIntervalMs, 'copy of the tracking log', () => this.copy()),
      every(trackingLimits.spreadIntervalMs, "other hosts' tracking logs", () => this.spread()),
      every(trackingLimits.pruneIntervalMs, 'tracking log', () => this.prune()),
    ];
  }

  /** Sends the latest events to the partner. */
  copy(): Promise<void> {
    return this.#round.run();
  }

  async spread(): Promise<void> {
    await this.#store.learnHistory(this.#history);
    await this.#copier.spreadCopies();
  }

  prune(): Promise<void> {
    return this.#store.prune();
  }

  /** A restored cluster has lost its logs. Below the level for copies, so has every evicted node. */
  seen(document: RegisterDocument): void {
    const isUncopied = formatLevelOf(document) < neededLevel.trackingCopies;
    const unknown = isUncopied ? (document.evicted ?? []) : [];
    this.#history = { hasPast: isUncopied || document.restored !== undefined, unknown };
  }

  async #search(query: TrackingQuery): Promise<FoundEvents> {
    if (this.#searches >= MAX_SEARCHES)
      throw temporaryProblem(
        'Busy',
        `Cannot search the tracking log: ${MAX_SEARCHES} searches are running. Try again.`,
      );
    this.#searches += 1;
    try {
      await this.#store.learnHistory(this.#history).catch(ignoreProblem);
      await this.#store.endLogsExcept(this.#options.members());
      const held = await this.#store.checkedLogs();
      const before = held.map(({ state }) => state);
      const found = await searchInThread(
        held.map(({ folder, state }) => ({ folder, host: state.host })),
        query,
      );
      // The search has seen only what was there from its start to its end.
      const logs = held.map(({ state }, index) => ({
        ...state,
        untilMs: Math.min(state.untilMs, before[index]?.untilMs ?? 0),
      }));
      return { ...found, logs };
    } finally {
      this.#searches -= 1;
    }
  }
}

/** Problem('TrackingUnreadable') */
export async function searchInThread(logs: readonly SearchedLog[], query: TrackingQuery): Promise<FoundEvents> {
  const thread = startThread(new URL('./tracking-search-thread.ts', import.meta.url), {
    name: 'tracking',
    limitMs: threadLimits.urgentMs,
    workerData: { logs, query },
  });
  try {
    return (await once(thread, 'message'))[0] as FoundEvents;
  } catch (cause) {
    const message = `Cannot search the tracking log: ${messageOf(cause)}. Check the disk of that host.`;
    throw new Problem('TrackingUnreadable', message, { cause });
  }
}
