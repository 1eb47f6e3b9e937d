/**
 * What has changed in a folder since a MODSEQ, and the view that a client had then.
 *
 * That view is found again from what is there and what was removed since (store/messages/folder-changes.ts). Count and
 * sum of the UIDs say whether it is the same: a removal is remembered as a range, which may have had gaps before.
 */
import type { Folder, MessageRow } from '../../store/mail-store.ts';
import { sumOf } from '../../store/messages/uid-list.ts';
import type { MailQueries } from './account.ts';
import { accountLimits } from './limits.ts';

/** The few numbers by which another process finds a view again. */
export interface ViewMark {
  readonly id: number;
  readonly uidValidity: number;
  /** Up to here the client was told of every removal and every change. */
  readonly modseq: number;
  readonly lastUid: number;
  readonly count: number;
  readonly uidTotal: number;
}

export interface KnownView {
  /** Up to here the client was told of everything. */
  readonly modseq: number;
  /** What the client knows, ascending. */
  readonly uids: readonly number[];
  readonly gone: readonly number[];
  readonly added: readonly number[];
  /** UIDs with their MODSEQ. */
  readonly flagged: ReadonlyMap<number, number>;
}

/**
 * A folder that has kept the UIDVALIDITY of another server meets clients with that server's MODSEQs. Everything has
 * changed since one that is lower than ours, and the same must hold for one that is higher.
 */
export function ownModseq(store: MailQueries, folderId: number, modseq: number): number {
  const folder = store.folderById(folderId);
  const isForeign = folder !== undefined && modseq > folder.highestModseq && store.imported.rows.shownBy(folder);
  return isForeign ? 0 : modseq;
}

/** The messages that came or changed, ascending, in pages. Each is read when it is asked for. */
export function* changedPages(
  store: MailQueries,
  folderId: number,
  sinceModseq: number,
  afterUid = 0,
): Generator<readonly MessageRow[]> {
  for (let last: number | undefined = afterUid; last !== undefined; ) {
    const rows = store.changes.messages(folderId, { afterUid: last, sinceModseq }, accountLimits.pageRows);
    yield rows;
    last = rows.length < accountLimits.pageRows ? undefined : rows.at(-1)?.uid;
  }
}

/** Undefined when it cannot be known any more. */
export function viewAt(store: MailQueries, folder: Folder, mark: ViewMark): KnownView | undefined {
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
  for (const rows of changedPages(store, folder.id, mark.modseq))
    for (const { uid, modseq } of rows) if (uid <= mark.lastUid) flagged.set(uid, modseq);
  const added = Array.from(now.filter((uid) => uid > mark.lastUid));
  return { modseq: mark.modseq, uids, gone, added, flagged };
}
