/**
 * Changes the flags and folders of messages within one mailbox in one step, or not at all. Additions are recorded
 * before removals, so a log that ends within the change never has a message in no folder.
 */

import { temporaryProblem } from '../../base/problem.ts';
import { storedFor } from '../../mail/read-marks.ts';
import type { ChangePort } from '../change-port.ts';
import { runsOf } from '../database/uid-ranges.ts';
import type { Fact } from '../facts.ts';
import { folderOrProblem } from '../folders/plan-folders.ts';
import type { FlagMask, Folder, MessageRow } from '../mail-types.ts';
import type { PlanContext } from '../plan-context.ts';
import { keywordColumn } from '../queries.ts';
import { planLessons } from '../spam-lessons/spam-lessons.ts';
import { newFlagsBy, planFlags } from './change-flags.ts';
import { planOrigins } from './origins.ts';
import { copiedFlags, planCopy, planHiddenRemoval, planRemoval } from './plan-messages.ts';
import { checkQuota } from './quota.ts';
import { planSaved } from './save-dates.ts';
import { planSupersededByCopy } from './sent-copies.ts';

export interface MessageEdit {
  readonly folder: Folder;
  /** The rows that the caller has read, by ascending UID, with the flags and keywords that they are to have. */
  readonly messages: readonly MessageRow[];
  /** The folders that get the messages. A folder is a target of only one edit of a change. */
  readonly targets: readonly Folder[];
  /** The messages are moved to the last target. Without a target they are expunged. */
  readonly isLeaving: boolean;
  /** The messages are outdated versions of a draft, which become deleted items only during a hold. */
  readonly isReplaced?: boolean;
}

/** The flags that the user may change in a folder. */
export type FlagRights = (folder: Folder) => FlagMask;

/** Problem('MessageChanged') if a row is no longer as the caller read it. Problem('MailboxFull' | 'FolderNotFound') */
export function editMessages(port: ChangePort, edits: readonly MessageEdit[], rights: FlagRights): Promise<void> {
  return port.change((state) => {
    const flags = edits.flatMap((edit) => planNewFlags(state, edit, rights(edit.folder)));
    checkCopies(state, edits);
    const filings = edits.flatMap((edit) => edit.targets.map((target) => planFiling(state, edit, target, rights)));
    const removals = edits
      .filter(({ isLeaving, targets }) => isLeaving && targets.length === 0)
      .map((edit) => planExpunge(state, edit));
    // Another edit of this change may move or remove what would be superseded.
    const superseded = filings
      .filter(({ target }) => !edits.some(({ folder }) => folder.id === target.id))
      .flatMap(({ sourceId, target, sourceUids }) =>
        planSupersededByCopy(state, folderOrProblem(state, sourceId), target, sourceUids),
      );
    const facts = [...flags, ...filings.flatMap((filing) => filing.facts), ...removals, ...superseded];
    if (facts.length > 0) port.record(facts);
  });
}

function planExpunge(state: PlanContext, { folder, messages, isReplaced }: MessageEdit): Fact {
  const ranges = runsOf(messages.map(({ uid }) => uid));
  if (!isReplaced) return planRemoval(state, folder, ranges);
  if (state.queries.settings.isOnHold(folder.mailboxId)) return planHiddenRemoval(state, folder, ranges);
  return { type: 'MessagesExpunged', folderId: folder.id, ranges };
}

function planNewFlags({ queries }: PlanContext, { folder, messages }: MessageEdit, only: FlagMask): Fact[] {
  const current = ({ uid, modseq }: MessageRow): MessageRow => {
    const row = queries.message(folder.id, uid);
    if (row?.modseq === modseq) return row;
    throw temporaryProblem('MessageChanged', 'Cannot change the message: another session has changed it. Try again.');
  };
  const reader = queries.settings.readerOf(folder.mailboxId, only.readerGuid);
  const alike = Map.groupBy(messages, ({ flags, keywords }) => `${flags} ${keywordColumn(keywords)}`);
  const groups = [...alike.values()].flatMap((wanted) => {
    const { flags, keywords } = wanted[0] as MessageRow;
    const change = { operation: 'replace', flags, keywords, only } as const;
    return planFlags(folder.id, adjacent(wanted.map(current)), newFlagsBy(change, reader))?.groups ?? [];
  });
  return groups.length === 0 ? [] : [{ type: 'FlagsChanged', folderId: folder.id, groups }];
}

/** Splits rows into runs of consecutive UIDs. */
function adjacent(rows: readonly MessageRow[]): MessageRow[][] {
  return [...Map.groupBy(rows, ({ uid }, index) => uid - index).values()];
}

/** `planCopy` checks each copy alone, but they must also fit together. */
function checkCopies(state: PlanContext, edits: readonly MessageEdit[]): void {
  const copies = edits.flatMap((edit) => edit.targets.slice(edit.isLeaving ? 1 : 0).map(() => edit));
  if (copies[1] === undefined) return;
  const rows = copies.flatMap(({ messages }) => messages);
  const sizeBytes = rows.reduce((sum, row) => sum + row.sizeBytes, 0);
  checkQuota(state, copies[1].folder.mailboxId, { sizeBytes, messages: rows.length });
}

function planFiling(state: PlanContext, edit: MessageEdit, { id }: Folder, rights: FlagRights) {
  const [source, target] = [folderOrProblem(state, edit.folder.id), folderOrProblem(state, id)];
  const type = edit.isLeaving && edit.targets.at(-1)?.id === id ? 'MessagesMoved' : 'MessagesCopied';
  const sourceUids = edit.messages.map(({ uid }) => uid);
  const [{ queries }, keeps] = [state, rights(target)];
  const reader = queries.settings.readerOf(source.mailboxId, keeps.readerGuid);
  const copies = edit.messages.map((row, index) => {
    const stored = reader && storedFor(row, reader, queries.message(source.id, row.uid));
    return { ...row, ...stored, uid: target.uidNext + index };
  });
  const newFlagsOf = copiedFlags(queries, source, target, keeps);
  const facts = [
    ...planLessons(queries, { source, target, uids: sourceUids }),
    planCopy(state, type, { source, target, uids: sourceUids }),
    newFlagsOf && planFlags(id, [copies], newFlagsOf),
    ...planSaved(state, target, copies.length),
    ...planOrigins(state.queries, { source, target, uids: sourceUids }),
  ].filter((fact) => fact !== undefined);
  return { facts, sourceId: source.id, target, sourceUids };
}
