/**
 * Quick resynchronisation (QRESYNC, RFC 7162 3.2.5). A returning client sends its last known state of a folder, and
 * receives the UIDs of expunged messages and the flags of new or changed ones.
 */
import { resolve, UidSet } from '../../mail/uid-set.ts';
import { changedPages } from '../../mailbox/account/folder-changes.ts';
import type { Folder } from '../../store/mail-types.ts';
import type { Completion } from './command.ts';
import type { SelectedFolder } from './selected-folder.ts';
import type { SessionContext } from './session-context.ts';
import { readFolderName } from './syntax/folder-name.ts';
import { printModseq, readModseq } from './syntax/modseq.ts';
import { printFlags } from './syntax/print-flags.ts';
import type { ArgumentReader } from './wire/arguments.ts';
import { ImapSyntaxError } from './wire/token.ts';

export interface KnownState {
  readonly uidValidity: number;
  readonly modseq: number;
  /** Undefined means all UIDs. */
  readonly uids: UidSet | undefined;
}

export interface SelectArguments {
  readonly name: string;
  readonly condstore: boolean;
  readonly known: KnownState | undefined;
}

export function readSelectArguments(args: ArgumentReader): SelectArguments {
  const wish: { condstore: boolean; known: KnownState | undefined } = { condstore: false, known: undefined };
  const name = readFolderName(args);
  if (!args.atEnd) {
    args.list(() => {
      const option = args.keyword();
      if (option === 'CONDSTORE') wish.condstore = true;
      else if (option === 'QRESYNC') wish.known = readKnownState(args);
      else throw new ImapSyntaxError('Unknown option of SELECT');
    });
  }
  return { name, ...wish };
}

function readKnownState(args: ArgumentReader): KnownState {
  args.open();
  const uidValidity = args.number();
  const modseq = readModseq(args);
  const uids = args.peekKind() === 'atom' ? readUids(args) : undefined;
  // The sequence match data is ignored. It helps only servers that soon forget expunges.
  if (args.peekKind() === 'open') args.list(() => args.word());
  if (!args.closes()) throw new ImapSyntaxError('Invalid QRESYNC arguments');
  return { uidValidity, modseq, uids };
}

function readUids(args: ArgumentReader): UidSet {
  const uids = UidSet.parse(args.word());
  if (uids === undefined) throw new ImapSyntaxError('Invalid UID set');
  return uids;
}

/** Sends nothing if the folder's UIDVALIDITY has changed. */
export async function sendChanges(
  session: SessionContext,
  { folder, selected }: { readonly folder: Folder; readonly selected: SelectedFolder },
  known: KnownState,
): Promise<void> {
  if (known.uidValidity !== folder.uidValidity || known.modseq === folder.highestModseq) return;
  const wanted = known.uids ?? resolve([{ first: 1, last: '*' }], Math.max(1, folder.uidNext - 1));
  sendVanished(session, selected, { wanted, sinceModseq: known.modseq });
  const sinceModseq = known.modseq > folder.highestModseq ? 0 : known.modseq;
  for (const rows of changedPages(session.account, folder.id, sinceModseq)) {
    for (const row of rows) {
      const sequence = selected.sequenceOf(row.uid);
      // Messages above the client's known UIDs are reported too.
      if (sequence === undefined || !(wanted.has(row.uid) || row.uid > lastOf(wanted))) continue;
      selected.announcedFlags.announceNew(row.keywords);
      const flags = printFlags(row, selected.isRecent(row.uid));
      session.out.text(`* ${sequence} FETCH (UID ${row.uid} FLAGS ${flags} ${printModseq(row)})\r\n`);
      await session.out.flushIfLarge();
    }
    await session.slice.step();
  }
}

/** Reports the expunged UIDs in `wanted`, or all absent ones if that history is lost (RFC 7162 3.2.5.1). */
export function sendVanished(
  { store, out }: SessionContext,
  selected: SelectedFolder,
  { wanted, sinceModseq }: { readonly wanted: UidSet; readonly sinceModseq: number },
): void {
  const removed = store.changes.removed(selected.folder.id, sinceModseq) ?? gapsIn(selected.uids, lastOf(wanted));
  const vanished = removed.intersect(wanted);
  if (!vanished.isEmpty) out.text(`* VANISHED (EARLIER) ${vanished.toString()}\r\n`);
}

function lastOf(uids: UidSet): number {
  return uids.ranges().at(-1)?.last ?? 0;
}

function gapsIn(uids: Uint32Array, upTo: number): UidSet {
  const gaps = new UidSet();
  let next = 1;
  for (const uid of uids) {
    if (uid > next) gaps.add(next, uid - 1);
    next = uid + 1;
  }
  if (next <= upTo) gaps.add(next, upTo);
  return gaps;
}

/** Reports HIGHESTMODSEQ after an expunge, because removed messages carry no MODSEQ (RFC 7162 3.2.7). */
export function afterRemoval(
  session: SessionContext,
  selected: SelectedFolder,
  removed: readonly number[],
): Completion {
  // The previous copy may have removed them before it failed.
  if (removed.length === 0 && !selected.hasRemovals) return {};
  selected.recordOwnChange(selected.folder);
  const folder = session.store.folderById(selected.folder.id);
  return session.enabled.qresync && folder !== undefined ? { code: `HIGHESTMODSEQ ${folder.highestModseq}` } : {};
}
