/**
 * The messages in a file or a folder, whatever program has left them: mbox files, Maildirs, single files of one message
 * each, and any of them below each other. What is no message is listed with the reason. Nothing is changed there, and
 * nothing outside the given place is read: symbolic links below it are left out.
 */
import { closeSync, type Dirent, fstatSync, openSync, readdirSync, readFileSync, readSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { crc32 } from '../../base/checksum.ts';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import { arrivalOf, beginsWithHeader, type Marks, marksOf } from '../../mail/kept-message.ts';
import { withoutState } from '../../mail/kept-state.ts';
import { type MboxRange, MboxSplitter, withoutFromQuotes } from '../../mail/mbox.ts';
import { mendedContent } from '../../mail/mended-content.ts';
import { MAX_MESSAGE_BYTES } from '../../store/limits.ts';
import { exportedDateMs, exportedStateBytes } from '../restore/mbox-writer.ts';
import type { HeldMessage } from '../restore/merge-plan.ts';
import { COMPANIONS, folderNameOf, levelOfFile, maildirLevels, OTHER_FORMATS } from './folder-names.ts';
import { isMaildir, maildirKeywords, maildirMarks } from './maildir.ts';

export interface FoundMessage extends HeldMessage {
  readonly path: string;
  /** Of an mbox file: which part of it. */
  readonly range: MboxRange | undefined;
  readonly flags: number;
  readonly keywords: readonly string[];
}

export interface LeftOut {
  /** A path, and which message of the file. */
  readonly place: string;
  readonly why: string;
}

const PIECE_BYTES = 1024 * 1024;
const MAX_DEPTH = 50;
/** What a file is by its first bytes. */
const MBOX = 'From ';
const WIDE_MBOX = Buffer.from(`\ufeff${MBOX}`, 'utf16le').toString('latin1');
const BEGINNING_BYTES = 4_096;

export class MailSearch {
  readonly messages: FoundMessage[] = [];
  readonly leftOut: LeftOut[] = [];
  readonly #onFile: () => void;

  /** `onFile`: told after each file. */
  constructor(onFile: () => void) {
    this.#onFile = onFile;
  }

  /** Problem('SourceMissing') */
  search(root: string): void {
    const name = basename(root);
    if (!isFolder(root)) return this.#file(root, [levelOfFile(name)]);
    // Single messages that lie there have only the folder's own name.
    this.#folder(root, [], [levelOfFile(name)], 0);
  }

  /** `levels`: of the folder's name; `own`: of single messages that lie in it. */
  #folder(path: string, levels: readonly string[], own: readonly string[], depth: number): void {
    if (depth > MAX_DEPTH) return this.#leaveOut(path, 'too many folders are in each other');
    const entries = this.#entriesOf(path);
    const names = entries.map(({ name }) => name);
    if (isMaildir(names)) return this.#maildir(path, entries, levels, depth);
    for (const entry of entries) {
      const inner = join(path, entry.name);
      // Apple Mail: `Work.mbox/mbox`.
      const below = entry.name === 'mbox' && levels.length > 0 ? levels : [...levels, levelOfFile(entry.name)];
      if (entry.isDirectory()) this.#folder(inner, below, below, depth + 1);
      else if (entry.isFile()) this.#file(inner, below, own);
      else this.#leaveOut(inner, 'neither a file nor a folder');
    }
  }

  #entriesOf(path: string): readonly Dirent[] {
    try {
      return readdirSync(path, { withFileTypes: true }).sort((one, other) => (one.name < other.name ? -1 : 1));
    } catch (error) {
      this.#leaveOut(path, messageOf(error));
      return [];
    }
  }

  #maildir(path: string, entries: readonly Dirent[], levels: readonly string[], depth: number): void {
    const folderName = folderNameOf(levels);
    const keywords = maildirKeywords(path);
    for (const part of ['cur', 'new']) {
      for (const { name } of entries.some((entry) => entry.name === part) ? this.#entriesOf(join(path, part)) : []) {
        const marks = maildirMarks(name, keywords);
        this.#attempt(join(path, part, name), (file) => this.#single(file, folderName, marks, statSync(file).mtimeMs));
      }
    }
    for (const entry of entries) {
      if (!entry.isDirectory() || ['cur', 'new', 'tmp'].includes(entry.name)) continue;
      const below = [...levels, ...maildirLevels(entry.name)];
      if (isMaildir(this.#entriesOf(join(path, entry.name)).map(({ name }) => name)))
        this.#folder(join(path, entry.name), below, below, depth + 1);
    }
  }

  #file(path: string, levels: readonly string[], own: readonly string[] = levels): void {
    const name = basename(path);
    if (COMPANIONS.test(name)) return;
    const other = OTHER_FORMATS.find(([pattern]) => pattern.test(name));
    if (other !== undefined) return this.#leaveOut(path, other[1]);
    this.#attempt(path, () => {
      const beginning = beginningOf(path);
      if (beginning.startsWith(MBOX)) this.#mbox(path, folderNameOf(levels), whyNoMbox(beginning));
      else if (beginning.startsWith(WIDE_MBOX)) this.#leaveOut(path, 'an mbox file saved as UTF-16: save it as UTF-8');
      else this.#single(path, folderNameOf(own), undefined, undefined);
    });
  }

  /** `whyNone`: to be said when there is no message in it. */
  #mbox(path: string, folderName: string | undefined, whyNone: string): void {
    const ranges: MboxRange[] = [];
    const splitter = new MboxSplitter((range) => ranges.push(range));
    const file = openSync(path, 'r');
    try {
      const piece = Buffer.allocUnsafe(PIECE_BYTES);
      for (let count = readSync(file, piece); count > 0; count = readSync(file, piece))
        splitter.push(piece.subarray(0, count));
      splitter.finish();
      if (ranges.length === 0) this.#leaveOut(path, whyNone);
      for (const [index, range] of ranges.entries()) this.#part(path, file, { range, folderName, index });
    } finally {
      closeSync(file);
    }
  }

  #part(
    path: string,
    file: number,
    { range, folderName, index }: { range: MboxRange; folderName: string | undefined; index: number },
  ): void {
    const place = `${path}, message ${index + 1}`;
    if (range.end - range.start > MAX_MESSAGE_BYTES) return this.#leaveOut(place, TOO_LARGE);
    const { bytes, marks, dateMs } = readPart(file, range);
    if (marks.isGone) return this.#leaveOut(place, 'it was deleted there');
    this.#add({ path, range, bytes, folderName, ...marks, dateMs }, place);
  }

  /** `marks` and `dateMs`: undefined when the message itself says them. */
  #single(
    path: string,
    folderName: string | undefined,
    marks: { readonly flags: number; readonly keywords: readonly string[] } | undefined,
    dateMs: number | undefined,
  ): void {
    if (statSync(path).size > MAX_MESSAGE_BYTES) return this.#leaveOut(path, TOO_LARGE);
    const bytes = contentOf(readFileSync(path), false);
    this.#add({ path, range: undefined, bytes, folderName, ...(marks ?? marksOf(bytes)), dateMs }, path);
  }

  #add(
    found: Pick<FoundMessage, 'path' | 'range' | 'flags' | 'keywords'> & {
      readonly bytes: Buffer;
      readonly folderName: string | undefined;
      readonly dateMs: number | undefined;
    },
    place: string,
  ): void {
    const { path, range, flags, keywords, bytes, folderName, dateMs } = found;
    if (folderName === undefined) return this.#leaveOut(place, 'no folder can be called so');
    if (bytes.length === 0) return this.#leaveOut(place, 'it is empty');
    if (!beginsWithHeader(bytes)) return this.#leaveOut(place, 'it is no message: it does not begin with a header');
    // Whole seconds: IMAP knows no others, and a Maildir that was copied keeps no others.
    const internalDateMs = Math.floor((dateMs ?? arrivalOf(bytes) ?? statSync(path).mtimeMs) / 1000) * 1000;
    const content = { sizeBytes: bytes.length, crc32: crc32(bytes), internalDateMs };
    this.messages.push({ path, range, flags, keywords, folderName, ...content });
  }

  /** What cannot be read keeps nothing else from being read. */
  #attempt(path: string, read: (path: string) => void): void {
    try {
      read(path);
    } catch (error) {
      this.#leaveOut(path, messageOf(error));
    }
    this.#onFile();
  }

  #leaveOut(place: string, why: string): void {
    this.leftOut.push({ place, why });
  }
}

