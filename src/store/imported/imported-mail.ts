/**
 * The steps by which an import keeps UIDs (imported-rows.ts); transfer/import/ids decides which are needed. Each may be
 * repeated after a failover.
 *
 *     begin ──► append, amend … ──► finish: the folder shows the old UIDVALIDITY
 *
 * The old value is shown only when every UID of the old server is taken or skipped. Until then local mail could take
 * one that clients know as another message, and a client would take the missing messages for deleted.
 */
import { epochOf } from '../../base/lsn.ts';
import { type Problem, temporaryProblem } from '../../base/problem.ts';
import { ALL_FLAGS, FLAG_DELETED } from '../../mail/flags.ts';
import type { ChangePort } from '../change-port.ts';
import { runsOf } from '../database/uid-ranges.ts';
import type { Fact } from '../facts.ts';
import { folderOrProblem, planRenewal } from '../folders/plan-folders.ts';
import { recentMarkFact } from '../folders/recent-marks.ts';
import { IMPORTED_IDS } from '../limits.ts';
import type { Folder, MessageRow, NewMessage } from '../mail-types.ts';
import { sortedKeywords } from '../messages/change-flags.ts';
import { movePairs, planAppend, planRemoval } from '../messages/plan-messages.ts';
import { checkUidsLeft } from '../messages/quota.ts';
import type { PlanContext } from '../plan-context.ts';
import type { IdRefusal, ImportedMessage } from './imported-facts.ts';
import { type FolderImport, type ImportedRows, isOf, type ValidFolder } from './imported-rows.ts';

export interface OldFolderIds {
  readonly uidValidity: number;
  readonly uidNext: number;
  /** 0 if unknown. */
  readonly highestModseq: number;
}

/** A message of the kind 'old' gets exactly `uid`, and any other the next free UID from `uid` on. */
export type WantedIds = Pick<ImportedMessage, 'uid' | 'uidKind' | 'uidl'>;

export interface ImportEnd extends Pick<OldFolderIds, 'uidValidity' | 'uidNext'> {
  /** The highest UID that the import has seen in the folder. */
  readonly lastUid: number;
  /** Ascending. The old server has used these UIDs for other messages, so they get new ones. */
  readonly displaced: readonly number[];
}

/** An imported message that the source no longer has in its folder. */
export interface Outdated {
  readonly uid: number;
  /** The same message in its new place. */
  readonly successor?: { readonly folderId: number; readonly uid: number } | undefined;
}

export class ImportedMail {
  readonly #port: ChangePort;

  constructor(port: ChangePort) {
    this.#port = port;
  }

  get rows(): Pick<ImportedRows, 'shownBy' | 'ownValidity' | 'withOwnValidity' | 'message' | 'uidl'> {
    return this.#port.state().queries.imported;
  }

