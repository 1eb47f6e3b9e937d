/**
 * Validates folder names, and converts them to and from IMAP4rev1's modified UTF-7 (RFC 3501 5.1.3). A name never
 * becomes a path here, but it is shown, logged and sent to clients that do make paths of it.
 *
 * Unicode spells `ü` composed or, on a Mac, decomposed. Both are one name, so names are compared in the form of
 * `normaliseMailboxName` (NFC). A folder still keeps the spelling that it was given: a client that finds its folder
 * under other bytes takes it for a new folder, and its own for deleted.
 */
import { MAX_MAILBOX_LEVELS, MAX_MAILBOX_NAME_BYTES } from './limits.ts';

export const HIERARCHY_SEPARATOR = '/';
export const INBOX = 'INBOX';
/** In the mailbox of the spam quarantine: the folder that has the held messages. */
export const QUARANTINE_FOLDER = 'Spam Quarantine';

/** The namespace of other users' folders (RFC 2342). */
export const OTHER_USERS = 'Other Users';

/** Whether a valid name lies in that namespace. */
export function isOthers(name: string): boolean {
  return name === OTHER_USERS || name.startsWith(OTHER_USERS + HIERARCHY_SEPARATOR);
}

/** The name for a folder that an import or a restore creates. In that namespace it would hide a shared folder. */
export function privateFolderName(name: string): string {
  return isOthers(name) ? `${OTHER_USERS} (own)${name.slice(OTHER_USERS.length)}` : name;
}

/** The special uses of a folder (RFC 6154). */
export const SPECIAL_USES = ['\\Archive', '\\Drafts', '\\Junk', '\\Sent', '\\Trash'] as const;

export function specialUseCalled(name: string | undefined): (typeof SPECIAL_USES)[number] | undefined {
  return SPECIAL_USES.find((use) => use.toLowerCase() === name?.toLowerCase());
}

export function sentFolderName(folders: readonly { readonly name: string; readonly specialUse: string | null }[]) {
  return folders.find(({ specialUse }) => specialUse === '\\Sent')?.name ?? 'Sent';
}

/** The form in which names are compared: NFC, with INBOX in capitals. Undefined if the name is invalid. */
export function normaliseMailboxName(name: string): string | undefined {
  if (name.length > MAX_MAILBOX_NAME_BYTES || !name.isWellFormed()) return undefined;
  const normal = withInbox(name.normalize('NFC'));
  if (Buffer.byteLength(normal) > MAX_MAILBOX_NAME_BYTES || hasControl(normal)) return undefined;
  const levels = normal.split(HIERARCHY_SEPARATOR);
  if (levels.length > MAX_MAILBOX_LEVELS) return undefined;
  return levels.some((level) => level === '' || level === '.' || level === '..') ? undefined : normal;
}

/** The name in the client's own Unicode spelling, as a folder keeps it. Undefined if the name is invalid. */
export function writtenMailboxName(name: string): string | undefined {
  const normal = normaliseMailboxName(name);
  if (normal === undefined || isAscii(normal)) return normal;
  // A level that normalises to ASCII (the Kelvin sign becomes K) is kept normalised, so that a lookup need not try
  // other spellings.
  const levels = name
    .split(HIERARCHY_SEPARATOR)
    .map((level) => (isAscii(level.normalize('NFC')) ? level.normalize('NFC') : level));
  const written = withInbox(levels.join(HIERARCHY_SEPARATOR));
  return Buffer.byteLength(written) > MAX_MAILBOX_NAME_BYTES ? normal : written;
}

/**
 * Respells the leading levels of `name` as in the `known` names, so that a subfolder's name begins with its parent's.
 */
export function spelledLike(known: Iterable<string>, name: string): string {
  const levels = name.split(HIERARCHY_SEPARATOR);
  const normal = levels.map((level) => level.normalize('NFC'));
  let best: readonly string[] = [];
  for (const other of known) {
    const theirs = other.split(HIERARCHY_SEPARATOR);
    let same = 0;
    while (same < theirs.length && same < normal.length && theirs[same]?.normalize('NFC') === normal[same]) same += 1;
    if (same > best.length) best = theirs.slice(0, same);
  }
  return [...best, ...levels.slice(best.length)].join(HIERARCHY_SEPARATOR);
}

