/** Converts folder names between the wire and the store: modified UTF-7 (RFC 3501 5.1.3), or UTF-8 (RFC 9755 3). */
import { isProblem } from '../../../base/problem.ts';
import {
  decodeModifiedUtf7,
  encodeModifiedUtf7,
  isAscii,
  isOthers,
  OTHER_USERS,
  writtenMailboxName,
} from '../../../mail/mailbox-name.ts';
import type { Folder, SpecialUse } from '../../../store/mail-types.ts';
import { CommandRefused } from '../errors.ts';
import type { SessionServices } from '../session-services.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { astring, quoted } from '../wire/print.ts';

/**
 * The placeholder for a name that is not valid modified UTF-7. No folder has a control character, and no pattern
 * matches one.
 */
const UNDECODED = '\0';

/** Decodes a folder name, without checking that it is a valid one. */
export function readFolderName(args: ArgumentReader): string {
  return decodeName(args, args.astring());
}

/** A name such as `Q&A` is valid IMAP syntax but not modified UTF-7. It is treated as a missing folder, not as BAD. */
export function decodeName({ hasUtf8Names }: ArgumentReader, name: string): string {
  return hasUtf8Names ? name : (decodeModifiedUtf7(name) ?? UNDECODED);
}

function withAdvice(text: string, name: string): string {
  return name === UNDECODED ? `${text}: write the name in modified UTF-7, where & is &-` : text;
}

/** Judges by the part of a LIST pattern before its first wildcard. */
export function mayMatchOthers(pattern: string): boolean {
  const [start = ''] = pattern.split(/[*%]/, 1);
  return isOthers(start) || (start !== pattern && OTHER_USERS.startsWith(start));
}

/** `name` must be a valid folder name. */
export function printFolderName({ enabled }: SessionServices, name: string): string {
  if (!enabled.utf8) return astring(encodeModifiedUtf7(name));
  return isAscii(name) ? astring(name) : quoted(name);
}

/** Prints a LIST or LSUB response without its line end. */
export function printListed(
  session: SessionServices,
  command: 'LIST' | 'LSUB',
  attributes: readonly string[],
  name: string,
): string {
  return `* ${command} (${attributes.join(' ')}) "/" ${printFolderName(session, name)}`;
}

/** The OLDNAME item, which is appended to a LIST response (RFC 9051 6.3.9.7). */
export function printOldName(session: SessionServices, name: string): string {
  return ` ("OLDNAME" (${printFolderName(session, name)}))`;
}

/** For IMAP4rev2: sends a LIST response with the stored spelling of the folder that the client has called `asked`. */
export function sendListed(session: SessionServices, folder: Folder, asked: string): void {
  const name = session.account.nameOf(folder);
  const listed = printListed(session, 'LIST', [specialUseOf(session, folder) ?? []].flat(), name);
  const isOtherSpelling = name !== asked && !isAscii(asked);
  session.out.text(`${listed}${isOtherSpelling ? printOldName(session, asked) : ''}\r\n`);
}

/** Hides the special use of other users' folders: the client must not file its sent mail in another user's Sent. */
export function specialUseOf(session: SessionServices, folder: Folder | undefined): SpecialUse | null {
  return folder === undefined || folder.mailboxId !== session.account.mailboxId ? null : folder.specialUse;
}

interface Wanted {
  /** The rights that the logged-in user must have on the folder. */
  readonly needs: string;
  /** The response code for a missing folder. TRYCREATE tells the client to create the folder and retry. */
  readonly orElse?: 'NONEXISTENT' | 'TRYCREATE';
}

export function existingFolder({ account }: SessionServices, name: string, wanted: Wanted): Folder {
  const folder = account.findFolder(name, wanted.needs);
  if (folder !== undefined) return folder;
  // RFC 3501 6.3.11: TRYCREATE only where CREATE could help.
  const code = writtenMailboxName(name) === undefined ? undefined : wanted.orElse;
  throw new CommandRefused(code ?? 'NONEXISTENT', withAdvice('No such folder', name));
}

/** Refuses a name that could not be decoded. The folder need not exist. */
export function decodedName(name: string): string {
  if (name === UNDECODED) throw new CommandRefused('NONEXISTENT', withAdvice('No such folder', name));
  return name;
}

/** Maps a missing folder to TRYCREATE: the folder may be deleted between the lookup and the change. */
export async function orTryCreate<Result>(change: Promise<Result>): Promise<Result> {
  try {
    return await change;
  } catch (error) {
    if (!isProblem(error, 'FolderNotFound')) throw error;
    throw new CommandRefused('TRYCREATE', 'No such folder');
  }
}

/** The name for a new folder. A trailing separator only announces subfolders (RFC 3501 6.3.3). */
export function newFolderName(name: string): string {
  if (name === UNDECODED) throw new CommandRefused('CANNOT', withAdvice('Invalid folder name', name));
  return name.endsWith('/') ? name.slice(0, -1) : name;
}

/**
 * IMAP4rev2 requires new names in Unicode NFC (RFC 9051 6.3.4). Other clients keep their spelling
 * (mail/mailbox-name.ts).
 */
export function spellingToKeep({ enabled }: SessionServices, name: string): string {
  return enabled.rev2 ? name.normalize('NFC') : name;
}

/** After CREATE and RENAME, tells an IMAP4rev2 client the stored spelling of a non-ASCII name. */
export function sendRespelled(session: SessionServices, asked: string): void {
  const folder = session.enabled.rev2 && !isAscii(asked) ? session.account.findFolder(asked, '') : undefined;
  if (folder !== undefined && session.account.nameOf(folder) !== asked) sendListed(session, folder, asked);
}
