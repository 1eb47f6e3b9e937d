/**
 * Finds the messages in a file or directory of any mail program, each with its folder, flags and date. It changes
 * nothing. Unreadable files and those that are not mail are reported with the reason and skipped.
 */
import { statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { crc32 } from '../../base/checksum.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import { FLAG_SEEN } from '../../mail/flags.ts';
import type { MboxRange } from '../../mail/mbox/mbox.ts';
import { arrivalOf, beginsWithHeader, type Marks } from '../../mail/mbox/message-metadata.ts';
import { protectionRemark } from '../../mail/message/rights-protection.ts';
import { MAX_MESSAGE_BYTES } from '../../store/limits.ts';
import { isEmlx } from './apple-mail.ts';
import { isCompressed } from './compressed.ts';
import {
  ARCHIVE,
  beginsAsCollection,
  beginsAsMbox,
  beginsAsOutlookFile,
  COLLECTION_FILES,
  looksLikeMessage,
  otherFormatOf,
} from './file-kinds.ts';
import { folderNameOf } from './folder-names.ts';
import type { OldMessage } from './import-mail.ts';
import type { KeptMail } from './kept-mail.ts';
import { type MailFile, MailFiles } from './mail-files.ts';
import { isMaildirName } from './maildir.ts';
import { beginningOf, rangesOf, readPart, readSingle, withFile } from './message-files.ts';
import { OldNames } from './old-names.ts';
import { isSieveName, SieveFiles } from './sieve-files.ts';
import type { SourceFolder } from './source-folders.ts';
import { subscribedIn } from './subscription-files.ts';
import { Tally, TOO_LARGE } from './tally.ts';

export interface FoundMessage extends OldMessage {
  readonly path: string;
  /** The message's part of an mbox file. */
  readonly range: MboxRange | undefined;
}

const READ: Marks = { flags: FLAG_SEEN, keywords: [], isGone: false };
const UNREAD: Marks = { ...READ, flags: 0 };
/** Dovecot, UW IMAP and Pine keep a folder's UIDs in a first message that they never show. */
const FOLDER_DATA = /^Subject: DON'T DELETE THIS MESSAGE -- FOLDER INTERNAL DATA\r?$/m;

export class MailSearch extends Tally {
  readonly messages: FoundMessage[] = [];
  /** All folders, including the empty ones. */
  folders: SourceFolder[] = [];
  readonly scripts = new SieveFiles();
  /** The paths of calendars and contacts. */
  readonly collections: string[] = [];
  /** The paths of PST and OST files. */
  readonly outlookFiles: string[] = [];
  readonly #onFile: () => void;
  /**
   * The file in which each labelled message was first seen. Takeout's file for each label repeats a message with all
   * its labels.
   */
  readonly #labelled = new Map<string, string>();

  constructor(onFile: () => void) {
    super();
    this.#onFile = onFile;
  }

  /** Problem('SourceMissing') */
  search(root: string): void {
    const onFile = (file: MailFile): void => {
      try {
        this.#file(file);
      } catch (error) {
        this.failAt(file.path, messageOf(error));
      }
      this.#onFile();
    };
    const onFolder = (levels: readonly string[], path: string): void => this.#folder(levels, path);
    const top = new MailFiles(this, this.scripts, { onFile, onFolder }).walk(root);
    if (top !== undefined) this.#subscribe(top.store, top.home);
  }

  #folder(levels: readonly string[], path: string): void {
    const folderName = folderNameOf(levels);
    if (folderName !== undefined) this.folders.push({ folderName, path });
  }

  #subscribe(store: string, home: string): void {
    try {
      const names = new OldNames(
        this.folders.map(({ folderName }) => folderName),
        this.scripts.layout,
      );
      const subscribed = subscribedIn(store, names) ?? subscribedIn(home, names);
      if (subscribed === undefined) return;
      this.folders = this.folders.map((folder) =>
        folder.path?.startsWith(join(store, '/')) === true
          ? { ...folder, isSubscribed: subscribed.has(folder.folderName) }
          : folder,
      );
    } catch (error) {
      this.remark(store, `its subscriptions were not imported: ${messageOf(error)}`);
    }
  }

  #file(file: MailFile): void {
    const name = basename(file.path);
    const bytes = beginningOf(file.path);
    const beginning = bytes.toString('latin1');
    if (beginsAsOutlookFile(beginning)) return void this.outlookFiles.push(file.path);
    const isOne = file.part !== undefined && (isMaildirName(name) || /\.eml$/i.test(name));
    if (beginsAsMbox(beginning)) return isOne || /\.eml$/i.test(name) ? this.#single(file) : this.#mbox(file);
    const isMessage = looksLikeMessage(bytes);
    if (isSieveName(name) && !isMessage) return this.scripts.addFile(file.path);
    if (!isMessage && holdsCollection(file, beginning)) return void this.collections.push(file.path);
    const isPacked = isCompressed(bytes) && (file.part !== undefined || /\.eml\.\w+$/i.test(name));
    const other = isMessage || isPacked ? undefined : otherFormatOf(name, beginning);
    const mayBeMail = isMessage || isPacked || /\.(emlx?|mbox|mbx)$/i.test(name) || (other ?? ARCHIVE) !== ARCHIVE;
    if (file.isInHome === true && !mayBeMail) return;
    if (other !== undefined) return this.passOver(file.path, other);
    if (isCompressed(bytes) && !isPacked) return this.passOver(file.path, ARCHIVE);
    if (file.isCompanion && !isMessage && !isPacked && !isEmlx(name, beginning)) return;
    const isMbox = !isOne && (/^From (?![ \t]*:)/.test(beginning) || /(^|\.)(mbox|mbx)$/i.test(name));
    return isMbox && beginning !== '' ? this.#mbox(file, isMessage) : this.#single(file);
  }

  /** `mayBeOne`: the file begins like a single message, and is read as one if it has no mbox separators. */
  #mbox(found: MailFile, mayBeOne = false): void {
    const { path, levels } = found;
    withFile(path, (file) => {
      const ranges = rangesOf(file);
      if (ranges.length === 0) return mayBeOne ? this.#single(found) : this.passOver(path, 'it contains no messages');
      this.inSource += ranges.length;
      let isLabelled = false;
      const unmarked: number[] = [];
      let isMarking = false;
      for (const [index, range] of ranges.entries()) {
        const place = `${path}, message ${index + 1}`;
        try {
          const mail = readPart(file, range);
          isLabelled ||= mail.folders !== undefined;
          if (index === 0 && isFolderData(mail.bytes)) {
            this.inSource -= 1;
            continue;
          }
          const next = this.messages.length;
          this.#add({ path, range, place }, mail, levels);
          if (mail.marks === undefined && this.messages.length > next) unmarked.push(next);
          isMarking ||= mail.marks?.isOfStatus === true;
        } catch (error) {
          this.leaveOut(place, messageOf(error));
        }
      }
      if (!isLabelled) this.#folder(levels, path);
      // mutt, Dovecot and readpst write no Status field into new mail, so unmarked messages among marked ones are
      // unread.
      for (const index of isMarking ? unmarked : [])
        this.messages[index] = { ...(this.messages[index] as FoundMessage), flags: 0 };
    });
  }

  #single({ path, own, part, marks: named }: MailFile): void {
    const mail = readSingle(path);
    // A server sets a file's time to the time of arrival. In Thunderbird's files it is that of the last change.
    const isOfServer = part !== undefined && (named !== undefined || !/(\/\d+|\.eml)$/i.test(path));
    const marks = named ?? mail.marks ?? (isOfServer ? UNREAD : READ);
    const dateMs = isOfServer ? statSync(path).mtimeMs : mail.dateMs;
    this.#add({ path, range: undefined, place: path }, { ...mail, marks, dateMs }, own);
    this.inSource += 1;
  }

  #add(origin: Pick<FoundMessage, 'path' | 'range' | 'place'>, mail: KeptMail, levels: readonly string[]): void {
    const { bytes, marks: { flags, keywords } = READ, folders = [levels] } = mail;
    const { path, place } = origin;
    const names = new Set(folders.map(folderNameOf));
    const hasBadName = names.delete(undefined);
    const fault = faultOf(mail) ?? (names.size === 0 ? 'the folder name is not valid' : undefined);
    if (fault !== undefined) return this.leaveOut(place, fault);
    const timeMs = mail.dateMs ?? arrivalOf(bytes) ?? mail.roughDateMs ?? statSync(path).mtimeMs;
    // Whole seconds, because IMAP has no finer times and a copied Maildir does not keep them.
    const content = { sizeBytes: bytes.length, crc32: crc32(bytes), internalDateMs: Math.floor(timeMs / 1000) * 1000 };
    if (mail.folders !== undefined && this.#isRepeated(JSON.stringify([content, ...names]), path)) {
      this.inSource -= 1;
      return;
    }
    for (const remark of [mail.remark, protectionRemark(bytes)]) if (remark !== undefined) this.remark(place, remark);
    if (hasBadName)
      this.remark(place, 'it was imported without one of its labels: the label is not a valid folder name');
    for (const folderName of names as Set<string>)
      this.messages.push({ ...origin, flags, keywords, folderName, ...content });
  }

  #isRepeated(key: string, path: string): boolean {
    const first = this.#labelled.get(key) ?? path;
    this.#labelled.set(key, first);
    return first !== path;
  }
}

