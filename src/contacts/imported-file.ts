/** What the readers of imported files have in common: decoding, and the entries that they produce. */
import { isUtf8 } from 'node:buffer';
import { sha256 } from '../base/checksum.ts';
import { isProblem, messageOf, Problem } from '../base/problem.ts';
import { textOf } from '../base/text/file-text.ts';
import { parseCard } from './card.ts';

export interface FileRemark {
  /** Starts at 1. */
  readonly line: number;
  /** The contact's name or the event's title. It may be empty. */
  readonly name: string;
  /** A clause that completes a sentence in the report: "it has no END:VCARD". */
  readonly reason: string;
}

export interface FileObject {
  readonly line: number;
  readonly name: string;
  readonly uid: string;
  readonly text: string;
}

/** A warning describes a part that is left out of an object that is imported, or a time that may be misread. */
export type FileEntry =
  | (FileObject & { readonly kind: 'object' })
  | (FileRemark & { readonly kind: 'skipped' | 'warning' })
  /** Ends a step, so that the caller can let other work run. */
  | { readonly kind: 'progress' };

/** Problem('FileInvalid') */
export function decodeFile(bytes: Buffer): string {
  // Some programs fold a line in the middle of a character (RFC 5545 3.1).
  const refolded = isUtf8(bytes)
    ? bytes
    : Buffer.from(bytes.toString('latin1').replace(/(\r?\n[ \t])([\x80-\xbf]{1,3})/g, '$2$1'), 'latin1');
  try {
    return textOf(isUtf8(refolded) ? refolded : bytes);
  } catch (cause) {
    throw new Problem('FileInvalid', `Cannot import the file: ${messageOf(cause)}.`, { cause });
  }
}

/** The same content gets the same UID, so a repeated import adds nothing. */
export function derivedUid(content: string): string {
  return sha256(Buffer.from(content))
    .toString('hex', 0, 16)
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** Whether the card's UID derives from all the rest of this text, as that of a CSV row does. */
export function hasDerivedUid(text: string, uid: string): boolean {
  return derivedUid(text.replace(`UID:${uid}`, 'UID:')) === uid;
}

/** The card as an object if the server would accept it, and otherwise as a skip. */
export function cardEntry(line: number, name: string, text: string): FileEntry {
  try {
    return { kind: 'object', line, name, uid: parseCard(text).uid, text };
  } catch (error) {
    if (!isProblem(error)) throw error;
    return { kind: 'skipped', line, name, reason: reasonOf(error) };
  }
}

/** The problem's message without its action and final full stop. */
export function reasonOf({ message }: Pick<Problem, 'message'>): string {
  return message.replace(/^Cannot [^:]*: /, '').replace(/\.$/, '');
}
