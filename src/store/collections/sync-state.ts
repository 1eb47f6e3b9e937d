/**
 * What has changed in a collection since a client's sync token (RFC 6578). Objects are immutable messages, so the
 * changes are the messages with higher UIDs and the removed names after the token's position.
 *
 * A token verifies itself: it has the number and the sum of the UIDs that the client knows. If those cannot be derived
 * from the present state, something is unaccounted for, such as a lossy failover, an administrator's deletion or names
 * that are no longer kept. The client then lists the collection again.
 */
import { MAX_UID } from '../../mail/limits.ts';
import type { Folder } from '../mail-store.ts';
import type { Queries } from '../queries.ts';
import type { CollectionIndex } from './collection-index.ts';

type SyncState = readonly [uidValidity: number, position: number, uidNext: number, count: number, sum: number];

/** The token of a client that has nothing. It is valid for every collection, also one that has no folder yet. */
export const EMPTY_TOKEN = '0-0-0-0-0';

export interface Changes {
  /** Those that the index has were added or changed, and the others removed. */
  readonly names: readonly string[];
  readonly token: string;
  readonly hasMore: boolean;
}

const printToken = (state: SyncState): string => state.map((each) => each.toString(36)).join('-');
const sumOf = (uids: readonly number[]): number => uids.reduce((sum, uid) => sum + uid, 0) % 2 ** 32;

/** It needs no index, so listing a user's collections reads no object. */
export function syncTokenOf(queries: Queries, { id, uidValidity, uidNext, messageCount }: Folder): string {
  return printToken([uidValidity, queries.removedNames.lastPosition(id), uidNext, messageCount, queries.uidTotal(id)]);
}

/** Undefined if the token is invalid. `limit` bounds the added messages; all removed names are on the first page. */
export function changesSince(
  queries: Queries,
  folder: Folder,
  index: CollectionIndex,
  { token, limit }: { readonly token: string; readonly limit: number },
): Changes | undefined {
  if (!/^[0-9a-z]{1,10}(-[0-9a-z]{1,10}){4}$/.test(token)) return undefined;
  const [validity, position = 0, uidNext = 0, count, sum] = token.split('-').map((each) => Number.parseInt(each, 36));
  const isInitial = token === EMPTY_TOKEN;
  if (!isInitial && (validity !== folder.uidValidity || uidNext > folder.uidNext)) return undefined;
  const added = queries.uidsBetween(folder.id, uidNext, MAX_UID);
  const removed = isInitial ? [] : queries.removedNames.after(folder.id, position);
  const gone = [...new Set(removed.flatMap(({ uid }) => (uid < uidNext && !index.hasMessage(uid) ? uid : [])))];
  const totalsWithout = (uids: readonly number[], more: readonly number[] = []) =>
    [
      folder.messageCount - uids.length + more.length,
      (queries.uidTotal(folder.id) + 2 ** 32 - sumOf(uids) + sumOf(more)) % 2 ** 32,
    ] as const;
  const [knownCount, knownSum] = totalsWithout(added, gone);
  if (knownCount !== count || knownSum !== sum) return undefined;
  const [page, rest] = [added.slice(0, limit), added.slice(limit)];
  const names = new Set([...removed, ...page.flatMap((uid) => index.entryOf(uid) ?? [])].map(({ name }) => name));
  names.delete('');
  const pageEnd = rest[0] ?? folder.uidNext;
  return {
    names: [...names].filter((name) => (index.get(name)?.messageUid ?? (isInitial ? pageEnd : 0)) < pageEnd),
    token: printToken([
      folder.uidValidity,
      queries.removedNames.lastPosition(folder.id),
      pageEnd,
      ...totalsWithout(rest),
    ]),
    hasMore: rest.length > 0,
  };
}
