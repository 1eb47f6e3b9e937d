/** The text of Word, Excel and PowerPoint files from 97 to 2003, of Outlook's .msg, and of what is embedded in them. */
import { decodeCharset } from '../../mail/message/encoding/charset.ts';
import { type Storage, storagesOf } from './compound-file.ts';
import { type FoundText, type ReadInner, unreadable } from './found-text.ts';
import { readWorkbook } from './workbook-text.ts';

/** A whole file: one that is embedded in a document, or attached to an Outlook item (MS-OXMSG 2.2.2). */
const INNER_FILE = /^(?:Package|package_stream|CONTENTS|__substg1\.0_37010102)$/;
const OUTLOOK_STRING = /^__substg1\.0_[\dA-F]{4}001[EF]$/;

export async function readCompoundFile(bytes: Buffer, found: FoundText, readInner: ReadInner): Promise<void> {
  for (const [index, storage] of storagesOf(bytes).entries()) {
    let isKnown = readDocument(storage, found);
    for (const [name, open] of storage) {
      if (INNER_FILE.test(name)) await readInner(open);
      else if (OUTLOOK_STRING.test(name)) found.add(`\n${decodeCharset(open(), name.endsWith('F') ? 'utf-16le' : '')}`);
      else continue;
      isKnown = true;
    }
    // An encrypted .docx, .xlsx or .pptx is a compound file too.
    if (!isKnown && (index === 0 || storage.has('\x01Ole10Native'))) found.isWhole = false;
  }
}

/** Returns false if the storage is no document. */
function readDocument(storage: Storage, found: FoundText): boolean {
  const [word, workbook, slides] = ['WordDocument', 'Workbook', 'PowerPoint Document'].map((name) => storage.get(name));
  if (word !== undefined) readWord(word(), storage, found);
  if (workbook !== undefined) readWorkbook(workbook(), found);
  if (slides !== undefined) readSlides(slides(), storage, found);
  return (word ?? workbook ?? slides) !== undefined;
}

const WORD = { firstVersion: 0xc0, encrypted: 0x100, secondTable: 0x200, pieceTableAt: 0x1_a2, narrow: 0x40_00_00_00 };

/** The piece table lists all text in order, with headers, notes and text boxes (MS-DOC 2.4.1). */
function readWord(document: Buffer, storage: Storage, found: FoundText): void {
  const flags = document.readUInt16LE(10);
  const table = storage.get(flags & WORD.secondTable ? '1Table' : '0Table')?.();
  if (flags & WORD.encrypted) throw unreadable('it is encrypted');
  if (table === undefined || document.readUInt16LE(2) < WORD.firstVersion) throw unreadable('it is older than Word 97');
  let at = document.readUInt32LE(WORD.pieceTableAt);
  while (table[at] === 1) at += 3 + table.readUInt16LE(at + 1);
  if (table[at] !== 2) throw unreadable('its piece table is missing');
  const count = (table.readUInt32LE(at + 1) - 4) / 12;
  const positionOf = (piece: number): number => table.readUInt32LE(at + 5 + 4 * piece);
  found.add('\n');
  for (let piece = 0; piece < count; piece++) {
    const place = table.readUInt32LE(at + 5 + 4 * (count + 1) + 8 * piece + 2);
    const isNarrow = (place & WORD.narrow) !== 0;
    const start = isNarrow ? (place - WORD.narrow) / 2 : place;
    const end = start + (positionOf(piece + 1) - positionOf(piece)) * (isNarrow ? 1 : 2);
    if (end > document.length) throw unreadable('its end is missing');
    const text = decodeCharset(document.subarray(start, end), isNarrow ? 'windows-1252' : 'utf-16le');
    // Word's optional and non-breaking hyphens.
    found.add(text.replaceAll('\x1f', '').replaceAll('\x1e', '-'));
  }
}

const SLIDES = { encrypted: 0xf3_d1_c4_df, container: 0xf, template: 0x3_f8, wideText: 0xf_a0, narrowText: 0xf_a8 };
const EMBEDDED_OBJECT = 0x10_11;

/** A container's header is followed by its records, so one pass visits them all (MS-PPT 2.3.1). */
function readSlides(stream: Buffer, storage: Storage, found: FoundText): void {
  if (storage.get('Current User')?.().readUInt32LE(12) === SLIDES.encrypted) throw unreadable('it is encrypted');
  for (let at = 0; at + 8 <= stream.length;) {
    const [type, end] = [stream.readUInt16LE(at + 2), at + 8 + stream.readUInt32LE(at + 4)];
    if (end > stream.length) throw unreadable('its end is missing');
    if (type === SLIDES.wideText || type === SLIDES.narrowText)
      found.add(`\n${stream.toString(type === SLIDES.wideText ? 'utf16le' : 'latin1', at + 8, end)}`);
    if (type === EMBEDDED_OBJECT) found.isWhole = false;
    const isEntered = (stream.readUInt8(at) & SLIDES.container) === SLIDES.container && type !== SLIDES.template;
    at = isEntered ? at + 8 : end;
  }
}
