/**
 * APPEND (RFC 3501 6.3.11) and MULTIAPPEND (RFC 3502). One log record holds all messages, so the command is atomic.
 *
 * Migration tools upload whole archives, and stop for good at the first refusal. So malformed messages are accepted,
 * and repaired only if they could not be sent otherwise (mail/message/repaired-content.ts).
 */
import { partOf, piecesOf } from '../../../base/pieces.ts';
import { isProblem } from '../../../base/problem.ts';
import { parseInternalDate, parseMessageDate } from '../../../mail/internal-date.ts';
import { refuseReplayed } from '../../../store/idempotency/command-history.ts';
import type { AppendResult, MessagePlace, NewMessage } from '../../../store/mail-types.ts';
import type { SessionLimits } from '../../limits.ts';
import { type Completion, defineCommand } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import { removeMessages } from '../filing.ts';
import type { RemoteFolder } from '../remote/remote-folders.ts';
import type { SessionContext } from '../session-context.ts';
import { printUids } from '../syntax/copy-uid.ts';
import { existingFolder, orTryCreate, readFolderName } from '../syntax/folder-name.ts';
import { type Flags, readFlagList } from '../syntax/read-flags.ts';
import { UploadedContents } from '../uploaded-contents.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { ImapSyntaxError, type PieceRange } from '../wire/token.ts';

export interface GivenMessage extends Flags {
  readonly dateMs: number | undefined;
  readonly content: Buffer | PieceRange;
  readonly isBinary: boolean;
}

function parse(args: ArgumentReader, limits: SessionLimits): { name: string; messages: readonly GivenMessage[] } {
  const name = readFolderName(args);
  const messages: GivenMessage[] = [];
  do {
    if (messages.length >= limits.appendMessages) throw new ImapSyntaxError('Too many messages');
    messages.push(readMessage(args));
  } while (!args.atEnd);
  return { name, messages };
}

export function readMessage(args: ArgumentReader): GivenMessage {
  const flags = args.peekKind() === 'open' ? readFlagList(args) : { flags: 0, keywords: [] };
  const dateMs = args.peeksQuoted() ? readDate(args) : undefined;
  return { ...flags, dateMs, ...readContent(args) };
}

/** RFC 9755 dropped the `UTF8 (...)` wrapper of RFC 6855 4, which has no effect. Clients still send it. */
function readContent(args: ArgumentReader): Pick<GivenMessage, 'content' | 'isBinary'> {
  if (!args.accepts('UTF8')) return args.literal();
  args.open();
  const content = args.literal();
  if (!args.closes()) throw new ImapSyntaxError(') is missing');
  return content;
}

/** An impossible date, which old servers report for undated messages, counts as no date. */
function readDate(args: ArgumentReader): number | undefined {
  const text = args.text().trim();
  const dateMs = parseInternalDate(text) ?? parseMessageDate(text);
  if (dateMs === undefined && !LIKE_A_DATE.test(text)) throw new ImapSyntaxError('Not a date');
  return dateMs;
}

const LIKE_A_DATE = /^\d{1,2}-[A-Za-z]{3}-\d{2,4} \d/;

export async function appendTo(
  session: SessionContext,
  name: string,
  messages: readonly GivenMessage[],
  replaced?: MessagePlace,
): Promise<Completion> {
  const place = await session.remote.placeOf(name);
  const { uidValidity, uids } = await (place === undefined
    ? storeMessages(session, name, messages, replaced)
    : storeRemotely(session, { ...place, name }, messages, replaced));
  // Without APPENDUID, the client searches for the message itself (RFC 4315 3).
  return uids.length === 0 ? {} : { code: `APPENDUID ${uidValidity} ${printUids(uids)}` };
}

/** An empty literal is how a client cancels the command (RFC 3502 4). */
function refuseEmpty(messages: readonly GivenMessage[]): void {
  if (messages.some(({ content }) => Buffer.isBuffer(content) && content.length === 0))
    throw new CommandRefused(undefined, 'The message is empty');
}

async function storeRemotely(
  session: SessionContext,
  target: RemoteFolder,
  messages: readonly GivenMessage[],
  replaced: MessagePlace | undefined,
): Promise<AppendResult> {
  const { account, upload, remote, once } = session;
  refuseEmpty(messages);
  if (replaced !== undefined) account.demand(replaced.folder, 'te');
  const outgoing = messages.map(({ content, ...rest }) => {
    const bytes = Buffer.isBuffer(content) ? piecesOf(content) : partOf(upload.completed(), content.start, content.end);
    return { ...rest, bytes };
  });
  const result = await remote.append(target, outgoing, once);
  if (replaced !== undefined) await removeMessages(session, [replaced.uid]);
  return result;
}

/** Appends to a folder of this storage group. */
export async function storeMessages(
  session: SessionContext,
  name: string,
  messages: readonly GivenMessage[],
  replaced?: MessagePlace,
): Promise<AppendResult> {
  const folder = existingFolder(session, name, { needs: 'i', orElse: 'TRYCREATE' });
  refuseEmpty(messages);
  let contents: UploadedContents | undefined;
  try {
    const result = await session.upload.withFile(async (file) => {
      contents = new UploadedContents(file, session.slice.step);
      const fit: NewMessage[] = [];
      for (const message of messages) fit.push(await toNewMessage(session, message, contents));
      return orTryCreate(session.account.append(folder, fit, session.once, replaced));
    });
    session.selected?.recordOwnChange(folder, result.uids);
    return result;
  } catch (error) {
    // NO promises that the messages never appear, but the previous copy may have had the space to store them.
    if ((contents?.hasFailed ?? true) && isProblem(error)) refuseReplayed(session.once);
    throw error;
  }
}

async function toNewMessage(
  { slice, clock }: SessionContext,
  { content, isBinary, dateMs, ...given }: GivenMessage,
  contents: UploadedContents,
): Promise<NewMessage> {
  const fit = await contents.of(isBinary ? await contents.encoded(content) : content);
  await slice.step();
  return { ...fit, ...given, internalDateMs: dateMs ?? clock.wallMs() };
}

export const append = defineCommand({
  name: 'APPEND',
  parse,
  run: (session, { name, messages }) => appendTo(session, name, messages),
});