/** Of the line before a message, from its end. */
const SEPARATOR_BYTES = 100;

const TOO_LARGE = `it is larger than ${MAX_MESSAGE_BYTES / 2 ** 20} MB`;

/** Of an mbox file. In an export of ours it is known which fields of state came with the message. */
function readPart(file: number, range: MboxRange): { bytes: Buffer; marks: Marks; dateMs: number | undefined } {
  const kept = contentOf(readRange(file, range), true);
  const line = readRange(file, { start: Math.max(0, range.start - SEPARATOR_BYTES), end: range.start });
  const dateMs = exportedDateMs(line.toString('latin1'));
  const stateBytes = dateMs === undefined ? undefined : exportedStateBytes(kept);
  if (stateBytes === undefined) return { bytes: withoutState(kept), marks: marksOf(kept), dateMs };
  return { bytes: kept.subarray(stateBytes), marks: marksOf(kept.subarray(0, stateBytes)), dateMs };
}

/** As it was when it was found. Problem('SourceChanged') */
export function readFound({ path, range, sizeBytes, crc32: checksum }: FoundMessage): Buffer {
  const file = openSync(path, 'r');
  try {
    const bytes =
      range === undefined
        ? contentOf(readRange(file, { start: 0, end: fstatSync(file).size }), false)
        : readPart(file, range).bytes;
    if (bytes.length === sizeBytes && crc32(bytes) === checksum) return bytes;
  } finally {
    closeSync(file);
  }
  throw new Problem('SourceChanged', `Cannot go on: ${path} has changed since it was read. Run the command again.`);
}

