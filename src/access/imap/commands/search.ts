/**
 * SEARCH and UID SEARCH (RFC 3501 6.4.4), with RETURN (RFC 4731). Message after message is held against the criteria;
 * what is in its bytes is read only when a criterion asks for it and the content index cannot tell.
 */
import { CHARSET_NAMES, charsetNamed } from '../../../mail/search/charset-name.ts';
import { flagTest, matches, needsContent, type SearchKey } from '../../../mail/search/search.ts';
import { NOT_THERE } from '../../../store/messages/message-blocks.ts';
import { type CommandDefinition, type Completion, defineCommand, type SessionContext } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import { messageRows } from '../fetch/message-rows.ts';
import type { Numbering } from '../message-set.ts';
import { IndexedSearch } from '../search/indexed-search.ts';
import { LargeMessageSearch } from '../search/large-message-search.ts';
import { namedMessages } from '../search/named-messages.ts';
import { type PendingKey, readSearchKeys } from '../search/search-keys.ts';
import { SearchedMessage } from '../search/searched-message.ts';
import type { SelectedFolder } from '../selected-folder.ts';
import { printUids } from '../syntax/copy-uid.ts';
import { enableCondstore } from '../syntax/modseq.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { list, string } from '../wire/print.ts';
import { SyntaxFault } from '../wire/token.ts';

interface SearchArguments {
  /** Undefined for the plain form of the answer. */
  readonly returns: ReadonlySet<string> | undefined;
  readonly hasKnownCharset: boolean;
  readonly key: PendingKey;
}

const ROWS_A_LOOK = 64;
/** Printed before it is asked whether they are many. */
const NUMBERS_A_LOOK = 1_024;
const returnOptions = new Set(['MIN', 'MAX', 'ALL', 'COUNT']);

function parse(args: ArgumentReader): SearchArguments {
  const returns = args.accepts('RETURN') ? readReturns(args) : undefined;
  const hasKnownCharset = !args.accepts('CHARSET') || readCharset(args);
  const key = hasKnownCharset ? readSearchKeys(args) : () => ({ key: 'all' }) as const;
  return { returns, hasKnownCharset, key };
}

/** In an unknown one the criteria may not even be readable; run() refuses it. */
function readCharset(args: ArgumentReader): boolean {
  const decode = charsetNamed(args.astring());
  if (decode === undefined) args.skipAll();
  else args.readTextsBy(decode);
  return decode !== undefined;
}

function readReturns(args: ArgumentReader): ReadonlySet<string> {
  const names = new Set(args.list(() => args.keyword()));
  for (const name of names) if (!returnOptions.has(name)) throw new SyntaxFault('Unknown return option');
  return names.size === 0 ? new Set(['ALL']) : names;
}

async function run(session: SessionContext, args: SearchArguments, numbering: Numbering): Promise<Completion> {
  if (!args.hasKnownCharset) throw new CommandRefused(`BADCHARSET ${list(CHARSET_NAMES)}`, 'Unknown charset');
  const folder = session.selectedFolder();
  const key = args.key(folder);
  const named = namedMessages(key, folder.uids);
  const uids = named.isAnswer ? present(named.uids, folder) : await matching(session, folder, key, named.uids);
  const found = numbering === 'uid' ? uids : uids.map((uid) => folder.sequenceOf(uid) ?? 0);
  const modseq = asksModseq(key) ? highestModseq(session, folder, returned(uids, args.returns)) : 0;
  if (args.returns !== undefined) printExtended(session, found, args.returns, { numbering, modseq });
  else await printPlain(session, found, modseq);
  return {};
}

function asksModseq(key: SearchKey): boolean {
  if (key.key === 'and' || key.key === 'or') return key.children.some(asksModseq);
  return key.key === 'not' ? asksModseq(key.child) : key.key === 'modseq';
}

/** RFC 4731 3.2: where only MIN and MAX are asked for, the MODSEQ is of these messages. */
function returned(uids: Uint32Array, returns: SearchArguments['returns']): Uint32Array {
  if (returns === undefined || returns.has('ALL') || returns.has('COUNT')) return uids;
  return uids.filter((_, at) => (at === 0 && returns.has('MIN')) || (at === uids.length - 1 && returns.has('MAX')));
}

