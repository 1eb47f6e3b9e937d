/**
 * Runs SEARCH or SORT, which differ only in the order, and prints the result: as a plain list, or according to RETURN
 * (RFC 4731, RFC 5267 3), whose option SAVE keeps the result for later commands (RFC 5182).
 */
import { Problem } from '../../../base/problem.ts';
import { hasKey, type SearchKey } from '../../../mail/search/search.ts';
import { searchFolder } from '../../../mailbox/account/folder-search.ts';
import { messageRows } from '../../../mailbox/account/message-rows.ts';
import type { Numbering } from '../message-set.ts';
import { enableCondstore } from '../selected-folder.ts';
import type { SessionContext } from '../session-context.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { string } from '../wire/print.ts';
import { ImapSyntaxError } from '../wire/token.ts';
import { SavedResult } from './saved-result.ts';
import { keyOf, numbersOf } from './search-criteria.ts';
import type { PendingKey } from './search-keys.ts';

export type Returns = ReadonlySet<string>;

export interface SearchRequest {
  /** The name of the response without RETURN. */
  readonly name: 'SEARCH' | 'SORT';
  readonly numbering: Numbering;
  /** Undefined if the command has no RETURN. */
  readonly returns: Returns | undefined;
  readonly criteria: PendingKey;
  /** Returns indexes into `uids` in the order of the response. If absent, the folder's order is used. */
  readonly order?: (uids: Uint32Array) => Promise<Uint32Array>;
}

interface Found {
  /** In the order of the response. */
  readonly numbers: Uint32Array;
  /** The UIDs that the response covers, ascending. */
  readonly returned: Uint32Array;
  /** Their highest MODSEQ, or 0 if none is reported. */
  readonly modseq: number;
}

/** How many numbers are printed or read between two checks of the time slice and the output size. */
const NUMBERS_A_LOOK = 1_024;
const returnOptions = new Set(['MIN', 'MAX', 'ALL', 'COUNT', 'SAVE']);

/** `RETURN (…)`, if that comes next. */
export function readReturns(args: ArgumentReader): Returns | undefined {
  if (!args.accepts('RETURN')) return undefined;
  const names = new Set(args.list(() => args.keyword()));
  for (const name of names) if (!returnOptions.has(name)) throw new ImapSyntaxError('Unknown return option');
  return names.size === 0 ? new Set(['ALL']) : names;
}

export async function answerSearch(session: SessionContext, wish: SearchRequest): Promise<void> {
  const { returns } = wish;
  if (returns === undefined) return printPlain(session, wish, await find(session, wish));
  if (!returns.has('SAVE')) return printExtended(session, wish, await find(session, wish));
  const found = await findAndSave(session, wish);
  if (returns.size > 1) await printExtended(session, wish, found);
}

/** RFC 5182 2.1: a search that fails leaves `$` empty. Its criteria may still refer to the previous `$`. */
async function findAndSave(session: SessionContext, wish: SearchRequest): Promise<Found> {
  const folder = session.selectedFolder();
  let saved = SavedResult.EMPTY;
  try {
    if (session.hasMoreToReplay && mayDiffer(session, keyOf(session, wish.criteria)))
      throw new Problem('CommandForgotten', 'Cannot search again: later commands may have used another result.');
    const found = await find(session, wish);
    saved = await session.slice.through(SavedResult.of(found.returned, folder.uids));
    return found;
  } finally {
    folder.saved = saved;
  }
}

/**
 * Whether a replayed search may find other messages than it did on the previous copy. That copy may have executed some
 * of the following commands with its `$`, and the rest must not get a different one: a completed COPY, followed by a
 * STORE of \Deleted on more messages, would lose mail.
 */
function mayDiffer(session: SessionContext, key: SearchKey): boolean {
  const modseq = session.store.folderById(session.selectedFolder().folder.id)?.highestModseq ?? 0;
  return modseq > (session.once.saidSinceLsn ?? 0) || hasKey(key, ['older', 'younger', 'recent', 'new', 'old']);
}

