/**
 * Tracks the storage groups, of which a front end learns with a delay. "No such recipient" is a statement about all of
 * them, and makes the sender give up (RFC 5321 3.3), so the front end first confirms that it knew them all.
 */
import { Coalescer } from '../base/async/coalescer.ts';
import { type Clock, sleep } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { isProblem } from '../base/problem.ts';
import type { CopyFinder } from '../copy-api/client/copy-finder.ts';
import { directoryLimits } from '../copy-api/limits.ts';

export interface KnownGroups {
  /** One for each storage group. It changes in place. */
  readonly finders: readonly CopyFinder[];
  /**
   * Updates `finders`. Resolves true once it has every storage group that existed at the call. Absent if the set of
   * storage groups never changes.
   */
  readonly catchUp?: (() => Promise<boolean>) | undefined;
  /**
   * Chooses the storage group for a new mailbox, with the same result for concurrent callers. If it is absent, the
   * first one is taken. Rejects with a Problem.
   */
  readonly place?: ((address: string) => Promise<string>) | undefined;
}

/** Runs `ask`, and runs it again if it found nothing and a storage group turns out to have been missing. */
export async function askAllGroups<T>(
  { finders, catchUp }: KnownGroups,
  ask: () => Promise<T>,
  isNobody: (response: T) => boolean,
): Promise<T | 'undecided'> {
  const asked = [...finders];
  const response = await ask();
  if (catchUp === undefined || !isNobody(response)) return response;
  if (!(await catchUp())) return 'undecided';
  return finders.every((finder) => asked.includes(finder)) ? response : await ask();
}

export interface GroupFindersOptions extends Pick<KnownGroups, 'place'> {
  /** By storage group: its copies, as the host knows them now. */
  readonly read: () => ReadonlyMap<string, readonly string[]>;
  /** Reads the cluster's current storage groups, and updates the host's view if possible. Rejects with a Problem. */
  readonly askCluster: () => Promise<readonly string[]>;
  readonly open: (storageGroup: string, copies: readonly string[]) => CopyFinder;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface GroupListener {
  readonly onAdded: (finder: CopyFinder) => void;
  /** The finder is closed already. */
  readonly onRemoved?: (finder: CopyFinder) => void;
}

/** The finders of one process. */
export class GroupFinders implements KnownGroups {
  readonly finders: CopyFinder[] = [];
  readonly place: KnownGroups['place'];
  readonly #options: GroupFindersOptions;
  readonly #listeners: GroupListener[] = [];
  readonly #refresh = new Coalescer(
    () => this.#look(),
    () => sleep(this.#options.clock, directoryLimits.catchUpPauseMs),
  );
  #isClosed = false;

  constructor(options: GroupFindersOptions) {
    this.#options = options;
    this.place = options.place;
    this.reread();
  }

  /** Notifies `listener` of the current storage groups, and of every later change. */
  follow(listener: GroupListener): void {
    this.#listeners.push(listener);
    for (const finder of this.finders) listener.onAdded(finder);
  }

  /** Call it when the host's view of the storage groups or their copies has changed. */
  reread(): void {
    if (this.#isClosed) return;
    const wanted = this.#options.read();
    for (const finder of this.finders.filter(({ storageGroup }) => !wanted.has(storageGroup))) this.#remove(finder);
    for (const [storageGroup, copies] of wanted) {
      const finder = this.#finderOf(storageGroup);
      if (finder === undefined) this.#add(this.#options.open(storageGroup, copies));
      else finder.setHosts(copies);
    }
  }

  /** Unauthenticated clients trigger this request, so all of them share one, and a pause follows it. */
  readonly catchUp = (): Promise<boolean> => this.#refresh.run();

  close(): void {
    this.#isClosed = true;
    for (const finder of this.finders) finder.close();
  }

  async #look(): Promise<boolean> {
    try {
      const storageGroups = await this.#options.askCluster();
      const knowsAll = (): boolean => storageGroups.every((name) => this.#finderOf(name) !== undefined);
      if (!knowsAll()) this.reread();
      return knowsAll();
    } catch (error) {
      if (!isProblem(error)) throw error;
      this.#options.logger.warn(
        { reason: error.message },
        'directory: the storage groups of the cluster are not known',
      );
      return false;
    }
  }

  #finderOf(storageGroup: string): CopyFinder | undefined {
    return this.finders.find((finder) => finder.storageGroup === storageGroup);
  }

  #add(finder: CopyFinder): void {
    this.finders.push(finder);
    for (const { onAdded } of this.#listeners) onAdded(finder);
  }

  #remove(finder: CopyFinder): void {
    this.finders.splice(this.finders.indexOf(finder), 1);
    finder.close();
    for (const { onRemoved } of this.#listeners) onRemoved?.(finder);
  }
}
