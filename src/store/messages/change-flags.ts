/**
 * Changes flags in slices; all flags of one message change together. Users mark 100,000 messages as read with one
 * click, so each row is read once, and the new flags are computed once for adjacent messages with equal flags.
 */

import { BYTES_PER_TURN } from '../../base/async/turns.ts';
import { ALL_FLAGS, addKeywords, removeKeywords } from '../../mail/flags.ts';
import { MAX_KEYWORDS } from '../../mail/limits.ts';
import { type Flags, type Reader, seenBy, storedFor } from '../../mail/read-marks.ts';
import type { UidRange, UidSet } from '../../mail/uid-set.ts';
import type { ChangePort } from '../change-port.ts';
import { slicesOf } from '../database/existing-uids.ts';
import type { FactOf } from '../facts.ts';
import { folderOrProblem } from '../folders/plan-folders.ts';
import { knownResponse, planCommandRecord, sameUids } from '../idempotency/command-history.ts';
import { CHANGE_SLICE_MESSAGES } from '../limits.ts';
import type { FlagChange, MessageRow } from '../mail-types.ts';
import type { PlanContext } from '../plan-context.ts';
import { keywordColumn } from '../queries.ts';

type Port = Pick<ChangePort, 'state' | 'change' | 'record' | 'yieldTurn'>;
/** Gives undefined for flags that stay as they are. */
export type NewFlags = (old: Flags) => Flags | undefined;
/** Rows of adjacent messages. */
type Rows = readonly MessageRow[];

interface FlagsRequest {
  readonly folderId: number;
  readonly uids: UidSet;
  readonly change: FlagChange;
}

interface SliceRequest extends Omit<FlagsRequest, 'uids'> {
  readonly mailboxId: number;
  readonly ranges: readonly UidRange[];
}

interface Group extends Flags {
  readonly ranges: { first: number; last: number }[];
}

export async function changeFlags(
  port: Port,
  { folderId, uids, change }: FlagsRequest,
  keywordsInFolder: () => readonly string[],
): Promise<readonly MessageRow[]> {
  const { queries } = port.state();
  const { mailboxId } = folderOrProblem(port.state(), folderId);
  const rows: MessageRow[] = [];
  // A command that is recorded must have the same slices on the next copy.
  const isFixed = change.once !== undefined || uids.size === 1;
  const messages = isFixed ? CHANGE_SLICE_MESSAGES : sliceMessages([...keywordsInFolder(), ...change.keywords]);
  for (const [index, ranges] of slicesOf(queries, folderId, uids, messages).entries()) {
    if (index > 0) await port.yieldTurn();
    const part = (change.once?.part ?? 0) + index * CHANGE_SLICE_MESSAGES;
    const once = change.once && { ...change.once, part };
    await port.change((state) => {
      const slice = { mailboxId, folderId, ranges, change: { ...change, once } };
      for (const run of changeSlice(port, state, slice)) rows.push(...run);
    });
  }
  return rows;
}

/** Each row has the text of its keywords, so messages that may have many long ones get shorter slices. */
function sliceMessages(keywords: readonly string[]): number {
  const longest = keywords.reduce((most, { length }) => Math.max(most, length), 0);
  const rowBytes = longest * Math.min(keywords.length, MAX_KEYWORDS);
  return Math.min(CHANGE_SLICE_MESSAGES, Math.ceil(BYTES_PER_TURN / rowBytes));
}

/** Returns the current rows of the messages that the command matches, or matched when it was first executed. */
function changeSlice(
  port: Port,
  state: PlanContext,
  { mailboxId, folderId, ranges, change }: SliceRequest,
): readonly Rows[] {
  const { queries } = state;
  const known = knownResponse(state, change.once);
  if (known !== undefined)
    return known.pairs.map(({ source, count }) => queries.messages(folderId, source, source + count - 1, count));
  const meant = ranges.flatMap(({ first, last }) =>
    unchangedRuns(queries.messages(folderId, first, last, CHANGE_SLICE_MESSAGES), change.unchangedSince),
  );
  const newFlagsOf = newFlagsBy(change, queries.settings.readerOf(mailboxId, change.only?.readerGuid));
  const fact = planFlags(folderId, meant, newFlagsOf);
  if (fact === undefined) return meant;
  const response = change.once && sameUids(meant.map((rows) => rows.map(({ uid }) => uid)));
  const modseq = port.record([...planCommandRecord(state, change.once, response), fact]);
  return meant.map((rows) => rows.map((row) => withFlags(row, newFlagsOf(row), modseq)));
}

