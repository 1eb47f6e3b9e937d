/** Detects the format of an imported file by its content, and splits it into objects. */

import { Problem } from '../../base/problem.ts';
import { narrowBytes } from '../../base/text/file-text.ts';
import { type CalendarDetails, splitCalendarFile } from '../../calendar/files/ics-file.ts';
import { findCsvHeader, splitCsvFile } from '../../contacts/csv-file.ts';
import { decodeFile, type FileEntry } from '../../contacts/imported-file.ts';
import { splitCardFile } from '../../contacts/vcf-file.ts';
import { decodeCharset } from '../../mail/message/encoding/charset.ts';
import { fileTooLarge, transferLimits as limits } from './limits.ts';

/** The kind of collection that each format is for. */
export const FILE_FORMATS = { ics: 'calendar', vcf: 'addressBook', csv: 'addressBook' } as const;
export type FileFormat = keyof typeof FILE_FORMATS;

/** The details of a calendar come before its first object. */
export type FileItem = FileEntry | ({ readonly kind: 'calendar' } & CalendarDetails);

export function detectFormat(bytes: Buffer): FileFormat | undefined {
  const start = decodeCharset(narrowBytes(bytes.subarray(0, limits.detectedBytes)), undefined);
  const begin = /^[ \t]*BEGIN: ?V(CARD|CALENDAR)\b/im.exec(start);
  const header = findCsvHeader(start);
  // A note in a table may contain a card, and a card's line may look like a header: "CATEGORIES:Work,Phone".
  if (begin === null || (header && header.line < start.slice(0, begin.index).split('\n').length))
    return header && 'csv';
  return begin[1]?.toUpperCase() === 'CARD' ? 'vcf' : 'ics';
}

/** Problem('FileInvalid' | 'TooLarge'), or one of `splitCalendarFile`, before the first object. */
export function* readFile(bytes: Buffer, kind: string): Generator<FileItem> {
  if (bytes.length > limits.fileBytes) throw fileTooLarge();
  const format = detectFormat(bytes);
  if (format === undefined || FILE_FORMATS[format] !== kind)
    throw new Problem('FileInvalid', `Cannot import the file: ${whyUnfit(bytes, format, kind)}.`);
  if (format === 'vcf') return yield* splitCardFile(bytes);
  if (format === 'csv') return yield* splitCsvFile(decodeFile(bytes));
  for (const item of splitCalendarFile(withLineFeeds(decodeFile(bytes))))
    yield 'summary' in item ? { ...item, name: item.summary } : item;
}

/** Old Mac programs end lines with CR alone. In any other file, a lone CR is part of a value. */
function withLineFeeds(text: string): string {
  return text.trimEnd().includes('\n') ? text : text.replaceAll('\r', '\n');
}

function whyUnfit(bytes: Buffer, format: FileFormat | undefined, kind: string): string {
  if (format === 'ics') return 'it is a calendar. Import it into a calendar';
  if (format !== undefined) return 'it has contacts. Import it into an address book';
  if (bytes.length === 0) return 'it is empty';
  if (bytes.toString('hex', 0, 4) === '504b0304')
    return 'it is a ZIP archive or a workbook. Unpack it, or save it as CSV';
  if (kind === 'calendar') return 'it is not iCalendar. Export the calendar as an .ics file';
  return 'it is neither a vCard file nor a table with columns such as "First Name" or "E-mail Address"';
}
