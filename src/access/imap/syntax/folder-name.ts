/** Names of folders between the wire (modified UTF-7, RFC 3501 5.1.3) and the store. */
import { isProblem } from '../../../base/problem.ts';
import { decodeModifiedUtf7, encodeModifiedUtf7, writtenMailboxName } from '../../../mail/mailbox-name.ts';
import type { Folder } from '../../../store/mail-store.ts';
import type { SessionContext } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { astring } from '../wire/print.ts';

/** Stands for a name that is not in modified UTF-7. No folder has a control character, and no pattern finds one. */
const UNDECODED = '\0';

/** A name as the client means it; whether a folder can be called so is another question. */
export function readFolderName(args: ArgumentReader): string {
  return decodeName(args.astring());
}

/** `Q&A` is good syntax and names no folder: it is answered like any other such name, and not by BAD. */
export function decodeName(name: string): string {
  return decodeModifiedUtf7(name) ?? UNDECODED;
}

function withAdvice(text: string, name: string): string {
  return name === UNDECODED ? `${text}: write the name in modified UTF-7, where & is &-` : text;
}

export function printFolderName(name: string): string {
  return astring(encodeModifiedUtf7(name));
}

export function printListed(command: 'LIST' | 'LSUB', attributes: readonly string[], name: string): string {
  return `* ${command} (${attributes.join(' ')}) "/" ${printFolderName(name)}`;
}

interface Wanted {
  /** Rights that the one who is logged in must have there. */
  readonly needs: string;
  /** Where it could be created and the command tried again, that is the code. */
  readonly orElse?: 'NONEXISTENT' | 'TRYCREATE';
}

export function existingFolder({ account }: SessionContext, name: string, wanted: Wanted): Folder {
  const folder = account.findFolder(name, wanted.needs);
  if (folder !== undefined) return folder;
  // RFC 3501 6.3.11: TRYCREATE only where CREATE could help.
  const code = writtenMailboxName(name) === undefined ? undefined : wanted.orElse;
  throw new CommandRefused(code ?? 'NONEXISTENT', withAdvice('No such folder', name));
}

/** For a name that need not have a folder. */
export function decodedName(name: string): string {
  if (name === UNDECODED) throw new CommandRefused('NONEXISTENT', withAdvice('No such folder', name));
  return name;
}

/** The folder looked up a moment ago may be gone when its turn to change comes. */
export async function orTryCreate<Result>(change: Promise<Result>): Promise<Result> {
  try {
    return await change;
  } catch (error) {
    if (!isProblem(error, 'FolderNotFound')) throw error;
    throw new CommandRefused('TRYCREATE', 'No such folder');
  }
}

/** Of a folder that is to come into being. A separator at the end only says that more will follow (RFC 3501 6.3.3). */
export function newFolderName(name: string): string {
  if (name === UNDECODED) throw new CommandRefused('CANNOT', withAdvice('This name is not possible', name));
  return name.endsWith('/') ? name.slice(0, -1) : name;
}
