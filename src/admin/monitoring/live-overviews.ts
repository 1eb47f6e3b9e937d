/**
 * Feeds overviews to open pages, which all share the same polls. Polling costs every host, and watching an idle cluster
 * should be free. So while nothing happens, pages get the polls that this host makes anyway for plots and alerts. They
 * get one per second while something happens, and one immediately when this host notices a change.
 */
import type { Cancel, Clock } from '../../base/clock.ts';
import type { ClusterOverview, CopyOverview } from './cluster-overview.ts';

export const liveLimits = {
  /** The interval between the starts of two polls while something happens, and right after a change. */
  busyMs: 1_000,
  /** The interval while something is wrong: a repair may be under way, and the host does not notice every recovery. */
  troubledMs: 2_000,
  /** The interval while all is well. It is slightly longer than that of the polls for the plots. */
  quietMs: 65_000,
  /** After a change, the cluster is polled at the short interval for this long. */
  watchfulMs: 15_000,
};

export interface LiveOverviewsOptions {
  readonly picture: () => Promise<ClusterOverview>;
  readonly clock: Clock;
}

export class LiveOverviews {
  readonly #options: LiveOverviewsOptions;
  readonly #resting = new Set<() => void>();
  #latest: Promise<ClusterOverview> | undefined;
  #isLooking = false;
  #lookedMs = Number.NEGATIVE_INFINITY;
  #restMs = 0;
  #watchfulUntilMs = Number.NEGATIVE_INFINITY;
  #lastStates = '';

  constructor(options: LiveOverviewsOptions) {
    this.#options = options;
  }

  /** Called when the host notices a change. It causes a poll only if a page is open. */
  noticed(): void {
    this.#beWatchful();
    for (const wake of this.#resting) wake();
  }

  /** Receives an overview that the host has polled for its own use. */
  saw(picture: ClusterOverview): void {
    if (this.#isLooking) return;
    this.#lookedMs = this.#options.clock.monotonicMs();
    this.#latest = Promise.resolve(picture);
    this.#plan(picture);
    for (const wake of this.#resting) wake();
  }

  /** The last overview, or a new one if a poll is due. */
  latest(): Promise<ClusterOverview> {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#latest !== undefined && (this.#isLooking || nowMs < this.#dueMs)) return this.#latest;
    this.#lookedMs = nowMs;
    this.#restMs = liveLimits.busyMs;
    this.#isLooking = true;
    this.#latest = this.#look().finally(() => {
      this.#isLooking = false;
    });
    return this.#latest;
  }

  /** Resolves when there is a new overview or a poll is due, and after `limitMs` at the latest. */
  async rest(limitMs: number): Promise<void> {
    const { clock } = this.#options;
    const endMs = clock.monotonicMs() + limitMs;
    const leftMs = (): number => Math.min(endMs, this.#dueMs) - clock.monotonicMs();
    for (const shown = this.#latest; shown === this.#latest && leftMs() > 0;) await this.#untilWoken(leftMs());
  }

  get #dueMs(): number {
    return this.#lookedMs + this.#restMs;
  }

  #untilWoken(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      let cancel: Cancel = () => undefined;
      const wake = (): void => {
        cancel();
        this.#resting.delete(wake);
        resolve();
      };
      this.#resting.add(wake);
      cancel = this.#options.clock.after(delayMs, wake);
    });
  }

  #beWatchful(): void {
    this.#watchfulUntilMs = this.#options.clock.monotonicMs() + liveLimits.watchfulMs;
    this.#restMs = liveLimits.busyMs;
  }

  async #look(): Promise<ClusterOverview> {
    const picture = await this.#options.picture();
    this.#plan(picture);
    return picture;
  }

  #plan(picture: ClusterOverview): void {
    const states = statesIn(picture);
    if (states !== this.#lastStates) this.#beWatchful();
    this.#lastStates = states;
    const isWatchful = this.#options.clock.monotonicMs() < this.#watchfulUntilMs;
    this.#restMs = isWatchful || isAtWork(picture) ? liveLimits.busyMs : restAfter(picture);
  }
}

function restAfter({ headline }: ClusterOverview): number {
  return headline.level === 'good' ? liveLimits.quietMs : liveLimits.troubledMs;
}

/** Whether automatic work is in progress, whose progress the pages show. */
function isAtWork({ groups }: ClusterOverview): boolean {
  return groups.some(({ state, copies }) => state === 'waiting' || copies.some(isBusy));
}

function isBusy({ status, seedPercent, backlogs, defragmentation }: CopyOverview): boolean {
  return seedPercent !== null || moving.has(status) || backlogs.length > 0 || defragmentation !== null;
}

const moving: ReadonlySet<string> = new Set(['Seeding', 'Resynchronizing', 'Initializing', 'Copying']);

/** The states without the numbers, which always change. */
function statesIn({ headline, groups, hosts, troubles, networks, takeOvers }: ClusterOverview): string {
  return JSON.stringify([
    headline,
    groups.map(({ name, epoch, state, copies }) => [
      name,
      epoch,
      state,
      copies.map((copy) => [copy.name, copy.status, copy.isInSync]),
    ]),
    hosts.map(({ name, isReachable }) => [name, isReachable]),
    troubles.map(({ title }) => title),
    networks.map(({ name, state }) => [name, state]),
    takeOvers.length,
  ]);
}
