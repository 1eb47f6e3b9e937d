/** Syncs one folder: applies the device's commands, collects the server's changes, and records the new state. */
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Clock } from '../../base/clock.ts';
import type { CommandContext } from '../core/command.ts';
import { deviceKey, perStore } from '../core/per-store.ts';
import type { FolderEntry } from '../folders/hierarchy.ts';
import { type Child, type Element, element, sizeOf, value } from '../wbxml/element.ts';
import { comparableVersion, DeviceCommands, itemStatusOf } from './device-commands.ts';
import {
  backlogOf,
  cacheBacklog,
  type Difference,
  Differences,
  type FolderData,
  type OpenFolder,
  openFolder,
  storable,
} from './differences.ts';
import { syncLimits as limits } from './limits.ts';
import { NO_OPTIONS, syncStatus } from './options.ts';
import type { CollectionRequest } from './sync-request.ts';
import { FIRST_KEY, lockingState, SyncState } from './sync-state.ts';

/** What is left for the changes of all folders in one response. The first change always fits. */
export class Budget {
  sizeBytes = 0;
  readonly indexDeadlineMs: number;
  #changes = 0;
  readonly #windowSize: number;
  readonly #clock: Clock;
  readonly #endMs: number;

  constructor(clock: Clock, windowSize = limits.window.max) {
    this.#windowSize = windowSize;
    this.#clock = clock;
    this.#endMs = clock.monotonicMs() + limits.responseMs;
    this.indexDeadlineMs = clock.monotonicMs() + limits.indexWaitMs;
  }

