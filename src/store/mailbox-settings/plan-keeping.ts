/**
 * Decides what becomes of removed messages and what still fits into a mailbox, from the database's present state. Runs
 * on the active copy only, synchronously with applying: the time of a removal is decided here, once, for every copy.
 */
import { Problem } from '../../base/problem.ts';
import { runsOf } from '../database/uid-ranges.ts';
import type { Fact, FactOf } from '../facts.ts';
import { CHANGE_SLICE_MESSAGES, MAX_ANNOTATIONS, MAX_RETENTION_MS } from '../limits.ts';
import type { Folder } from '../mail-store.ts';
import {
  ALL_MAILBOXES,
  type AnnotationChange,
  type DeletedItem,
  type MailboxLimits,
  WHOLE_MAILBOX,
} from '../mailbox-keeping.ts';
import { folderOrProblem, type PlanContext } from '../messages/plan-folders.ts';
import { planRemoval } from '../messages/plan-messages.ts';
import { checkRoom, checkUidsLeft, quotaOf } from '../messages/room.ts';
import { removalOf, rightsEndingWith } from '../sharing/folder-rights.ts';
import type { FolderRanges } from './keeping-facts.ts';

/** Of the first messages of a folder, and whether there are no others. */
export function planFirstRemoval(present: PlanContext, folderId: number): { fact: Fact | undefined; isWhole: boolean } {
  const folder = folderOrProblem(present, folderId);
  const uids = present.queries.firstUids(folderId, CHANGE_SLICE_MESSAGES);
  const fact = uids.length === 0 ? undefined : planRemoval(present, folder, runsOf(uids));
  return { fact, isWhole: uids.length === folder.messageCount };
}

export function planPurge(items: readonly DeletedItem[]): FactOf<'RetainedPurged'> {
  const byFolder = new Map<number, number[]>();
  for (const { folderId, uid } of items) byFolder.set(folderId, [...(byFolder.get(folderId) ?? []), uid]);
  const folders = [...byFolder].map(
    ([folderId, uids]): FolderRanges => ({ folderId, ranges: runsOf(uids.sort((a, b) => a - b)) }),
  );
  return { type: 'RetainedPurged', folders };
}

/** Problem('MailboxFull' | 'FolderFull') */
export function planRestore(
  present: PlanContext,
  target: Folder,
  items: readonly DeletedItem[],
): FactOf<'RetainedRestored'> {
  checkUidsLeft(target, items.length);
  const sizeBytes = items.reduce((sum, item) => sum + item.sizeBytes, 0);
  checkRoom(present, target.mailboxId, { sizeBytes, messages: items.length });
  const messages = items.map(({ folderId, uid }, index) => ({ folderId, uid, targetUid: target.uidNext + index }));
  return { type: 'RetainedRestored', targetFolderId: target.id, messages };
}

export function planLimits(
  present: PlanContext,
  mailboxId: number,
  change: Partial<MailboxLimits>,
): FactOf<'MailboxLimitsSet'> {
  if (mailboxId !== ALL_MAILBOXES) quotaOf(present, mailboxId);
  const limits = { ...present.keeping.limits(mailboxId), ...change };
  for (const limit of Object.values(limits)) if (limit !== null && !isLimit(limit)) throw limitInvalid();
  if ((limits.retentionMs ?? 0) > MAX_RETENTION_MS) throw limitInvalid();
  return { type: 'MailboxLimitsSet', mailboxId, limits };
}

/** Only what changes something. Problem('TooManyAnnotations' | 'FolderNotFound') */
export function planAnnotations(present: PlanContext, change: AnnotationChange): FactOf<'AnnotationsSet'> {
  const { mailboxId, folderId, owner } = change.place;
  if (folderId !== WHOLE_MAILBOX) folderOrProblem(present, folderId);
  const known = new Map(present.keeping.annotations(change.place).map(({ name, value }) => [name, value]));
  const values = change.values.filter(({ name, value }) => {
    const before = known.get(name);
    return value === null ? before !== undefined : before === undefined || !before.equals(value);
  });
  const names = new Set(known.keys());
  for (const { name, value } of values) {
    if (value === null) names.delete(name);
    else names.add(name);
  }
  if (names.size > MAX_ANNOTATIONS && names.size > known.size) throw tooManyAnnotations();
  return { type: 'AnnotationsSet', mailboxId, folderId, ownerId: owner, values };
}

function tooManyAnnotations(): Problem {
  return new Problem(
    'TooManyAnnotations',
    `Cannot keep the annotations: there may be ${MAX_ANNOTATIONS} in one place. Remove some first.`,
  );
}

function isLimit(limit: number): boolean {
  return Number.isSafeInteger(limit) && limit >= 0;
}

function limitInvalid(): Problem {
  return new Problem('LimitInvalid', 'Cannot set the limit: it is not a number that can be kept. Choose another.');
}

/** The next records of the end of a removed mailbox, each a short step; the last of them is MailboxPurged. */
export function planEndOfMailbox(
  present: PlanContext,
  mailboxId: number,
): { readonly facts: Fact[]; readonly size: number } {
  const items = present.keeping.deletedItems(mailboxId, CHANGE_SLICE_MESSAGES);
  if (items.length > 0) return { facts: [planPurge(items)], size: items.length };
  const folders = present.queries.folders(mailboxId);
  const full = folders.find(({ messageCount }) => messageCount > 0);
  if (full !== undefined) {
    const uids = present.queries.firstUids(full.id, CHANGE_SLICE_MESSAGES);
    return { facts: [{ type: 'MessagesExpunged', folderId: full.id, ranges: runsOf(uids) }], size: uids.length };
  }
  const folderIds = folders.slice(0, CHANGE_SLICE_MESSAGES).map(({ id }) => id);
  if (folderIds.length > 0) return { facts: [{ type: 'FoldersDeleted', folderIds }], size: folderIds.length };
  const held = rightsEndingWith(present, mailboxId).slice(0, CHANGE_SLICE_MESSAGES);
  if (held.length > 0) return { facts: held.map(removalOf), size: held.length };
  return { facts: [{ type: 'MailboxPurged', mailboxId }], size: 1 };
}
