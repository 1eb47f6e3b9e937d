/**
 * Finds the ids of messages in files: in the lists beside a Maildir folder (uid-lists.ts), and in the header fields
 * that Dovecot and UW-IMAP write into mbox files. Mail whose ids cannot be read is imported without them.
 */

import { existsSync, fstatSync, lstatSync, readFileSync, readSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { messageOf } from '../../../base/problem.ts';
import { narrowBytes } from '../../../base/text/file-text.ts';
import { MIB } from '../../../base/units.ts';
import { INBOX } from '../../../mail/mailbox-name.ts';
import { parseHeader } from '../../../mail/message/header/header.ts';
import type { UidlFormat, UidlValues } from '../../../mail/uidl-format.ts';
import { type FoundMessage, type MailSearch, readFound } from '../found-mail.ts';
import type { OldMail } from '../import-mail.ts';
import { importLimits } from '../limits.ts';
import { maildirBase, maildirFiles, RenamedFiles } from '../maildir.ts';
import { withFile } from '../message-files.ts';
import { gatherIds, type NumberedFolder, type OldIds, type OldMessageIds, oneOf } from './old-ids.ts';
import { parseCourierUidls, parseUidList, type UidList, uidOf } from './uid-lists.ts';

export interface Pop3Settings {
  readonly format: UidlFormat;
  /** Dovecot's pop3_reuse_xuidl: a message's X-UIDL field takes the place of the format. */
  readonly reusesXUidl: boolean;
}

/** The POP3 id of a message for which the server has not saved one. */
type Derive = (message: FoundMessage, values: UidlValues) => string | undefined;
type Numbered = Pick<NumberedFolder<FoundMessage>, 'ids' | 'messages'>;

/** Wraps the result of a search as the source of an import. */
export function filesAsSource(found: MailSearch, pop3: Pop3Settings): OldMail<FoundMessage> {
  const { messages, folders, scripts } = found;
  const renamed = new RenamedFiles();
  const read = (message: FoundMessage): Buffer => readFound({ ...message, path: renamed.pathNow(message.path) });
  return { messages, folders, scripts, tally: found, ids: findIds(found, pop3), read };
}

function findIds(found: MailSearch, { format, reusesXUidl }: Pop3Settings): OldIds<FoundMessage> {
  const derive: Derive = (message, values) =>
    message.folderName === INBOX ? ((reusesXUidl ? xUidlOf(message) : undefined) ?? format(values)) : undefined;
  const inMaildirs = found.messages.filter(({ path, range }) => !range && /^(cur|new)$/.test(basename(dirname(path))));
  const maildirs = Map.groupBy(inMaildirs, ({ path }) => dirname(dirname(path)));
  const mboxes = Map.groupBy(
    found.messages.filter(({ range }) => range !== undefined),
    ({ path }) => path,
  );
  const listed = new Map(found.folders.flatMap((folder) => (folder.path ? [[join(folder.path, '.'), folder]] : [])));
  const reported = new Set(found.leftOut.map(({ place }) => place));
  const damaged: string[] = [];
  const numbered = [...new Set([...listed.keys(), ...maildirs.keys(), ...mboxes.keys()])].flatMap((path) => {
    const messages = mboxes.get(path) ?? maildirs.get(path) ?? [];
    const folderName = messages[0]?.folderName ?? listed.get(path)?.folderName;
    // Labels can spread one file's messages over several folders, and its ids are then not used.
    if (folderName === undefined || messages.some((message) => message.folderName !== folderName)) return [];
    try {
      const isFile = statSync(path).isFile();
      const ids = isFile ? mboxIds(path, messages, derive, reported) : maildirIds(path, messages, derive, reported);
      // A UID list without a `cur` directory indicates an incomplete copy.
      if (!isFile && ids?.ids !== undefined && !existsSync(join(path, 'cur'))) found.unread ??= join(path, 'cur');
      return ids === undefined ? [] : { folderName, keepsName: keepsName(path, folderName), ...ids };
    } catch (error) {
      damaged.push(folderName);
      found.remark(path, `its UIDs cannot be read, so clients may resync it: ${messageOf(error)}`);
      return [];
    }
  });
  return gatherIds(numbered, damaged);
}

function keepsName(path: string, folderName: string): boolean {
  return folderName === INBOX ? !basename(path).startsWith('.') : path.endsWith(basename(folderName));
}

function xUidlOf(message: FoundMessage): string | undefined {
  try {
    return fieldsOf(readFound(message))('x-uidl');
  } catch (error) {
    // The import reports the file when it reads it, and the next import reads its id.
    if (error instanceof Error && 'code' in error) return '';
    throw error;
  }
}

/** `reported`: the paths that the search has seen and left out. */
function maildirIds(
  directory: string,
  found: readonly FoundMessage[],
  derive: Derive,
  reported: ReadonlySet<string>,
): Numbered | undefined {
  const dovecot = readList(directory, 'dovecot-uidlist', parseUidList);
  const list = dovecot ?? readList(directory, 'courierimapuiddb', parseUidList);
  const courier = dovecot ? undefined : readList(directory, 'courierpop3dsizelist', parseCourierUidls);
  if (list === undefined && courier === undefined) return undefined;
  const messages = new Map<FoundMessage, OldMessageIds>();
  const names = new Set<string>();
  const named = found.map((message) => ({ message, filename: maildirBase(basename(message.path)) }));
  for (const { message, filename } of named.sort((one, other) => byArrival(one.filename, other.filename))) {
    // A second file of the same name is another message, which the server would rename.
    const isFirst = !names.has(filename);
    const { uid, uidl, guid = filename } = (isFirst && list?.files.get(filename)) || {};
    const derived = dovecot && derive(message, { uid, uidvalidity: dovecot.uidValidity, filename, guid });
    messages.set(message, { uid, uidl: isFirst ? (uidl ?? derived ?? courier?.get(filename)) : undefined });
    names.add(filename);
  }
  if (list === undefined || isOwnExport(list)) return { ids: undefined, messages };
  const lastUid = messages.values().reduce((most, { uid = 0 }) => Math.max(most, uid), 0);
  const unread = [...maildirFiles(directory)].flatMap(([name, path]) =>
    names.has(name) || name.startsWith('.') ? [] : { path, uid: list.files.get(name)?.uid },
  );
  // Mail may have arrived since the search. Its UIDs must stay free for the next import.
  const arrived = unread.flatMap(({ path, uid = 0 }) => (uid > lastUid && !reported.has(path) ? uid : []));
  const uidNext = arrived.reduce((least, uid) => Math.min(least, uid), list.uidNext);
  const mayHave = oneOf(unread.map(({ uid }) => uid));
  return { ids: { uidValidity: list.uidValidity, uidNext, highestModseq: 0, mayHave }, messages };
}

/** Recognises our own export. The mailbox has stayed in use since then, so the UIDs that it has used are unknown. */
function isOwnExport({ hasGuid, files }: UidList): boolean {
  return !hasGuid && files.size > 0 && files.keys().every((name) => name.includes('.holdfast,S='));
}

/** Dovecot numbers new files by the seconds and microseconds in their names. */
function byArrival(one: string, other: string): number {
  const timeOf = (name: string) =>
    (/^(\d+)(?:\.[^.]*?M(\d+))?/.exec(name) ?? []).slice(1).map((each) => Number(each ?? 0));
  const [[seconds = 0, micros = 0], [otherSeconds = 0, otherMicros = 0]] = [timeOf(one), timeOf(other)];
  return seconds - otherSeconds || micros - otherMicros || (one < other ? -1 : Number(one > other));
}

/** Undefined: there is no such file. A symbolic link is not followed. */
function readList<T>(directory: string, name: string, parse: (text: string) => T): T | undefined {
  const path = join(directory, name);
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats?.isFile() !== true || stats.size === 0) return undefined;
  try {
    if (stats.size > importLimits.uidListBytes) throw new Error(`it exceeds ${importLimits.uidListBytes / MIB} MB`);
    // The list has file names, which are decoded as those in a directory are.
    return parse(new TextDecoder().decode(narrowBytes(readFileSync(path))));
  } catch (cause) {
    throw new Error(`${name}: ${messageOf(cause)}`, { cause });
  }
}