  /**
   * Returns null if the folder adopts the UIDs of `old` or still has them, and otherwise the reason why it cannot.
   * Problem('FolderNotFound')
   */
  begin(folderId: number, old: OldFolderIds): Promise<IdRefusal | null> {
    return this.#port.change((state) => {
      const folder = folderOrProblem(state, folderId);
      const row = currentImport(state, folder, old.uidValidity);
      if (row !== undefined && old.uidNext <= IMPORTED_IDS.maxUidNext) return null;
      const refusal = refusalOf(state, folder, old);
      const facts = refusal === null ? planBeginning(state, folder, old) : planEnd(state, folder, old.uidValidity);
      if (facts.length > 0) this.#port.record(facts);
      return refusal;
    });
  }

  /**
   * For when local mail has a UID that the old server has used too. The folder then shows its own UIDVALIDITY again.
   */
  end(folderId: number, oldValidity: number): Promise<void> {
    return this.#port.change((state) => {
      const facts = planEnd(state, folderOrProblem(state, folderId), oldValidity);
      if (facts.length > 0) this.#port.record(facts);
    });
  }

  /** Throws Problem('UidTaken'), which is temporary, and the Problems of an APPEND. */
  append(folderId: number, messages: readonly (NewMessage & { readonly ids: WantedIds | undefined })[]): Promise<void> {
    return this.#port.bringIn(messages, (state) => {
      const folder = folderOrProblem(state, folderId);
      const uids = assignUids(folder, messages);
      const planned = planAppend(state, folder, messages);
      const added = planned.messages.map((message, index) => ({ ...message, uid: uids[index] ?? 0 }));
      const rows = added.flatMap(({ uid, flags, keywords }, index): ImportedMessage[] => {
        const ids = messages[index]?.ids;
        return ids === undefined ? [] : [{ ...ids, uid, flags, keywords }];
      });
      const runs = [{ first: uids[0] ?? 1, last: uids.at(-1) ?? 1, savedSeconds: Math.floor(state.wallMs / 1_000) }];
      const facts: Fact[] = [
        { ...planned, messages: added } as Fact,
        { type: 'MessagesImported', folderId, messages: rows },
        { type: 'MessagesSaved', folderId, runs },
      ];
      return { facts, result: undefined };
    });
  }

  /**
   * `messages`: as the source has them now. A flag that has changed there since the last import changes here too, and
   * all others stay. `removed`: ascending; they become deleted items.
   */
  amend(folderId: number, messages: readonly ImportedMessage[], removed: readonly Outdated[]): Promise<void> {
    return this.#port.change((state) => {
      const { queries } = state;
      const folder = folderOrProblem(state, folderId);
      const amended = messages.flatMap((message) => {
        const { uid } = message;
        const held = queries.message(folderId, uid);
        if (held === undefined) return [];
        const now = { ...message, flags: message.flags & ALL_FLAGS, keywords: sortedKeywords([], message.keywords) };
        const before = queries.imported.message(folderId, uid) ?? now;
        return { now, group: { ranges: [{ first: uid, last: uid }], ...mergedFlags(held, before, now) } };
      });
      // The user may have given the name to another folder since the import compared.
      const outdated = removed.filter(({ uid }) => isOfOldServer(state, folderId, uid));
      const gone = runsOf(outdated.map(({ uid }) => uid));
      // The flags are recorded even if they stay: a move that is under way copies only what has a new MODSEQ.
      const changes: Fact[] = [
        { type: 'FlagsChanged', folderId, groups: amended.map(({ group }) => group) },
        { type: 'MessagesImported', folderId, messages: amended.map(({ now }) => now) },
      ];
      const facts = [
        ...(amended.length > 0 ? changes : []),
        ...outdated.flatMap((each) => planSuccession(state, folderId, each)),
        ...(gone.length > 0 ? [planRemoval(state, folder, gone)] : []),
      ];
      if (facts.length > 0) this.#port.record(facts);
    });
  }

  /** Problem('UidTaken'), which is temporary: the folder has changed since the import looked at it. */
  finish(folderId: number, { uidValidity, uidNext, lastUid, displaced }: ImportEnd): Promise<void> {
    return this.#port.change((state) => {
      const folder = folderOrProblem(state, folderId);
      const row = currentImport(state, folder, uidValidity);
      if (row === undefined || state.queries.messages(folderId, lastUid + 1, uidNext - 1, 1).length > 0)
        throw uidTaken(folder);
      const facts: Fact[] = uidNext > folder.uidNext ? [{ type: 'FolderContinued', folderId, uidNext }] : [];
      facts.push(...planNewUids(state, { ...folder, uidNext: Math.max(uidNext, folder.uidNext) }, row, displaced));
      if (!row.isShown) facts.push(importFact(folder, { ...row, isShown: true }));
      if (facts.length > 0) this.#port.record(facts);
    });
  }
}

function currentImport({ queries }: PlanContext, folder: Folder, oldValidity: number): FolderImport | undefined {
  return queries.imported.withValidity(folder.mailboxId, oldValidity).find((row) => isOf(row, folder));
}

function importFact({ mailboxId }: ValidFolder, row: FolderImport, isEnded = false): Fact {
  return { type: 'FolderImported', mailboxId, ...row, isEnded };
}

function refusalOf(state: PlanContext, folder: Folder, old: OldFolderIds): IdRefusal | null {
  const { queries, mailboxState, tally } = state;
  if (old.uidNext > IMPORTED_IDS.maxUidNext) return 'UidsTooHigh';
  if (folder.messageCount > 0 || queries.hasRemovals(folder.id) || mailboxState.itemsOf(folder.id).length > 0)
    return 'HeldMail';
  const earlier = queries.imported.withValidity(folder.mailboxId, old.uidValidity);
  if (earlier.some(({ name, isShown }) => isShown && name === folder.name)) return 'UsedBefore';
  // A client's MODSEQ from the old server must be recognizable: below all of the folder's, or above those of the near
  // future.
  const epoch = epochOf(old.highestModseq);
  const isNear = epoch <= epochOf(tally.appliedLsn) + IMPORTED_IDS.modseqEpochsAhead;
  return epoch >= Math.max(1, epochOf(folder.highestModseq)) && isNear ? 'ModseqsOverlap' : null;
}

/**
 * Restarts the folder if necessary: a failover may have advanced its UIDNEXT, and a folder that was created in the same
 * second as the old one has the same UIDVALIDITY.
 */