export function isAscii(text: string): boolean {
  return /^\p{ASCII}*$/u.test(text);
}

/** The names of a folder's ancestors, from the top: `a/b/c` has `a` and `a/b`. */
export function parentNames(name: string): string[] {
  const levels = name.split(HIERARCHY_SEPARATOR);
  return levels.slice(1).map((_, index) => levels.slice(0, index + 1).join(HIERARCHY_SEPARATOR));
}

/** Whether `name` is the folder that a person has typed, in any letter case, or is below it. */
export function isInFolder(name: string, typed: string, separator = HIERARCHY_SEPARATOR): boolean {
  const closed = (path: string): string =>
    (path.endsWith(separator) ? path : path + separator).normalize().toLowerCase();
  return closed(name).startsWith(closed(typed));
}

/** INBOX is the same in any case, as a folder and as the first level of one (RFC 3501 5.1, RFC 9051 5.1). */
function withInbox(name: string): string {
  if (name.length < INBOX.length || name.slice(0, INBOX.length).toUpperCase() !== INBOX) return name;
  const rest = name.slice(INBOX.length);
  return rest === '' || rest.startsWith(HIERARCHY_SEPARATOR) ? INBOX + rest : name;
}

/** C0, DEL, C1 and Unicode's line and paragraph separators, all of which could end a line or move a cursor. */
export function hasControl(text: string): boolean {
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    if (code < 0x20 || (code >= 0x7f && code < 0xa0) || code === 0x2028 || code === 0x2029) return true;
  }
  return false;
}

/** For well-formed text; the result is printable ASCII. */
export function encodeModifiedUtf7(text: string): string {
  const parts: string[] = [];
  let index = 0;
  while (index < text.length) {
    const start = index;
    while (index < text.length && isPlain(text.charCodeAt(index))) index += 1;
    parts.push(text.slice(start, index).replaceAll('&', '&-'));
    const shiftStart = index;
    while (index < text.length && !isPlain(text.charCodeAt(index))) index += 1;
    if (index > shiftStart) parts.push(`&${encodeShifted(text.slice(shiftStart, index))}-`);
  }
  return parts.join('');
}

/**
 * Undefined for anything that `encodeModifiedUtf7` would not write: encoded ASCII, lone surrogates, an unterminated
 * shift, or bits after the last character. Otherwise two spellings of one name would be two keys for one folder.
 */
export function decodeModifiedUtf7(text: string): string | undefined {
  const parts: string[] = [];
  let position = 0;
  for (;;) {
    const shift = text.indexOf('&', position);
    if (shift === -1) break;
    parts.push(text.slice(position, shift));
    const end = text.indexOf('-', shift);
    if (end === -1) return undefined;
    parts.push(end === shift + 1 ? '&' : decodeShifted(text.slice(shift + 1, end)));
    position = end + 1;
  }
  parts.push(text.slice(position));
  const decoded = parts.join('');
  return decoded.isWellFormed() && encodeModifiedUtf7(decoded) === text ? decoded : undefined;
}

function isPlain(code: number): boolean {
  return code >= 0x20 && code <= 0x7e;
}

function encodeShifted(text: string): string {
  return Buffer.from(text, 'utf16le').swap16().toString('base64').replaceAll('=', '').replaceAll('/', ',');
}

function decodeShifted(text: string): string {
  const bytes = Buffer.from(text.replaceAll(',', '/'), 'base64');
  const even = Buffer.from(bytes.subarray(0, bytes.length & ~1));
  return even.swap16().toString('utf16le');
}

/** A folder's MAILBOXID (RFC 8474), from its mailbox's GUID and its own UIDVALIDITY. */
export function printFolderId(mailboxGuid: string, uidValidity: number): string {
  return `F${mailboxGuid}-${uidValidity.toString(16)}`;
}