function isFolder(root: string): boolean {
  try {
    return statSync(root).isDirectory();
  } catch (error) {
    if (isProblem(error)) throw error;
    throw new Problem(
      'SourceMissing',
      `Cannot read ${root}: ${messageOf(error)}. It must be on the host that reads it.`,
    );
  }
}

function whyNoMbox(beginning: string): string {
  const isOfOldMac = beginning.includes('\r') && !beginning.includes('\n');
  return isOfOldMac ? 'its lines end in CR alone: convert them to LF' : 'no message is in it';
}

/** As latin1, without the mark of UTF-8. */
function beginningOf(path: string): string {
  const file = openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(BEGINNING_BYTES);
    const count = readSync(file, bytes);
    return withoutMark(bytes.subarray(0, count)).toString('latin1');
  } finally {
    closeSync(file);
  }
}

function readRange(file: number, { start, end }: MboxRange): Buffer {
  const bytes = Buffer.alloc(end - start);
  for (let at = 0; at < bytes.length; ) {
    const count = readSync(file, bytes, at, bytes.length - at, start + at);
    if (count === 0) return bytes.subarray(0, at);
    at += count;
  }
  return bytes;
}

const UTF8_MARK = Buffer.from([0xef, 0xbb, 0xbf]);

/** As it is stored: sendable, and without what an editor or the file's format has added. */
function contentOf(bytes: Buffer, isQuoted: boolean): Buffer {
  const isWide = bytes[0] === 0xff && bytes[1] === 0xfe;
  const plain = isWide ? Buffer.from(bytes.toString('utf16le', 2)) : withoutMark(bytes);
  return mendedContent(isQuoted ? withoutFromQuotes(plain) : plain);
}

function withoutMark(bytes: Buffer): Buffer {
  return bytes.subarray(0, UTF8_MARK.length).equals(UTF8_MARK) ? bytes.subarray(UTF8_MARK.length) : bytes;
}