/** A home directory has CSV files that are not contacts, and an empty file may be a mail folder. */
function holdsCollection({ path, part, isInHome }: MailFile, beginning: string): boolean {
  if (part !== undefined || beginning === '') return false;
  return beginsAsCollection(beginning) || (isInHome !== true && COLLECTION_FILES.test(basename(path)));
}

function isFolderData(bytes: Buffer): boolean {
  return FOLDER_DATA.test(bytes.toString('latin1', 0, bytes.indexOf('\r\n\r\n')));
}

function faultOf({ bytes, marks }: KeptMail): string | undefined {
  if (marks?.isGone === true) return 'it was deleted there';
  if (bytes.length === 0) return 'it is empty';
  if (bytes.length > MAX_MESSAGE_BYTES) return TOO_LARGE;
  return beginsWithHeader(bytes) ? undefined : 'it is not a message: it does not begin with a header';
}

/**
 * Reads the message again, and checks that it is unchanged. Throws Problem('SourceChanged'), or the error of reading
 * the file.
 */
export function readFound({ path, range, sizeBytes, crc32: checksum }: FoundMessage): Buffer {
  const { bytes } = range === undefined ? readSingle(path) : withFile(path, (file) => readPart(file, range));
  if (bytes.length === sizeBytes && crc32(bytes) === checksum) return bytes;
  throw new Problem('SourceChanged', 'it has changed since it was read');
}