function planBeginning(state: PlanContext, folder: Folder, { uidValidity: oldValidity }: OldFolderIds): Fact[] {
  const { id: folderId, mailboxId, name } = folder;
  const isFresh = folder.uidNext === 1 && state.queries.imported.shownBy(folder) === undefined;
  const row = { name, oldValidity, folderId, isShown: false };
  if (isFresh && folder.uidValidity !== oldValidity)
    return [importFact(folder, { ...row, ownValidity: folder.uidValidity })];
  const { uidValidity } = planRenewal(state, folder, [oldValidity]);
  return [
    { type: 'FolderRestarted', folderId, uidValidity },
    recentMarkFact(mailboxId, folderId, 1),
    importFact(folder, { ...row, ownValidity: uidValidity }),
  ];
}

/** Afterwards the folder does not show `oldValidity`, and no later folder of the mailbox gets it from the counter. */
function planEnd(state: PlanContext, folder: Folder, oldValidity: number): Fact[] {
  const row = currentImport(state, folder, oldValidity);
  if (row !== undefined) return [importFact(folder, row, true)];
  const isKnown = state.queries.imported.withValidity(folder.mailboxId, oldValidity).length > 0;
  const avoided = { name: folder.name, oldValidity, folderId: 0, ownValidity: 0, isShown: false };
  return [
    ...(isKnown ? [] : [importFact(folder, avoided)]),
    ...(folder.uidValidity === oldValidity ? [planRenewal(state, folder, [oldValidity])] : []),
  ];
}

/** Problem('UidTaken' | 'FolderFull') */
function assignUids(folder: Folder, messages: readonly { readonly ids: WantedIds | undefined }[]): readonly number[] {
  let uidNext = folder.uidNext;
  const uids = messages.map(({ ids }) => {
    if (ids?.uidKind === 'old' && ids.uid < uidNext) throw uidTaken(folder);
    uidNext = Math.max(uidNext, ids?.uid ?? 0) + 1;
    return uidNext - 1;
  });
  checkUidsLeft({ name: folder.name, uidNext }, 0);
  return uids;
}

/** Moves messages to the end of their folder. They keep their POP3 ids. */
function planNewUids(state: PlanContext, folder: Folder, row: FolderImport, wanted: readonly number[]): Fact[] {
  const { imported } = state.queries;
  const { id: folderId } = folder;
  const moved = wanted.flatMap((uid) => imported.message(folderId, uid) ?? []);
  if (moved.length === 0) return [];
  checkUidsLeft(folder, moved.length);
  const pairs = movePairs(runsOf(moved.map(({ uid }) => uid)), folder.uidNext);
  const messages = moved.map((each, index) => {
    return { ...each, uid: folder.uidNext + index, uidl: imported.uidl(folderId, each.uid, row.ownValidity) };
  });
  return [
    { type: 'MessagesMoved', sourceFolderId: folderId, targetFolderId: folderId, pairs },
    { type: 'MessagesImported', folderId, messages },
  ];
}

function isOfOldServer({ queries }: PlanContext, folderId: number, uid: number): boolean {
  const kind = queries.imported.message(folderId, uid)?.uidKind ?? 'own';
  return kind !== 'own' && queries.message(folderId, uid) !== undefined;
}

/** The successor gets the flag changes that were made here. Clients set \Deleted on a message that they have copied. */
function planSuccession(state: PlanContext, folderId: number, { uid, successor }: Outdated): Fact[] {
  if (successor === undefined || !isOfOldServer(state, successor.folderId, successor.uid)) return [];
  const { queries } = state;
  const [before, now] = [queries.imported.message(folderId, uid), queries.message(folderId, uid)];
  const held = queries.message(successor.folderId, successor.uid);
  if (before === undefined || now === undefined || held === undefined) return [];
  const merged = mergedFlags(held, before, now);
  const marks = { ...merged, flags: (merged.flags & ~FLAG_DELETED) | (held.flags & FLAG_DELETED) };
  if (marks.flags === held.flags && marks.keywords.join(' ') === held.keywords.join(' ')) return [];
  const ranges = [{ first: held.uid, last: held.uid }];
  return [{ type: 'FlagsChanged', folderId: successor.folderId, groups: [{ ranges, ...marks }] }];
}

type Marks = Pick<MessageRow, 'flags' | 'keywords'>;

/** Applies to `held` what has changed from `before` to `now`. */
function mergedFlags(held: Marks, before: Marks, now: Marks): Marks {
  const changed = before.flags ^ now.flags;
  const dropped = new Set(before.keywords).difference(new Set(now.keywords));
  const staying = held.keywords.filter((keyword) => !dropped.has(keyword));
  const added = now.keywords.filter((keyword) => !before.keywords.includes(keyword));
  return { flags: (held.flags & ~changed) | (now.flags & changed), keywords: sortedKeywords(staying, added) };
}

function uidTaken({ name }: Folder): Problem {
  return temporaryProblem('UidTaken', `Cannot keep the UIDs of ${name}: other mail arrived during the import`);
}
