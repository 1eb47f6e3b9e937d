/** Reads the text of one file. The format is told by the bytes, because names and MIME types are often wrong. */
import { decodeCharset } from '../../mail/message/encoding/charset.ts';
import { decodeTransferEncoding } from '../../mail/message/encoding/transfer-encoding.ts';
import { headerOf } from '../../mail/message/message-bytes.ts';
import { readRtf } from '../../mail/outlook/rtf/rtf-body.ts';
import { isAttachedFile } from '../../mail/search/attachment-text.ts';
import { contentCharset, decodedHeader, decodedText, innermostParts } from '../../mail/search/decoded-text.ts';
import { htmlText } from '../../mail/search/html-text.ts';
import { foldForSearch } from '../../mail/search/search-fold.ts';
import { readCompoundFile } from './compound-text.ts';
import { type FileLimits, FoundText, type ReadInner, unreadable } from './found-text.ts';
import { readZip } from './zipped-text.ts';

export interface AttachedFile {
  readonly bytes: Uint8Array;
  /** For a text, if its part names one. */
  readonly charset?: string | undefined;
}

export interface FileText {
  readonly folded: string;
  readonly isWhole: boolean;
}

const START_BYTES = 1_024;
/** Pictures, sound and video, in Latin-1: JPEG, PNG, GIF, TIFF, RIFF, ISO media, MP3, Ogg. */
const MEDIA_STARTS = ['\xff\xd8\xff', '\x89PNG', 'GIF8', 'II*\0', 'MM\0*', 'RIFF', 'ID3', 'OggS'];
const COMPOUND_FILE = '\xd0\xcf\x11\xe0';
const MESSAGE = /^(?:received|return-path|delivered-to|mime-version|message-id|from|date|subject|x-[\w-]+):/i;
/** No text has one, apart from white space. */
const CONTROL_CHARACTER = /[^\P{Cc}\s]/u;
const BYTE_ORDER_MARKS: Readonly<Record<string, string>> = { '\xff\xfe': 'utf-16le', '\xfe\xff': 'utf-16be' };

export function* attachedFiles(message: Buffer): Generator<AttachedFile> {
  for (const { bytes, part } of innermostParts(message)) {
    if (!isAttachedFile(part)) continue;
    const content = decodeTransferEncoding(bytes.subarray(part.bodyStart, part.bodyEnd), part.encoding);
    yield { bytes: content, charset: contentCharset(part, content) };
  }
}

/** Never rejects. It returns the text that it has found before a failure. */
export async function fileText({ bytes, charset }: AttachedFile, limits: FileLimits): Promise<FileText> {
  const found = new FoundText(limits);
  const readerAt =
    (depth: number): ReadInner =>
    async (open) => {
      try {
        if (depth > limits.depth) throw unreadable('it is nested too deeply');
        await readFile(await open(), found, readerAt(depth + 1), depth === 1 ? charset : undefined);
      } catch {
        // Besides their Problems, the parsers throw a RangeError for an offset outside the file.
        found.isWhole = false;
      }
    };
  await readerAt(1)(() => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
  return { folded: foldForSearch(found.text.replaceAll(/\p{Cc}/gu, ' ')), isWhole: found.isWhole };
}

async function readFile(bytes: Buffer, found: FoundText, readInner: ReadInner, charset?: string): Promise<void> {
  const start = bytes.toString('latin1', 0, START_BYTES);
  if (start.startsWith('PK\x03\x04')) return await readZip(bytes, found, readInner);
  if (start.startsWith(COMPOUND_FILE)) return await readCompoundFile(bytes, found, readInner);
  if (start.includes('%PDF-')) return await (await import('./pdf-text.ts')).readPdf(bytes, found, readInner);
  if (start.startsWith('{\\rtf')) return found.add(`\n${rtfText(bytes)}`);
  if (MEDIA_STARTS.some((each) => start.startsWith(each)) || start.startsWith('ftyp', 4)) return;
  if (MESSAGE.test(start) && /^content-type:/im.test(headerOf(bytes).toString('latin1')))
    return await readMessage(bytes, found, readInner);
  readText(bytes, found, BYTE_ORDER_MARKS[start.slice(0, 2)] ?? charset);
}

async function readMessage(bytes: Buffer, found: FoundText, readInner: ReadInner): Promise<void> {
  const header = decodedHeader(headerOf(bytes), () => bytes).map(({ value }) => value);
  found.add(['', ...header, decodedText(bytes)].join('\n'));
  for (const file of attachedFiles(bytes)) await readInner(() => Buffer.from(file.bytes));
}

/** The reader is made for the body of a mail, and would skip headers, footers and notes. */
function rtfText(bytes: Buffer): string {
  const rtf = bytes
    .toString('latin1')
    .replaceAll(/\{(?:\\\*)?\\(?:(?:head|foot)er[lrf]?|footnote|annotation)\b/g, '{\\par');
  return readRtf(Buffer.from(rtf, 'latin1')).content;
}

function readText(bytes: Buffer, found: FoundText, charset: string | undefined): void {
  const text = decodeCharset(bytes, charset);
  const start = text.slice(0, START_BYTES);
  if (CONTROL_CHARACTER.test(start)) throw unreadable('its format is unknown');
  if (start.startsWith('-----BEGIN PGP MESSAGE')) throw unreadable('it is encrypted');
  found.add(`\n${/<(?:!doctype )?html\b/i.test(start) ? htmlText(text) : text}`);
}
