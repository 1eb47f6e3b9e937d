/** SEARCH and UID SEARCH (RFC 3501 6.4.4), with RETURN (RFC 4731). */
import { CHARSET_NAMES, charsetNamed } from '../../../mail/search/charset-name.ts';
import type { SearchKey } from '../../../mail/search/search.ts';
import { searchFolder } from '../../../mailbox/account/folder-search.ts';
import { messageRows } from '../../../mailbox/account/message-rows.ts';
import { type CommandDefinition, type Completion, defineCommand, type SessionContext } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import type { Numbering } from '../message-set.ts';
import { type PendingKey, readSearchKeys } from '../search/search-keys.ts';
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
  const uids = await searchFolder(session.account, folder, key);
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
  for (const { modseq } of messageRows(session.store, folder, uids)) highest = Math.max(highest, modseq);
  return highest;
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
