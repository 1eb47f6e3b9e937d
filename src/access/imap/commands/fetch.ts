/**
 * FETCH and UID FETCH (RFC 3501 6.4.5), one message at a time. A message that is fetched without PEEK gets \Seen after
 * its bytes have been read, and the same response reports that.
 */
import { isProblem, messageOf } from '../../../base/problem.ts';
import { FLAG_SEEN } from '../../../mail/flags.ts';
import { formatInternalDate } from '../../../mail/internal-date.ts';
import { resolve, UidSet } from '../../../mail/uid-set.ts';
import { changedPages, ownModseq } from '../../../mailbox/account/folder-changes.ts';
import { messageRows } from '../../../mailbox/account/message-rows.ts';
import type { MessageRow } from '../../../store/mail-types.ts';
import { type CommandDefinition, type Completion, defineCommand } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import { type FetchItem, readFetchItems } from '../fetch/fetch-items.ts';
import { printPreview, printShortPreview } from '../fetch/fetch-preview.ts';
import { isDecodable, printSection, printShortSection } from '../fetch/fetch-section.ts';
import { FetchedMessage, hasGlobalMessage } from '../fetch/fetched-message.ts';
import { printBody, printEnvelope } from '../fetch/print-structure.ts';
import { type MessageSet, type Numbering, readMessageSet, resolveMessages } from '../message-set.ts';
import { SessionEnded } from '../output.ts';
import { sendVanished } from '../resync.ts';
import { enableCondstore, type SelectedFolder } from '../selected-folder.ts';
import type { SessionContext } from '../session-context.ts';
import { printModseq, readModseq } from '../syntax/modseq.ts';
import { printFlags } from '../syntax/print-flags.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import type { ResponseBuffer } from '../wire/response-buffer.ts';
import { ImapSyntaxError } from '../wire/token.ts';

interface FetchArguments {
  readonly set: MessageSet;
  readonly items: readonly FetchItem[];
  readonly changes: ChangedSince | undefined;
}

/** RFC 7162 3.1.4, 3.2.6 */
interface ChangedSince {
  readonly sinceModseq: number;
  /** Whether expunged messages are reported too. */
  readonly vanished: boolean;
}

async function run(session: SessionContext, { set, items, changes }: FetchArguments): Promise<Completion> {
  const selected = session.selectedFolder();
  if (changes !== undefined || items.some(({ kind }) => kind === 'modseq')) enableCondstore(session);
  if (changes?.vanished === true) sendVanishedOfSet(session, selected, set, changes);
  const all = resolveMessages(selected, set);
  const uids = changes === undefined ? all : await changedOf(session, selected, all, changes);
  const count = await printMessages(session, uids, items);
  if (count.damaged > 0) throw new CommandRefused('CORRUPTION', 'A message is damaged on this copy');
  if (count.undecodable > 0) throw new CommandRefused('UNKNOWN-CTE', 'A part has an unknown transfer encoding');
  return count.printed < uids.length ? { code: 'EXPUNGEISSUED', text: 'Some messages no longer exist' } : {};
}

/** Sends a FETCH response for each of the ascending `uids`. Returns the count of each outcome. */
export async function printMessages(
  session: SessionContext,
  uids: Uint32Array,
  items: readonly FetchItem[],
): Promise<Record<Outcome, number>> {
  const selected = session.selectedFolder();
  if (items.some(({ kind }) => kind === 'threadId'))
    await session.store.emailIndex.decideThreads(selected.folder.mailboxId, session.slice);
  const maySee = (session.account.settableFlags(selected.folder).flags & FLAG_SEEN) !== 0;
  const setsSeen = maySee && !selected.readOnly && items.some((item) => item.kind === 'section' && !item.peek);
  const count = { printed: 0, gone: 0, damaged: 0, undecodable: 0 };
  const sections = items.filter(({ kind }) => kind === 'section' || kind === 'preview').length;
  const showsFlags = setsSeen || items.some(({ kind }) => kind === 'flags');
  const decodes = items.some((item) => item.kind === 'section' && item.decoded !== undefined);
  const asksParts = items.some(isAboutParts);
  const download = sections > 0 ? selected.download : undefined;
  download?.begin(uids, items.some(isWholeMessage) ? 'whole' : 'part');
  let unwatched = 0;
  for (const row of messageRows(session.account, selected, uids)) {
    const loading = download?.reach(row);
    if (loading !== undefined) {
      await loading;
      if (selected.isGone(row.uid)) continue;
    }
    if (showsFlags) selected.announcedFlags.announceNew(row.keywords);
    const marksSeen = setsSeen && (row.flags & FLAG_SEEN) === 0;
    const opensGlobal = session.enabled.rev2 === true && asksParts && hasGlobalMessage(session, row);
    const isBrief = !marksSeen && !decodes && !opensGlobal && sections * row.sizeBytes <= session.limits.bodyPieceBytes;
    const brief = isBrief ? printBrief(session, selected, row, items) : undefined;
    const outcome = brief ?? (await printOrSkip(session, selected, row, { items, marksSeen, opensGlobal }));
    count[outcome]++;
    // Reading the clock costs as much as printing a line.
    const isWatched = sections > 0 || session.out.isLarge || ++unwatched % LINES_PER_CLOCK_CHECK === 0;
    if (session.out.isLarge) await session.out.flush();
    if (isWatched && session.slice.isOver()) await session.slice.step();
  }
  return count;
}