/**
 * The first message has `X-IMAPbase: <uidvalidity> <last UID>`, or `X-IMAP` if it exists only for that. Each message
 * that the server has seen has `X-UID`. A sender may forge that field, so it counts only within the range and in order.
 */
function mboxIds(
  path: string,
  found: readonly FoundMessage[],
  derive: Derive,
  reported: ReadonlySet<string>,
): Numbered | undefined {
  return withFile(path, (file) => {
    const first = headerAt(file, 0);
    const [, validity, last] = /^(\d+) +(\d{1,10})\b/.exec(first('x-imapbase') ?? first('x-imap') ?? '') ?? [];
    const uidvalidity = uidOf(validity);
    if (uidvalidity === undefined) return undefined;
    const messages = new Map<FoundMessage, OldMessageIds>();
    let lastUid = 0;
    for (const message of found) {
      const given = uidOf(headerAt(file, message.range?.start ?? 0)('x-uid')) ?? 0;
      const uid = given > lastUid && given <= Number(last) ? given : undefined;
      messages.set(message, { uid, uidl: derive(message, { uid, uidvalidity }) });
      lastUid = uid ?? lastUid;
    }
    const hasUnread = reported.values().some((place) => place === path || place.startsWith(`${path}, `));
    // The server may have appended mail since the search.
    const isGrown = fstatSync(file).size > (found.at(-1)?.range?.end ?? Infinity) + '\r\n\r\n'.length && !hasUnread;
    const uidNext = (isGrown ? lastUid : Number(last)) + 1;
    return { ids: { uidValidity: uidvalidity, uidNext, highestModseq: 0, mayHave: () => hasUnread }, messages };
  });
}

function headerAt(file: number, position: number): (lowerName: string) => string | undefined {
  const piece = Buffer.allocUnsafe(importLimits.labelsBytes);
  const bytes = piece.subarray(0, readSync(file, piece, 0, piece.length, position));
  return fieldsOf(bytes.toString('latin1', 0, 5) === 'From ' ? bytes.subarray(bytes.indexOf('\n') + 1) : bytes);
}

/** Returns a lookup for the value of the first field with a given name. */
function fieldsOf(message: Buffer): (lowerName: string) => string | undefined {
  const fields = parseHeader(message);
  return (name) => {
    const field = fields.find(({ lowerName }) => lowerName === name);
    return (
      field &&
      message
        .toString('latin1', field.start, field.end)
        .replace(/^[^:]*:/, '')
        .trim()
    );
  };
}
