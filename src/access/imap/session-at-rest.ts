/**
 * What is left of a session while its client waits: few numbers, by which another process goes on with it. So a
 * takeover ends no connection that was quiet: its front end keeps them, and gives them to the copy that serves next.
 *
 * The numbers of a client's messages are their places in what it was told last. That is found again from what is there
 * and what was removed since (store/messages/folder-changes.ts). Count and sum of the UIDs say whether it is the same:
 * a removal is remembered as a range, which may have had gaps before.
 */
import type { Folder, MailStore } from '../../store/mail-store.ts';
import { sumOf } from '../../store/messages/uid-list.ts';

export interface FolderAtRest {
  readonly id: number;
  readonly uidValidity: number;
  readonly readOnly: boolean;
  /** Up to here the client was told of every removal and every change. */
  readonly modseq: number;
  readonly lastUid: number;
  readonly count: number;
  readonly uidTotal: number;
}

export interface SessionAtRest {
  readonly condstore: boolean;
  readonly qresync: boolean;
  /** Of the IDLE under way. */
  readonly idleTag: string | null;
  readonly folder: FolderAtRest | null;
  /** Absent where commands are not noted (store/messages/command-memory.ts). */
  readonly commands?: {
    /** Bytes that the client has said since its login. */
    readonly position: number;
    /** Nothing that it says from here on was done before. */
    readonly lsn: number;
  };
}

/** To whoever is to go on with it. */
export interface ToldAtRest extends SessionAtRest {
  /** Of what the client said to this session: so much is answered. */
  readonly heardBytes: number;
  /** As of `resume`, when that has not come up yet. */
  readonly invited?: number;
}

/** What the client has said, and heard, since it was at rest with the copy before. */
export interface SaidBefore {
  readonly repeatedBytes: number;
  /** So often it was told to go on with a literal. */
  readonly invited: number;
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

/** Undefined when it cannot be known any more. */
export function viewOf(store: MailStore, folder: Folder, known: FolderAtRest, pageRows: number): KnownView | undefined {
  if (folder.uidValidity !== known.uidValidity) return undefined;
  const removed = store.changes.removed(folder.id, known.modseq);
  if (removed === undefined || removed.size > known.count) return undefined;
  const now = store.uids(folder.id);
  const gone: number[] = [];
  for (const { first, last } of removed.ranges())
    for (let uid = first; uid <= Math.min(last, known.lastUid); uid++) gone.push(uid);
  const uids = [...now.filter((uid) => uid <= known.lastUid), ...gone].sort((one, other) => one - other);
  if (uids.length !== known.count || sumOf(uids) !== known.uidTotal) return undefined;
  const flagged = new Map<number, number>();
  for (let afterUid = 0; ; ) {
    const rows = store.changes.messages(folder.id, { afterUid, sinceModseq: known.modseq }, pageRows);
    for (const { uid, modseq } of rows) if (uid <= known.lastUid) flagged.set(uid, modseq);
    const last = rows.at(-1);
    if (last === undefined || rows.length < pageRows) break;
    afterUid = last.uid;
  }
  const added = Array.from(now.filter((uid) => uid > known.lastUid));
  return { modseq: known.modseq, uids, gone, added, flagged };
}
