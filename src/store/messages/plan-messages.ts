/** Plans appends, removals and copies as facts. It runs on the active copy, in the same step that applies them. */

import { Problem } from '../../base/problem.ts';
import { ALL_FLAGS } from '../../mail/flags.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { type Flags, seenBy, storedFor } from '../../mail/read-marks.ts';
import { sizeOf } from '../../mail/transit/delivery.ts';
import type { UidRange } from '../../mail/uid-set.ts';
import { UNLIMITED } from '../../settings/setting.ts';
import type { AppendedMessage, UidPairs } from '../database/fact-fields.ts';
import { runsOf } from '../database/uid-ranges.ts';
import type { FactOf } from '../facts.ts';
import { MAX_APPEND_BYTES, MAX_STORED_MESSAGE_BYTES } from '../limits.ts';
import type { FlagMask, Folder, NewMessage } from '../mail-types.ts';
import type { MailboxQuota } from '../mailbox-state.ts';
import type { PlanContext } from '../plan-context.ts';
import type { Queries } from '../queries.ts';
import { type NewFlags, newFlagsBy, planFlags, sortedKeywords } from './change-flags.ts';
import { checkQuota, checkUidsLeft, fitsQuota, type Growth, quotaOf } from './quota.ts';
import { fitsInTrash, fitsOutsideTrash, isTrash } from './trash.ts';

/** `freed` is what the same change removes from the mailbox. */
export function planAppend(
  state: PlanContext,
  folder: Folder,
  messages: readonly NewMessage[],
  freed: Growth = { sizeBytes: 0, messages: 0 },
): FactOf<'MessagesAppended'> | FactOf<'MessagesMerged'> {
  const { tally } = state;
  checkUidsLeft(folder, messages.length);
  const planned = messages.map(
    (message, index): AppendedMessage => ({
      uid: folder.uidNext + index,
      bodyId: tally.nextBodyId + index,
      flags: message.flags & ALL_FLAGS,
      keywords: sortedKeywords([], message.keywords),
      internalDateMs: message.internalDateMs,
      structure: encodeStructure(message.structure),
      bytes: message.bytes,
    }),
  );
  const sizeBytes = messages.reduce((sum, message) => sum + sizeOf(message), 0);
  checkSizes(
    messages,
    planned.reduce((sum, { structure }) => sum + structure.length, sizeBytes),
  );
  checkQuota(state, folder.mailboxId, {
    sizeBytes: sizeBytes - freed.sizeBytes,
    messages: planned.length - freed.messages,
  });
  const wereDelivered = messages.some(({ source }) => (source?.sender ?? source?.trace ?? null) !== null);
  if (!wereDelivered) return { type: 'MessagesAppended', folderId: folder.id, messages: planned };
  const merged = planned.map((message, index) => {
    const { sender = null, trace = null } = messages[index]?.source ?? {};
    return { ...message, sender, trace };
  });
  return { type: 'MessagesMerged', folderId: folder.id, messages: merged };
}

/** Expunged messages become deleted items, unless retention is 0 and neither a hold nor a submission needs them. */
export function planRemoval(
  state: PlanContext,
  folder: Folder,
  ranges: readonly UidRange[],
): FactOf<'MessagesRetained'> | FactOf<'MessagesExpunged'> {
  const { settings, sending } = state.queries;
  const { id: folderId, mailboxId } = folder;
  if (quotaOf(state, mailboxId).retentionMs === 0 && sending.open(mailboxId).length === 0)
    return settings.isOnHold(mailboxId)
      ? planHiddenRemoval(state, folder, ranges)
      : { type: 'MessagesExpunged', folderId, ranges };
  return { type: 'MessagesRetained', folderId, ranges, removedMs: state.wallMs };
}

/** For a purge, and for messages that only a hold keeps. The user does not see these items. */
export function planHiddenRemoval(
  { wallMs }: PlanContext,
  { id: folderId }: Folder,
  ranges: readonly UidRange[],
): FactOf<'MessagesRetained'> {
  return { type: 'MessagesRetained', folderId, ranges, removedMs: wallMs, isHidden: true };
}

interface CopyPlan {
  readonly source: Folder;
  readonly target: Folder;
  /** All of these messages exist. */
  readonly uids: readonly number[];
}

/** Undefined when there are no messages. Problem('MailboxFull' | 'FolderFull') */
export function planCopy(
  state: PlanContext,
  type: 'MessagesCopied' | 'MessagesMoved',
  plan: CopyPlan,
): FactOf<'MessagesCopied'> | FactOf<'MessagesMoved'> | undefined {
  const { source, target, uids } = plan;
  if (uids.length === 0) return undefined;
  checkCopy(state, type, plan);
  const pairs = movePairs(runsOf(uids), target.uidNext);
  return { type, sourceFolderId: source.id, targetFolderId: target.id, pairs };
}

