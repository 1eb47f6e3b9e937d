/**
 * Finds the differences between a folder and what a device has of it, for Sync and Ping alike. A backlog names the
 * items that may differ, apart from those that have changed since its position. Each is checked when its turn comes.
 * Without a usable backlog, the whole folder is compared once.
 */
import { BoundedMap } from '../../base/bounded-map.ts';
import type { CommandContext } from '../core/command.ts';
import type { ItemFilter, ItemSource } from '../core/item-source.ts';
import { deviceKey, perStore } from '../core/per-store.ts';
import type { FolderEntry } from '../folders/hierarchy.ts';
import { syncLimits as limits } from './limits.ts';
import { filterOf, type SyncOptions } from './options.ts';
import { sourceOf } from './sources.ts';
import type { SyncState } from './sync-state.ts';

export interface Backlog {
  readonly position: string;
  readonly filter: ItemFilter;
  readonly ids: readonly string[];
  /** The result of a comparison. Its ids from `offset` on are open. Successive backlogs share the array. */
  readonly compared: readonly string[];
  readonly offset: number;
  /** The comparison has left out differences. */
  readonly isCut: boolean;
  /** Each Sync tries these again. Ping ignores them, or it would report them for ever. */
  readonly unreadable: readonly string[];
}

/** What a folder's state has besides its items. */
export interface FolderData {
  readonly options: SyncOptions;
  readonly supported?: readonly string[] | undefined;
  /** The device has not asked for changes yet. */
  readonly isNew?: boolean | undefined;
  readonly backlog?: Backlog | undefined;
}

export interface Difference {
  readonly id: string;
  readonly kind: 'Add' | 'Change' | 'Delete' | 'SoftDelete';
}

/** A folder and one device's state of it, during one request. */
export interface OpenFolder {
  readonly context: CommandContext;
  readonly entry: FolderEntry;
  readonly source: ItemSource;
  readonly state: SyncState<FolderData>;
  readonly options: SyncOptions;
  readonly filter: ItemFilter;
  /** The request waits for the email index until this time. */
  readonly indexDeadlineMs: number;
}

export function openFolder(
  context: CommandContext,
  entry: FolderEntry,
  state: SyncState<FolderData>,
  indexDeadlineMs: number,
  options = state.data.options,
): OpenFolder {
  const filter = filterOf(options.filterType, context.ports.clock.wallMs());
  return { context, entry, source: sourceOf(context, entry), state, options, filter, indexDeadlineMs };
}

const sizeOf = ({ ids, compared, unreadable }: Backlog): number => ids.length + compared.length + unreadable.length;

/** For each state, the backlogs of its last two keys. */
const cachedBacklogs = perStore(() => {
  const weightOf = (byKey: ReadonlyMap<string, Backlog>) =>
    limits.cachedBacklogs.weight + Math.max(...byKey.values().map(sizeOf));
  return new BoundedMap<string, ReadonlyMap<string, Backlog>>(limits.cachedBacklogs.ids, { weightOf });
});

export function backlogOf({ context, state }: OpenFolder): Backlog | undefined {
  return cachedBacklogs(context).get(deviceKey(context, state.name))?.get(state.key) ?? state.data.backlog;
}

export function cacheBacklog({ context, state }: OpenFolder, key: string, backlog: Backlog | undefined): void {
  if (backlog === undefined) return;
  const [cache, place] = [cachedBacklogs(context), deviceKey(context, state.name)];
  const others = [...(cache.get(place) ?? [])].filter(([each]) => each !== key);
  const kept = others.find(([each]) => each === state.key) ?? others.at(-1);
  cache.set(place, new Map([...(kept ? [kept] : []), [key, backlog]]));
}

/** A short backlog is logged, so that a failover does not cost a comparison of every device's folders. */
export function storable(backlog: Backlog | undefined): Backlog | undefined {
  if (backlog === undefined || sizeOf(backlog) - backlog.offset > limits.backlog.stored) return undefined;
  return { ...backlog, compared: backlog.compared.slice(backlog.offset), offset: 0 };
}

interface Comparison {
  readonly ids: readonly string[];
  readonly isWhole: boolean;
}

/** The ids of all differences, those of removals first. While old mail is being indexed, only those of newer mail. */
export async function compare(folder: OpenFolder, wanted: ItemFilter): Promise<Comparison> {
  const { context, source, state, indexDeadlineMs } = folder;
  const filter = (await source.indexedPart?.(wanted, indexDeadlineMs)) ?? wanted;
  const [known, { slice }] = [await state.versions(), context.account];
  const changed: string[] = [];
  for (const { id, version } of await source.list(filter)) {
    if (known.get(id) !== version) changed.push(id);
    known.delete(id);
    if (slice.isOver()) await slice.step();
  }
  const isWhole = filter === wanted;
  return { ids: isWhole ? [...known.keys()].concat(changed) : changed, isWhole };
}