/** Splits the rows at each message that changed after `sinceModseq`, and leaves that message out. */
function unchangedRuns(rows: Rows, sinceModseq: number | undefined): readonly Rows[] {
  if (sinceModseq === undefined) return [rows];
  const runs: MessageRow[][] = [[]];
  for (const row of rows) {
    if (row.modseq > sinceModseq) runs.push([]);
    else runs.at(-1)?.push(row);
  }
  return runs;
}

function withFlags(row: MessageRow, now: Flags | undefined, modseq: number): MessageRow {
  return now === undefined ? row : { ...row, flags: now.flags, keywords: now.keywords, modseq };
}

/** Undefined if none of these messages changes. */
export function planFlags(
  folderId: number,
  runs: readonly Rows[],
  newFlagsOf: NewFlags,
): FactOf<'FlagsChanged'> | undefined {
  const groups = new Map<string, Group>();
  for (const rows of runs) groupRun(groups, rows, newFlagsOf);
  return groups.size === 0 ? undefined : { type: 'FlagsChanged', folderId, groups: [...groups.values()] };
}

/** Neighbours with the same new flags share a range of the record. */
function groupRun(groups: Map<string, Group>, rows: Rows, newFlagsOf: NewFlags): void {
  let before: Flags | undefined;
  let range = { first: 0, last: 0 };
  for (const row of rows) {
    const now = newFlagsOf(row);
    if (now !== undefined && (before === undefined || !areSame(now, before))) {
      const key = `${now.flags} ${keywordColumn(now.keywords)}`;
      const group = groups.get(key) ?? { ranges: [], flags: now.flags, keywords: now.keywords };
      range = { first: row.uid, last: row.uid };
      group.ranges.push(range);
      groups.set(key, group);
    }
    if (now !== undefined) range.last = row.uid;
    before = now;
  }
}

/** `start` gives the flags to which the change applies, if they are not the old ones. */
export function newFlagsBy(change: FlagChange, reader?: Reader, start = (old: Flags) => old): NewFlags {
  let last: { readonly old: Flags; readonly now: Flags | undefined } | undefined;
  return (old) => {
    if (last === undefined || !areSame(old, last.old)) {
      const stored = start(old);
      const now = storedFor(permittedFlags(seenBy(stored, reader), change), reader, stored);
      last = { old, now: areSame(old, now) ? undefined : now };
    }
    return last.now;
  };
}

function areSame(one: Flags, other: Flags): boolean {
  return one.flags === other.flags && keywordColumn(one.keywords) === keywordColumn(other.keywords);
}

function permittedFlags(old: Flags, change: FlagChange): Flags {
  const wanted = wantedFlags(old, change);
  const { only } = change;
  if (only === undefined) return wanted;
  const flags = (old.flags & ~only.flags) | (wanted.flags & only.flags);
  return { flags, keywords: only.keywords ? wanted.keywords : old.keywords };
}

function wantedFlags(old: Flags, change: FlagChange): Flags {
  const flags = change.flags & ALL_FLAGS;
  if (change.operation === 'replace') return { flags, keywords: sortedKeywords([], change.keywords) };
  if (change.operation === 'add')
    return { flags: old.flags | flags, keywords: sortedKeywords(old.keywords, change.keywords) };
  return { flags: old.flags & ~flags, keywords: removeKeywords(old.keywords, change.keywords) };
}

/** The sorted union, so that equal sets of keywords give equal columns. */
export function sortedKeywords(keywords: readonly string[], added: readonly string[]): string[] {
  return addKeywords(keywords, added).sort();
}