/** Sets the flags of the copies, by their future UIDs. Undefined if they keep those of the originals. */
export function planCopiedFlags(
  queries: Queries,
  { source, target, uids }: CopyPlan,
  keeps: FlagMask | undefined,
): FactOf<'FlagsChanged'> | undefined {
  const newFlagsOf = keeps && copiedFlags(queries, source, target, keeps);
  if (newFlagsOf === undefined) return undefined;
  const rows = runsOf(uids).flatMap(({ first, last }) => queries.messages(source.id, first, last, uids.length));
  return planFlags(target.id, [rows.map((row, index) => ({ ...row, uid: target.uidNext + index }))], newFlagsOf);
}

/**
 * A copy loses the flags that the user may not set. Within a mailbox it keeps the read marks of all users, and in
 * another only hers. Undefined if no copy can differ from its original.
 */
export function copiedFlags(queries: Queries, source: Folder, target: Folder, keeps: FlagMask): NewFlags | undefined {
  const [from, to] = [source, target].map(({ mailboxId }) => queries.settings.readerOf(mailboxId, keeps.readerGuid));
  const isWithin = source.mailboxId === target.mailboxId;
  const keepsMarks = isWithin ? to?.isPrivate !== false : (from ?? to) === undefined;
  if (keepsMarks && keeps.flags === ALL_FLAGS && keeps.keywords) return undefined;
  const only = { flags: ALL_FLAGS & ~keeps.flags, keywords: !keeps.keywords };
  const carried = (row: Flags): Flags => (isWithin ? seenBy(row) : storedFor(seenBy(row, from), to));
  return newFlagsBy({ operation: 'replace', flags: 0, keywords: [], only }, to, keepsMarks ? undefined : carried);
}

/** Problem('MailboxFull' | 'FolderFull') */
export function checkCopy(state: PlanContext, type: 'MessagesCopied' | 'MessagesMoved', plan: CopyPlan): void {
  const { target, uids } = plan;
  checkUidsLeft(target, uids.length);
  const quota = quotaOf(state, target.mailboxId);
  if (quota.storageBytes === UNLIMITED && quota.messages === UNLIMITED) return;
  if (!fitsWithinMailbox(state, type, plan, quota)) checkQuota(state, target.mailboxId, growthOf(state, plan));
}

/** A move within a mailbox makes it no bigger, and a full one can be emptied (trash.ts). */
function fitsWithinMailbox(
  state: PlanContext,
  type: 'MessagesCopied' | 'MessagesMoved',
  plan: CopyPlan,
  quota: MailboxQuota,
): boolean {
  const { source, target } = plan;
  if (source.mailboxId !== target.mailboxId) return false;
  const folders = () => state.queries.folders(target.mailboxId);
  if (type === 'MessagesCopied') return isTrash(target) && fitsInTrash(quota, folders(), growthOf(state, plan));
  if (!isTrash(source) || isTrash(target) || fitsQuota(quota, { sizeBytes: 0, messages: 0 })) return true;
  return fitsOutsideTrash(quota, folders(), growthOf(state, plan));
}

function growthOf(state: PlanContext, { source, uids }: CopyPlan): Growth {
  const sizes = runsOf(uids).map(({ first, last }) => state.queries.sizeBetween(source.id, first, last));
  return { sizeBytes: sizes.reduce((sum, size) => sum + size, 0), messages: uids.length };
}

/** Assigns consecutive target UIDs to ranges that have no gaps. */
export function movePairs(runs: readonly UidRange[], firstTarget: number): UidPairs[] {
  let target = firstTarget;
  return runs.map(({ first, last }) => {
    const pair = { source: first, target, count: last - first + 1 };
    target += pair.count;
    return pair;
  });
}

export function messageTooLarge(sizeBytes: number): Problem {
  return new Problem(
    'MessageTooLarge',
    `Cannot store ${sizeBytes} bytes: one message may have ${MAX_STORED_MESSAGE_BYTES}, one change ${MAX_APPEND_BYTES}.`,
  );
}

/** `totalBytes` includes the messages' structures. */
function checkSizes(messages: readonly NewMessage[], totalBytes: number): void {
  const tooLarge = messages.map(sizeOf).find((sizeBytes) => sizeBytes > MAX_STORED_MESSAGE_BYTES);
  if (tooLarge !== undefined) throw messageTooLarge(tooLarge);
  if (totalBytes > MAX_APPEND_BYTES) throw messageTooLarge(totalBytes);
}