function sendVanishedOfSet(
  session: SessionContext,
  selected: SelectedFolder,
  { numbering, ranges }: MessageSet,
  { sinceModseq }: ChangedSince,
): void {
  if (!session.enabled.qresync || numbering !== 'uid')
    throw new ImapSyntaxError('VANISHED requires UID FETCH and QRESYNC');
  const wanted = resolve(ranges, selected.uids.at(-1) ?? 0);
  sendVanished(session, selected, { wanted, sinceModseq });
}

/** Filters `uids` without reading the rows of unchanged messages. */
async function changedOf(
  { account, store, slice }: SessionContext,
  { folder }: SelectedFolder,
  uids: Uint32Array,
  { sinceModseq }: ChangedSince,
): Promise<Uint32Array> {
  const changed = new Set<number>();
  for (const rows of changedPages(account, folder.id, ownModseq(store, folder.id, sinceModseq), (uids[0] ?? 1) - 1)) {
    for (const { uid } of rows) changed.add(uid);
    await slice.step();
  }
  return uids.filter((uid) => changed.has(uid));
}

function isAboutParts(item: FetchItem): boolean {
  return item.kind === 'section' ? item.path.length > 0 : item.kind === 'body' || item.kind === 'bodyStructure';
}

function isWholeMessage(item: FetchItem): boolean {
  return item.kind === 'section' && item.path.length === 0 && item.text !== 'header' && item.partial === undefined;
}

const LINES_PER_CLOCK_CHECK = 32;

type Outcome = 'printed' | 'gone' | 'damaged' | 'undecodable';

/** The synchronous fast path, for responses about whole folders. Undefined if the message needs several turns. */
function printBrief(
  session: SessionContext,
  selected: SelectedFolder,
  row: MessageRow,
  items: readonly FetchItem[],
): Outcome | undefined {
  const { buffer: answer } = session.out;
  const start = answer.length;
  try {
    const message = new FetchedMessage(session, row);
    beginMessage(answer, selected, row);
    for (const [index, item] of items.entries()) {
      if (index > 0) answer.text(' ');
      if (item.kind === 'section') printShortSection(answer, message, item);
      else if (item.kind === 'preview') printShortPreview(session, message);
      else printItem(answer, selected, message, item.kind);
    }
    answer.text(')\r\n');
    if (!message.lacksEnvelopes) return 'printed';
    answer.cut(start);
    return undefined;
  } catch (error) {
    answer.cut(start);
    return skipped(session, selected, row, { error, isUnsaid: true });
  }
}

function beginMessage(response: ResponseBuffer, selected: SelectedFolder, { uid }: MessageRow): void {
  response.text('* ');
  response.number(selected.sequenceOf(uid) ?? 0);
  response.text(' FETCH (');
}

type PlainKind = Exclude<FetchItem['kind'], 'section' | 'preview'>;

interface Printing {
  readonly items: readonly FetchItem[];
  readonly marksSeen: boolean;
  readonly opensGlobal: boolean;
}

/**
 * Skips a message that is damaged or was expunged meanwhile, so that the client still gets the others. If part of it
 * has already been sent, the connection must close.
 */
async function printOrSkip(
  session: SessionContext,
  selected: SelectedFolder,
  row: MessageRow,
  printing: Printing,
): Promise<Outcome> {
  const mark = session.out.mark();
  try {
    const message = new FetchedMessage(session, row);
    if (printing.opensGlobal) await message.openGlobalMessages(session.slice);
    if (printing.items.some((item) => item.kind === 'section' && !isDecodable(message, item))) return 'undecodable';
    await printMessage(session, selected, message, printing);
    return 'printed';
  } catch (error) {
    return skipped(session, selected, row, {
      error,
      isUnsaid: error instanceof SessionEnded || session.out.rewind(mark),
    });
  }
}

function skipped(
  session: SessionContext,
  selected: SelectedFolder,
  row: MessageRow,
  { error, isUnsaid }: { readonly error: unknown; readonly isUnsaid: boolean },
): Outcome {
  if (error instanceof SessionEnded) throw error;
  const fields = { folderId: selected.folder.id, uid: row.uid, reason: messageOf(error) };
  session.logger.error(fields, 'imap.message.unreadable');
  if (!isUnsaid) throw new SessionEnded('A message was only partly sent', { cause: error });
  if (isProblem(error, 'BodyDamaged')) return 'damaged';
  if (isProblem(error, 'BodyNotFound')) return 'gone';
  throw error;
}

