/**
 * APPEND (RFC 3501 6.3.11), of several messages too (MULTIAPPEND, RFC 3502): one record, so all of them or none.
 *
 * Whole archives come this way, from programs that stop for ever at the first message that is refused. So what an old
 * message has is taken, if need be in the form in which it can be sent (mail/mended-content.ts); all others are kept as
 * they came.
 */
import { BYTES_A_TURN } from '../../../base/turns.ts';
import { parseInternalDate, parseMessageDate } from '../../../mail/internal-date.ts';
import { mendContent } from '../../../mail/mended-content.ts';
import { parseMessage, parseMessageInTurns } from '../../../mail/mime.ts';
import type { SessionLimits } from '../../limits.ts';
import { type Completion, defineCommand, type SessionContext } from '../command.ts';
import { printUids } from '../copy-uid.ts';
import { CommandRefused } from '../errors.ts';
import { existingFolder, orTryCreate, readFolderName } from '../folder-name.ts';
import { rightsIn, settableFlags } from '../folder-rights.ts';
import { type Flags, readFlagList } from '../read-flags.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { SyntaxFault } from '../wire/token.ts';

interface Upload extends Flags {
  readonly dateMs: number | undefined;
  readonly bytes: Buffer;
}

function parse(args: ArgumentReader, limits: SessionLimits): { name: string; uploads: readonly Upload[] } {
  const name = readFolderName(args);
  const uploads: Upload[] = [];
  do {
    if (uploads.length >= limits.appendMessages) throw new SyntaxFault('Too many messages');
    uploads.push(readUpload(args));
  } while (!args.atEnd);
  return { name, uploads };
}

function readUpload(args: ArgumentReader): Upload {
  const flags = args.peekKind() === 'open' ? readFlagList(args) : { flags: 0, keywords: [] };
  const dateMs = args.peeksQuoted() ? readDate(args) : undefined;
  return { ...flags, dateMs, bytes: args.literal() };
}

/** A day that never was, which old servers tell of a message without a date, counts as none. */
function readDate(args: ArgumentReader): number | undefined {
  const text = args.text().trim();
  const dateMs = parseInternalDate(text) ?? parseMessageDate(text);
  if (dateMs === undefined && !LIKE_A_DATE.test(text)) throw new SyntaxFault('Not a date');
  return dateMs;
}

const LIKE_A_DATE = /^\d{1,2}-[A-Za-z]{3}-\d{2,4} \d/;

async function run(
  session: SessionContext,
  { name, uploads }: { name: string; uploads: readonly Upload[] },
): Promise<Completion> {
  const folder = existingFolder(session, name, { needs: 'i', orElse: 'TRYCREATE' });
  // RFC 3502 4: so a client calls the whole thing off.
  if (uploads.some(({ bytes }) => bytes.length === 0)) throw new CommandRefused(undefined, 'An empty message');
  const nowMs = session.clock.wallMs();
  const settable = settableFlags(rightsIn(session, folder));
  const messages = [];
  for (const { bytes: original, dateMs, ...given } of uploads) {
    const mending = mendContent(original);
    let step = mending.next();
    for (; step.done !== true; step = mending.next()) if (session.slice.isOver()) await session.slice.step();
    const bytes = step.value;
    // RFC 4314 4: flags that may not be set are left out.
    const flags = given.flags & settable.flags;
    const keywords = settable.keywords ? given.keywords : [];
    const isLarge = bytes.length > BYTES_A_TURN;
    const structure = isLarge ? await parseMessageInTurns(bytes, () => session.slice.step()) : parseMessage(bytes);
    messages.push({ bytes, structure, flags, keywords, internalDateMs: dateMs ?? nowMs });
    await session.slice.step();
  }
  const { uidValidity, uids } = await orTryCreate(session.store.append(folder.id, messages, session.once));
  // RFC 4315 3: a client that gets no APPENDUID looks for the message itself.
  return uids.length === 0 ? {} : { code: `APPENDUID ${uidValidity} ${printUids(uids)}` };
}

export const append = defineCommand({ name: 'APPEND', parse, run });
