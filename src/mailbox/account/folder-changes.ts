/**
 * Finds a folder's changes since a MODSEQ, and rebuilds the view that a client had at that point.
 *
 * The view is rebuilt from the current messages and those removed since (store/folders/folder-changes.ts). The count
 * and sum of its UIDs verify it, because removals are stored as ranges, which may have contained gaps.
 */

import { sumOf } from '../../store/folders/uid-list.ts';
import type { Folder, MessageRow } from '../../store/mail-types.ts';
import type { Account } from './account.ts';
import { accountLimits } from './limits.ts';
import type { MailQueries } from './mail-queries.ts';

/** The values from which another process rebuilds a view. */
export interface ViewMark {
  readonly id: number;
  readonly uidValidity: number;
  /** All changes up to this MODSEQ have been reported to the client. */
  readonly modseq: number;
  readonly lastUid: number;
  readonly count: number;
  readonly uidTotal: number;
}

export interface KnownView {
  readonly modseq: number;
  /** The UIDs that the client knows, ascending. */
  readonly uids: readonly number[];
  readonly gone: readonly number[];
  readonly added: readonly number[];
  /** Maps UID to MODSEQ. */
  readonly flagged: ReadonlyMap<number, number>;
}

/**
 * An imported folder that kept its UIDVALIDITY gets clients with the old server's MODSEQs. A lower one already reports
 * everything as changed. A higher one is mapped to 0 to do the same.
 */
export function ownModseq(store: MailQueries, folderId: number, modseq: number): number {
  const folder = store.folderById(folderId);
  const isForeign = folder !== undefined && modseq > folder.highestModseq && store.imported.rows.shownBy(folder);
  return isForeign ? 0 : modseq;
}

/** Yields the new or changed messages in ascending pages, which are read lazily. */
export function* changedPages(
  { messages }: Account,
  folderId: number,
  sinceModseq: number,
  afterUid = 0,
): Generator<readonly MessageRow[]> {
  for (let last: number | undefined = afterUid; last !== undefined;) {
    const rows = messages.changed(folderId, { afterUid: last, sinceModseq }, accountLimits.pageRows);
    yield rows;
    last = rows.length < accountLimits.pageRows ? undefined : rows.at(-1)?.uid;
  }
}

/** Returns undefined if the view can no longer be rebuilt. */
export function viewAt(account: Account, folder: Folder, mark: ViewMark): KnownView | undefined {
  const { store } = account;
  if (folder.uidValidity !== mark.uidValidity) return undefined;
  const removed = store.changes.removed(folder.id, mark.modseq);
  if (removed === undefined || removed.size > mark.count) return undefined;
  const now = store.uids(folder.id);
  const gone: number[] = [];
  for (const { first, last } of removed.ranges())
    for (let uid = first; uid <= Math.min(last, mark.lastUid); uid++) gone.push(uid);
  const uids = [...now.filter((uid) => uid <= mark.lastUid), ...gone].sort((one, other) => one - other);
  if (uids.length !== mark.count || sumOf(uids) !== mark.uidTotal) return undefined;
  const flagged = new Map<number, number>();
  for (const rows of changedPages(account, folder.id, mark.modseq))
    for (const { uid, modseq } of rows) if (uid <= mark.lastUid) flagged.set(uid, modseq);
  const added = Array.from(now.filter((uid) => uid > mark.lastUid));
  return { modseq: mark.modseq, uids, gone, added, flagged };
}
