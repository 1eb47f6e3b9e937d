/**
 * Maps errors to IMAP responses: a status, a response code (RFC 5530 and others) and a fixed text. A Problem's own
 * message is never sent to the client.
 */
import { isProblem } from '../../base/problem.ts';
import { SessionEnded } from './output.ts';
import { ImapSyntaxError } from './wire/token.ts';

export interface Reply {
  readonly status: 'NO' | 'BAD';
  readonly code: string | undefined;
  readonly text: string;
}

/** Becomes a tagged NO. */
export class CommandRefused extends Error {
  override name = 'CommandRefused';
  readonly code: string | undefined;

  constructor(code: string | undefined, text: string) {
    super(text);
    this.code = code;
  }
}

export const internalError: Reply = { status: 'NO', code: 'SERVERBUG', text: 'Internal error' };

const replyByProblem: Readonly<Record<string, readonly [code: string | undefined, text: string]>> = {
  FolderNotFound: ['NONEXISTENT', 'No such folder'],
  MessageNotFound: ['EXPUNGEISSUED', 'The message no longer exists'],
  FolderExists: ['ALREADYEXISTS', 'The folder exists already'],
  FolderNameInvalid: ['CANNOT', 'Invalid folder name'],
  SpecialUseTaken: ['USEATTR', 'Another folder has this special use'],
  FolderNameReserved: ['CANNOT', 'This name is reserved for the folders of other users'],
  FolderOfOtherMailbox: ['CANNOT', 'A folder cannot be moved to another mailbox'],
  MailboxElsewhere: ['CANNOT', "This cannot be done with another user's folder"],
  NotPermitted: ['NOPERM', 'Permission denied'],
  OwnerHasAllRights: ['CANNOT', 'The owner has all rights'],
  FolderNotEmpty: ['HASCHILDREN', 'The folder has subfolders'],
  MessageTooLarge: ['TOOBIG', 'The message is too big'],
  TooManyFolders: ['LIMIT', 'There are too many folders'],
  MailboxFull: ['OVERQUOTA', 'The mailbox is full'],
  TooManyRights: ['LIMIT', 'There are too many identifiers'],
  TooManyAnnotations: ['METADATA TOOMANY', 'There are too many annotations'],
  FolderFull: ['LIMIT', 'The folder is full'],
  SearchFailed: ['LIMIT', 'A message is too complex to search'],
  BodyDamaged: ['CORRUPTION', 'A message is damaged on this copy'],
  DiskFailed: ['UNAVAILABLE', 'The disk has failed, try again later'],
  DatabaseDamaged: ['UNAVAILABLE', 'The database is damaged, try again later'],
};

/** Returns 'close' if no response may be sent, and 'internal' for a bug, which the caller logs. */
export function replyFor(error: unknown): Reply | 'close' | 'internal' {
  if (error instanceof SessionEnded || isProblem(error, 'NotActive')) return 'close';
  if (error instanceof ImapSyntaxError) return { status: 'BAD', code: undefined, text: error.message };
  if (error instanceof CommandRefused) return { status: 'NO', code: error.code, text: error.message };
  if (!isProblem(error)) return 'internal';
  const known = Object.hasOwn(replyByProblem, error.code) ? replyByProblem[error.code] : undefined;
  if (known !== undefined) return { status: 'NO', code: known[0], text: known[1] };
  return error.temporary ? { status: 'NO', code: 'UNAVAILABLE', text: 'Try again later' } : 'internal';
}