async function printMessage(
  session: SessionContext,
  selected: SelectedFolder,
  message: FetchedMessage,
  { items, marksSeen }: Printing,
): Promise<void> {
  const { row } = message;
  beginMessage(session.out.buffer, selected, row);
  let separator = '';
  for (const item of items) {
    if (session.out.pendingBytes >= session.limits.bodyPieceBytes) await session.out.flush();
    if (session.slice.isOver()) await session.slice.step();
    if (marksSeen && item.kind === 'flags') continue; // the flags are printed last, after \Seen is set
    session.out.text(separator);
    separator = ' ';
    if (item.kind === 'section') await printSection(session, message, item);
    else if (item.kind === 'preview') await printPreview(session, message, item);
    else {
      const start = session.out.buffer.length;
      printItem(session.out.buffer, selected, message, item.kind);
      if (!message.lacksEnvelopes) continue;
      session.out.buffer.cut(start);
      await session.slice.through(message.readEnvelopes());
      printItem(session.out.buffer, selected, message, item.kind);
    }
  }
  if (marksSeen) {
    // A flag change is reported with its UID (RFC 7162 3.1, RFC 9051 7.5.2).
    const { condstore, rev2 } = session.enabled;
    const uid = (condstore || rev2) && !items.some(({ kind }) => kind === 'uid') ? `UID ${row.uid} ` : '';
    session.out.text(separator + uid + (await markSeen(session, selected, row)));
  }
  session.out.text(')\r\n');
}

function printItem(response: ResponseBuffer, selected: SelectedFolder, message: FetchedMessage, kind: PlainKind): void {
  const { row } = message;
  switch (kind) {
    case 'uid':
      response.text('UID ');
      return response.number(row.uid);
    case 'flags':
      selected.flagsKnown(row);
      response.text('FLAGS ');
      return response.text(printFlags(row, selected.isRecent(row.uid)));
    case 'modseq':
      return response.text(printModseq(row));
    case 'emailId':
    case 'threadId':
      return response.text(`${kind.toUpperCase()} (${message.objectId(selected.folder, kind)})`);
    case 'internalDate':
      return response.text(`INTERNALDATE "${formatInternalDate(row.internalDateMs)}"`);
    case 'saveDate':
      return response.text(`SAVEDATE "${formatInternalDate(message.savedMs(selected.folder))}"`);
    case 'size':
      response.text('RFC822.SIZE ');
      return response.number(row.sizeBytes);
    case 'envelope':
      response.text('ENVELOPE ');
      return printEnvelope(response, message.keptStructure(), message.wholeEnvelope);
    case 'body':
      response.text('BODY ');
      return printBody(response, message.keptStructure(), false, message.wholeEnvelope);
    case 'bodyStructure':
      response.text('BODYSTRUCTURE ');
      return message.printBodyStructure(response);
  }
}

async function markSeen(session: SessionContext, selected: SelectedFolder, row: MessageRow): Promise<string> {
  const change = { operation: 'add', flags: FLAG_SEEN, keywords: [] } as const;
  const [now = row] = await session.account.changeFlags(selected.folder, UidSet.of([row.uid]), change);
  // Another session has added a keyword. FLAGS cannot be sent within this line, so both follow after the last message.
  if (selected.announcedFlags.lacks(now.keywords))
    return selected.printChanged({ ...row, flags: row.flags | FLAG_SEEN });
  selected.flagsKnown(now);
  return selected.printChanged(now);
}

/** `(CHANGEDSINCE 12345 VANISHED)` */
function readChangedSince(args: ArgumentReader): ChangedSince | undefined {
  if (args.atEnd) return undefined;
  let sinceModseq: number | undefined;
  let vanished = false;
  args.list(() => {
    const option = args.keyword();
    if (option === 'CHANGEDSINCE') sinceModseq = readModseq(args);
    else if (option === 'VANISHED') vanished = true;
    else throw new ImapSyntaxError('Unknown option of FETCH');
  });
  if (sinceModseq === undefined) throw new ImapSyntaxError('CHANGEDSINCE is missing');
  return { sinceModseq, vanished };
}

function define(name: string, numbering: Numbering): CommandDefinition {
  return defineCommand({
    name,
    needsSelected: true,
    announcement: numbering === 'uid' ? 'all' : 'withoutExpunge',
    parse: (args, limits) => {
      const set = readMessageSet(args, numbering);
      const items = readFetchItems(args, limits.fetchItems);
      const changes = readChangedSince(args);
      const lacks = (kind: FetchItem['kind']): boolean => !items.some((item) => item.kind === kind);
      // UID FETCH always returns the UID (RFC 3501 6.4.8), and CHANGEDSINCE the MODSEQ (RFC 7162 3.1.4.1).
      const uid = numbering === 'uid' && lacks('uid') ? [{ kind: 'uid' } as const] : [];
      const modseq = changes !== undefined && lacks('modseq') ? [{ kind: 'modseq' } as const] : [];
      return { set, items: [...uid, ...items, ...modseq], changes };
    },
    run,
  });
}

export const fetch = define('FETCH', 'sequence');
export const uidFetch = define('UID FETCH', 'uid');