export class Differences {
  readonly #folder: OpenFolder;
  #position = '';
  /** In reverse order. */
  #ids: string[] = [];
  #compared: readonly string[] = [];
  #offset = 0;
  #isCut = true;
  /** A comparison has found the index incomplete, so another in this request would find no more. */
  #lacksIndex = false;
  readonly #passed = new Map<string, 'unreadable' | 'postponed'>();

  /** `first` is checked before all else. Without it, as for Ping, unreadable items are not tried again. */
  static async open(folder: OpenFolder, first?: readonly string[]): Promise<Differences> {
    const [differences, backlog] = [new Differences(folder), backlogOf(folder)];
    if (backlog === undefined || JSON.stringify(backlog.filter) !== JSON.stringify(folder.filter)) return differences;
    const position = await folder.source.position();
    const changed = position === backlog.position ? [] : await folder.source.changedSince(backlog.position);
    if (changed === undefined) return differences;
    const ids = new Set([...(first ?? []), ...changed, ...backlog.ids, ...(first ? backlog.unreadable : [])]);
    for (const id of backlog.unreadable) if (!ids.has(id)) differences.pass(id, 'unreadable');
    differences.#position = position;
    differences.#ids = [...ids].reverse();
    differences.#compared = backlog.compared;
    differences.#offset = backlog.offset;
    differences.#isCut = backlog.isCut;
    return differences;
  }

  private constructor(folder: OpenFolder) {
    this.#folder = folder;
  }

  /** Call it after `peek`. */
  get backlog(): Backlog {
    const passed = Object.groupBy(this.#passed.keys(), (id) => this.#passed.get(id) ?? 'postponed');
    const isOpen = this.#offset < this.#compared.length;
    return {
      position: this.#position,
      filter: this.#folder.filter,
      ids: [...(passed.postponed ?? []), ...this.#ids.toReversed()],
      compared: isOpen ? this.#compared : [],
      offset: isOpen ? this.#offset : 0,
      isCut: this.#isCut,
      unreadable: passed.unreadable ?? [],
    };
  }

  /** Leaves an item to a later request. */
  pass(id: string, reason: 'unreadable' | 'postponed'): void {
    this.#passed.set(id, reason);
  }

  /**
   * The next difference. It stays the next until the state has the item's version, or it is passed. 'unknown': only
   * another comparison could tell and `mayCompare` is false, or the index is not ready in time.
   */
  async peek(mayCompare = true): Promise<Difference | 'unknown' | undefined> {
    for (;;) {
      const id = this.#ids.at(-1) ?? this.#compared[this.#offset];
      if (id === undefined && !this.#isCut) return undefined;
      if (id === undefined && (!mayCompare || this.#lacksIndex)) return 'unknown';
      if (id === undefined) await this.#compare();
      else {
        const kind = this.#passed.has(id) ? undefined : await this.#kindOf(id);
        if (kind === 'unknown') return kind;
        if (kind !== undefined) return { id, kind };
        this.skip();
      }
    }
  }

  /** Whether one of these items differs, even if it has been passed. */
  async hasAny(ids: readonly string[]): Promise<boolean> {
    for (const id of ids) if ((await this.#kindOf(id)) !== undefined) return true;
    return false;
  }

  /** Saves checking again the item that `peek` has returned. A later change of it comes after the position. */
  skip(): void {
    if (this.#ids.pop() === undefined) this.#offset++;
  }

  async #kindOf(id: string): Promise<Difference['kind'] | 'unknown' | undefined> {
    const { context, source, state, filter, indexDeadlineMs } = this.#folder;
    await context.account.slice.step();
    if ((await source.isIndexed?.(id, indexDeadlineMs)) === false) return 'unknown';
    const [found, known] = [await source.find(id, filter), state.version(id)];
    if (found === undefined) return known === undefined ? undefined : 'Delete';
    if (found === 'outside') return known === undefined ? undefined : 'SoftDelete';
    if (known === undefined) return 'Add';
    return known === found.version ? undefined : 'Change';
  }

  async #compare(): Promise<void> {
    const { source, filter } = this.#folder;
    this.#position = await source.position();
    const newest = await this.#newestMail();
    const { ids: all, isWhole } = newest ?? (await compare(this.#folder, filter));
    const ids = all.filter((id) => !this.#passed.has(id));
    this.#lacksIndex = !isWhole;
    this.#compared = ids.slice(0, limits.backlog.ids);
    this.#offset = 0;
    this.#isCut = newest !== undefined || !isWhole || ids.length > limits.backlog.ids;
  }

  /** Listing a large folder may have to wait for its index, so a new device gets the latest mail before that. */
  async #newestMail(): Promise<Comparison | undefined> {
    const { context, entry, state, filter } = this.#folder;
    const isLarge = entry.itemClass === 'Email' && (entry.folder?.messageCount ?? 0) > limits.firstMail.messages;
    if (!isLarge || !state.isEmpty || filter.sinceMs !== undefined || this.#compared.length > 0) return undefined;
    for (const periodMs of limits.firstMail.periodsMs) {
      const found = await compare(this.#folder, { sinceMs: context.ports.clock.wallMs() - periodMs });
      if (found.ids.some((id) => !this.#passed.has(id))) return found;
    }
    return undefined;
  }
}