async function find(session: SessionContext, { criteria, numbering, returns, order }: SearchRequest): Promise<Found> {
  const key = keyOf(session, criteria);
  const uids = await searchFolder(session.account, session.selectedFolder(), key);
  const numbers = await numbersOf(session, uids, numbering);
  const places = await order?.(uids);
  const returned = returnedOf(uids, places, returns);
  const modseq = hasKey(key, ['modseq']) ? await highestModseq(session, returned) : 0;
  return { numbers: places?.map((place) => numbers[place] ?? 0) ?? numbers, returned, modseq };
}

/** RFC 4731 3.2, RFC 5182 2.4: if only MIN and MAX are requested, the MODSEQ and `$` cover only those messages. */
function returnedOf(uids: Uint32Array, places: Uint32Array | undefined, returns: Returns | undefined): Uint32Array {
  if (returns === undefined || returns.has('ALL') || returns.has('COUNT')) return uids;
  const ends = new Set<number | undefined>();
  if (returns.has('MIN')) ends.add(places === undefined ? 0 : places[0]);
  if (returns.has('MAX')) ends.add(places === undefined ? uids.length - 1 : places.at(-1));
  return ends.size === 0 ? uids : Uint32Array.from([...ends].flatMap((place) => uids[place ?? -1] ?? [])).sort();
}

/** RFC 7162 3.1.5. Returns 0 if `uids` is empty. */
async function highestModseq(session: SessionContext, uids: Uint32Array): Promise<number> {
  enableCondstore(session);
  let [highest, count] = [0, 0];
  for (const { modseq } of messageRows(session.account, session.selectedFolder(), uids)) {
    highest = Math.max(highest, modseq);
    if (++count % NUMBERS_A_LOOK === 0) await session.slice.step();
  }
  return highest;
}

async function printPlain(session: SessionContext, { name }: SearchRequest, { numbers, modseq }: Found): Promise<void> {
  const { out } = session;
  out.text(`* ${name}`);
  for (let start = 0; start < numbers.length; start += NUMBERS_A_LOOK) {
    if (start > 0) await pauseInAnswer(session);
    out.buffer.numbers(numbers.subarray(start, start + NUMBERS_A_LOOK));
  }
  out.text(modseq === 0 ? '\r\n' : ` (MODSEQ ${modseq})\r\n`);
}

/** RFC 4731 3.1: MIN, MAX and ALL only when something was found. */
async function printExtended(session: SessionContext, wish: SearchRequest, { numbers, modseq }: Found): Promise<void> {
  const { out } = session;
  const asks = (option: string): boolean => wish.returns?.has(option) === true;
  out.text(`* ESEARCH (TAG ${string(session.tag)})${wish.numbering === 'uid' ? ' UID' : ''}`);
  if (numbers.length > 0) {
    if (asks('MIN')) out.text(` MIN ${numbers[0]}`);
    if (asks('MAX')) out.text(` MAX ${numbers.at(-1)}`);
    if (asks('ALL')) await printAll(session, numbers);
  }
  if (asks('COUNT')) out.text(` COUNT ${numbers.length}`);
  out.text(modseq === 0 ? '\r\n' : ` MODSEQ ${modseq}\r\n`);
}

/** Keeps the order of `numbers`, so only ascending runs become ranges (RFC 5267 3.2). */
async function printAll(session: SessionContext, numbers: Uint32Array): Promise<void> {
  const { buffer: answer } = session.out;
  for (let at = 0, ranges = 1; at < numbers.length; ranges++) {
    const first = numbers[at] ?? 0;
    answer.text(at === 0 ? ' ALL ' : ',');
    answer.number(first);
    let last = first;
    while (numbers[++at] === last + 1) last++;
    if (last > first) {
      answer.text(':');
      answer.number(last);
    }
    if (ranges % NUMBERS_A_LOOK === 0) await pauseInAnswer(session);
  }
}

/** Flushes and yields within a response line, which may be megabytes long. */
export async function pauseInAnswer({ out, slice }: SessionContext): Promise<void> {
  if (out.isLarge) await out.flush();
  if (slice.isOver()) await slice.step();
}