/** Of the messages returned (RFC 7162 3.1.5); 0 for none. */
function highestModseq(session: SessionContext, folder: SelectedFolder, uids: Uint32Array): number {
  enableCondstore(session);
  let highest = 0;
  for (const { modseq } of messageRows(session.store, folder, uids, session.limits.rows))
    highest = Math.max(highest, modseq);
  return highest;
}

function present(uids: Uint32Array, folder: SelectedFolder): Uint32Array {
  return uids.filter((uid) => !folder.isGone(uid));
}

async function matching(
  session: SessionContext,
  folder: SelectedFolder,
  key: SearchKey,
  named: Uint32Array,
): Promise<Uint32Array> {
  const { store, slice, limits } = session;
  const test = flagTest(key, true);
  if (test !== undefined) return await withFlags(session, folder, named, test);
  const index = await IndexedSearch.ask(store, folder.folderId, key);
  const uids = index?.candidates(key, named) ?? named;
  slice.begin();
  const found = new Uint32Array(uids.length);
  let count = 0;
  const readsContent = needsContent(key);
  const large = new LargeMessageSearch(session, key);
  let unwatched = 0;
  for (const row of messageRows(store, folder, uids, limits.rows)) {
    const message = new SearchedMessage(store, folder, row, index);
    const isFound = large.isFor(row) ? await large.matches(message, row) : matches(key, message);
    if (isFound) found[count++] = row.uid;
    // A look at the clock costs more than one at a row.
    if ((readsContent || ++unwatched % ROWS_A_LOOK === 0) && slice.isOver()) await slice.step();
  }
  return found.subarray(0, count);
}

async function withFlags(
  { store, slice, limits }: SessionContext,
  folder: SelectedFolder,
  uids: Uint32Array,
  test: (flags: number) => boolean,
): Promise<Uint32Array> {
  const found = new Uint32Array(uids.length);
  let count = 0;
  for (let start = 0; start < uids.length; start += limits.rows) {
    const page = uids.subarray(start, start + limits.rows);
    const pageFlags = store.stored.flags(folder.folderId, page);
    for (let index = 0; index < page.length; index++) {
      const uid = page[index] ?? 0;
      const flags = pageFlags[index] ?? NOT_THERE;
      if (flags !== NOT_THERE && test(flags) && !folder.isGone(uid)) found[count++] = uid;
    }
    if (slice.isOver()) await slice.step();
  }
  return found.subarray(0, count);
}

async function printPlain({ out }: SessionContext, found: Uint32Array, modseq: number): Promise<void> {
  out.text('* SEARCH');
  for (let start = 0; start < found.length; start += NUMBERS_A_LOOK) {
    out.answer.numbers(found.subarray(start, start + NUMBERS_A_LOOK));
    if (out.isLarge) await out.flush();
  }
  out.text(modseq === 0 ? '\r\n' : ` (MODSEQ ${modseq})\r\n`);
}

/** RFC 4731 3.1: MIN, MAX and ALL only when something was found. */
function printExtended(
  session: SessionContext,
  found: Uint32Array,
  returns: ReadonlySet<string>,
  { numbering, modseq }: { readonly numbering: Numbering; readonly modseq: number },
): void {
  const parts = [`* ESEARCH (TAG ${string(session.tag)})`];
  if (numbering === 'uid') parts.push('UID');
  const [min] = found;
  if (min !== undefined) {
    if (returns.has('MIN')) parts.push(`MIN ${min}`);
    if (returns.has('MAX')) parts.push(`MAX ${found.at(-1)}`);
    if (returns.has('ALL')) parts.push(`ALL ${printUids(found)}`);
  }
  if (returns.has('COUNT')) parts.push(`COUNT ${found.length}`);
  if (modseq > 0) parts.push(`MODSEQ ${modseq}`);
  session.out.text(`${parts.join(' ')}\r\n`);
}

function define(name: string, numbering: Numbering): CommandDefinition {
  return defineCommand({
    name,
    needsSelected: true,
    announcement: numbering === 'uid' ? 'all' : 'withoutExpunge',
    parse,
    run: (session, args) => run(session, args, numbering),
  });
}

export const search = define('SEARCH', 'sequence');
export const uidSearch = define('UID SEARCH', 'uid');