  get isUsed(): boolean {
    if (this.#changes === 0) return false;
    const isFull = this.#changes >= this.#windowSize || this.sizeBytes >= limits.responseBytes;
    return isFull || this.#clock.monotonicMs() >= this.#endMs;
  }

  take(change: Element): void {
    this.#changes++;
    this.sizeBytes += sizeOf(change);
  }
}

export function collectionResponse(id: string, key: string, status: number, ...rest: readonly Child[]): Element {
  const fields = [value('AirSync:SyncKey', key), value('AirSync:CollectionId', id), value('AirSync:Status', status)];
  return element('AirSync:Collection', fields, rest);
}

export interface Attempt {
  readonly context: CommandContext;
  readonly budget: Budget;
  /** The request has waited, and another of the device may have overtaken it. */
  readonly hasWaited: boolean;
}

/** Undefined if there is nothing to say about the folder. */
export function syncCollection(attempt: Attempt, entry: FolderEntry, request: CollectionRequest) {
  const { context, budget, hasWaited } = attempt;
  const { id, key, options, supported, commands } = request;
  return lockingState(context, id, async (): Promise<Element | 'overtaken' | undefined> => {
    if (!hasWaited && isLate(context, id)) return collectionResponse(id, key, syncStatus.retry);
    if (key === FIRST_KEY) {
      const state = SyncState.begin<FolderData>(context, id, { options: NO_OPTIONS });
      const newKey = await state.advance({ options: options ?? NO_OPTIONS, supported, isNew: true });
      return collectionResponse(id, newKey, syncStatus.success);
    }
    const state = SyncState.open<FolderData>(context, id, key);
    if (hasWaited && !state?.isLast) return 'overtaken';
    if (state === undefined) return collectionResponse(id, FIRST_KEY, syncStatus.invalidKey);
    const work = () => exchange(openFolder(context, entry, state, budget.indexDeadlineMs, options), request, budget);
    return await (commands.some(({ kind }) => kind !== 'Fetch') ? context.exclusively(work) : work());
  });
}

const latestRequests = perStore(() => new BoundedMap<string, CommandContext['origin']>(limits.cachedCollections));

/**
 * Whether a later request of the device has synced the folder. After a failover, the front ends repeat their requests
 * in any order, and one that the device has given up would undo its newer changes.
 */
function isLate(context: CommandContext, id: string): boolean {
  const [{ origin }, place] = [context, deviceKey(context, id)];
  const latest = latestRequests(context).get(place);
  if (origin.isRetry && latest !== undefined && latest.key !== origin.key && latest.sentMs > origin.sentMs) return true;
  latestRequests(context).set(place, origin);
  return false;
}

async function exchange(folder: OpenFolder, request: CollectionRequest, budget: Budget): Promise<Element | undefined> {
  const { context, state } = folder;
  const own = new DeviceCommands(folder, request.deletesAsMoves);
  const responses: Element[] = [];
  for (const command of request.commands) {
    const response = await (command.kind === 'Fetch' ? fetch(folder, command.id, budget) : own.apply(command));
    if (response !== undefined) responses.push(response);
    await context.account.slice.step();
  }
  const { changes, next, hasMore, backlog } = request.getsChanges
    ? await collect(folder, own, request.windowSize, budget)
    : { changes: [], next: undefined, hasMore: false, backlog: backlogAfter(folder, own) };
  // The options of a mere Fetch are for that item. Ping must go on with the folder's filter.
  const isOnlyFetch = !request.getsChanges && request.commands.some(({ kind }) => kind === 'Fetch');
  const data = { ...state.data, options: isOnlyFetch ? state.data.options : folder.options };
  // Like Exchange, it answers the first request for changes even in an empty folder.
  const isFirst = state.data.isNew === true && request.getsChanges;
  // A device may ignore MoreAvailable if its key stays the same, to avoid a loop.
  const isNews = state.hasChanges || request.commands.length > 0 || isFirst || next === 'unknown';
  const key = isNews ? await state.advance({ ...data, isNew: undefined, backlog: storable(backlog) }) : state.key;
  if (!isNews) await state.stay(data);
  cacheBacklog(folder, key, backlog);
  if (!isNews && !hasMore) return undefined;
  return collectionResponse(
    request.id,
    key,
    syncStatus.success,
    hasMore && element('AirSync:MoreAvailable'),
    changes.length > 0 && element('AirSync:Commands', changes),
    responses.length > 0 && element('AirSync:Responses', responses),
  );
}

function backlogAfter(folder: OpenFolder, { touchedIds }: DeviceCommands) {
  const backlog = backlogOf(folder);
  const ids = [...new Set([...touchedIds, ...(backlog?.ids ?? [])])];
  return backlog && ids.length <= limits.backlog.ids ? { ...backlog, ids } : undefined;
}

async function collect(folder: OpenFolder, own: DeviceCommands, windowSize: number, budget: Budget) {
  const differences = await Differences.open(folder, own.touchedIds);
  // A device may read Commands before Responses, and would not know these ids yet.
  for (const id of own.addedIds) differences.pass(id, 'postponed');
  const changes: Element[] = [];
  for (;;) {
    // The first response does not wait for the comparison of a whole large folder.
    const next = await differences.peek(changes.length === 0 || !folder.state.data.isNew);
    if (typeof next !== 'object' || changes.length >= windowSize || budget.isUsed) {
      // A repeated Add writes nothing, so it would not wake a waiting Ping to report the postponed change.
      const hasMore = next !== undefined || (await differences.hasAny(own.addedIds));
      return { changes, next, hasMore, backlog: differences.backlog };
    }
    const change = await changeOf(folder, next);
    differences.skip();
    if (change === undefined) differences.pass(next.id, 'unreadable');
    else {
      changes.push(change);
      budget.take(change);
    }
  }
}

async function changeOf(folder: OpenFolder, { id, kind }: Difference): Promise<Element | undefined> {
  const { source, state, options } = folder;
  const serverId = value('AirSync:ServerId', id);
  if (kind === 'Delete' || kind === 'SoftDelete') {
    state.set(id, null);
    return element(`AirSync:${kind}`, serverId);
  }
  const known = comparableVersion(state.version(id));
  const item = await source.read(id, options, known).catch((error) => void itemStatusOf(folder, error));
  if (item === undefined) return undefined;
  state.set(id, item.version);
  return element(`AirSync:${kind}`, serverId, element('AirSync:ApplicationData', item.data));
}

async function fetch(folder: OpenFolder, id: string, budget: Budget): Promise<Element> {
  const response = (status: number, data?: Element) =>
    element('AirSync:Fetch', value('AirSync:ServerId', id), value('AirSync:Status', status), data);
  if (budget.sizeBytes >= limits.fetchedBytes) return response(syncStatus.retry);
  try {
    const item = await folder.source.read(id, folder.options);
    if (item === undefined) return response(syncStatus.notFound);
    const data = element('AirSync:ApplicationData', item.data);
    budget.sizeBytes += sizeOf(data);
    return response(syncStatus.success, data);
  } catch (error) {
    return response(itemStatusOf(folder, error));
  }
}
