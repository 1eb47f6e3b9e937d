/**
 * Reads one message from a file: decompressed, in wire format, and without what an editor or the file format added.
 * Each is read twice, to compare and to store it, and is identical both times.
 */

import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { basename } from 'node:path';
import { asBuffer } from '../../base/bytes.ts';
import { narrowBytes } from '../../base/text/file-text.ts';
import { exportedDateMs, exportedStateBytes } from '../../mail/mbox/exported-mbox.ts';
import { type MboxRange, MboxSplitter, separatorDateMs, withoutFromQuotes } from '../../mail/mbox/mbox.ts';
import { marksOf } from '../../mail/mbox/message-metadata.ts';
import { withoutState } from '../../mail/mbox/status-fields.ts';
import { repairedContent } from '../../mail/message/repaired-content.ts';
import { MAX_MESSAGE_BYTES } from '../../store/limits.ts';
import { isEmlx, readEmlx } from './apple-mail.ts';
import { unpacked } from './compressed.ts';
import type { KeptMail } from './kept-mail.ts';
import { importLimits } from './limits.ts';
import { readLabels } from './takeout-labels.ts';
import { TOO_LARGE } from './tally.ts';

export function withFile<T>(path: string, use: (file: number) => T): T {
  const file = openSync(path, 'r');
  try {
    return use(file);
  } finally {
    closeSync(file);
  }
}

/** The start of the file, without a UTF-8 byte order mark. */
export function beginningOf(path: string): Buffer {
  return withoutMark(withFile(path, (file) => readRange(file, { start: 0, end: importLimits.beginningBytes })));
}

/** Reads a file that holds one message. Throws an Error whose text goes into the report. */
export function readSingle(path: string): KeptMail {
  const whole = unpacked(withFile(path, (file) => readRange(file, { start: 0, end: fstatSync(file).size })));
  if (isEmlx(basename(path), whole.toString('latin1', 0, 32))) return readEmlx(path, whole);
  const bytes = withoutSeparator(repairedContent(plainText(whole)));
  // Thunderbird writes into the files of its Maildir as into an mbox file.
  const isOfThunderbird = /^X-(Mozilla-Status|Account-Key):/.test(bytes.toString('latin1', 0, 32));
  const isRewritten = isOfThunderbird && /[/\\]cur[/\\](\d+|[^/\\]+\.eml)$/.test(path);
  return { bytes: isRewritten ? withoutState(bytes) : bytes, marks: marksOf(bytes) };
}

/** The ranges of the messages in an mbox file. Text before the first `From ` line counts as a message. */
export function rangesOf(file: number): readonly MboxRange[] {
  const ranges: MboxRange[] = [];
  const splitter = new MboxSplitter((range) => ranges.push(range));
  const piece = Buffer.allocUnsafe(importLimits.pieceBytes);
  for (let count = readSync(file, piece); count > 0; count = readSync(file, piece))
    splitter.push(piece.subarray(0, count));
  splitter.finish();
  return splitter.lead === undefined ? ranges : [splitter.lead, ...ranges];
}

/** Reads one message of an mbox file. Our own exports record which status fields the message itself had. */
export function readPart(file: number, range: MboxRange): KeptMail {
  const kept = withoutSeparator(repairedContent(withoutFromQuotes(plainText(readRange(file, range)))));
  const before = readRange(file, { start: Math.max(0, range.start - importLimits.separatorBytes), end: range.start });
  const separator = before.toString('latin1', before.lastIndexOf('\n', -2) + 1);
  const dateMs = exportedDateMs(separator);
  const stateBytes = dateMs === undefined ? undefined : exportedStateBytes(kept);
  if (stateBytes !== undefined)
    return { bytes: kept.subarray(stateBytes), marks: marksOf(kept.subarray(0, stateBytes)), dateMs };
  const mail = readLabels(kept, separator) ?? { bytes: withoutState(kept), marks: marksOf(kept) };
  return { ...mail, dateMs, roughDateMs: separatorDateMs(separator) };
}

function readRange(file: number, { start, end }: MboxRange): Buffer {
  if (end - start > MAX_MESSAGE_BYTES) throw new Error(TOO_LARGE);
  const bytes = Buffer.allocUnsafe(end - start);
  for (let at = 0; at < bytes.length;) {
    const count = readSync(file, bytes, at, bytes.length - at, start + at);
    if (count === 0) return bytes.subarray(0, at);
    at += count;
  }
  return bytes;
}

/** procmail and Thunderbird also write an mbox `From ` line before a single message. */
function withoutSeparator(bytes: Buffer): Buffer {
  const isThere = /^From (?![ \t]*:)/.test(bytes.toString('latin1', 0, 32));
  return isThere ? bytes.subarray(bytes.indexOf('\n') + 1) : bytes;
}

function plainText(bytes: Buffer): Buffer {
  return asBuffer(narrowBytes(bytes));
}

const UTF8_MARK = Buffer.from([0xef, 0xbb, 0xbf]);

function withoutMark(bytes: Buffer): Buffer {
  return bytes.subarray(0, UTF8_MARK.length).equals(UTF8_MARK) ? bytes.subarray(UTF8_MARK.length) : bytes;
}
