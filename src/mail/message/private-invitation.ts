/**
 * Masks the mail that the server writes for a private meeting, because delegates can read mail folders. Only the
 * calendar part of an invitation has the details, and a header field says whether it still has them.
 */
import { findCalendarPart } from './calendar-part.ts';
import { decodeTransferEncoding } from './encoding/transfer-encoding.ts';
import { parseMessage } from './mime.ts';

export const PRIVATE_TITLE = 'Private meeting';
export const WITH_DETAILS = 'X-Holdfast-Private: details';
const MASKED = 'X-Holdfast-Private: masked';

const TIMES =
  'DTSTART|DTEND|DUE|DURATION|RRULE|RDATE|EXDATE|RECURRENCE-ID|X-HOLDFAST-CANCELLED-FROM|TZID|TZOFFSETFROM|TZOFFSETTO';
const SCHEDULING = 'METHOD|UID|SEQUENCE|DTSTAMP|ORGANIZER|ATTENDEE|STATUS|CLASS|TRANSP|PERCENT-COMPLETE';
const KEPT = new RegExp(`^(?:BEGIN|END|VERSION|PRODID|CALSCALE|${TIMES}|${SCHEDULING})[;:]`);

/** Keeps only the times and the parties of a calendar that the server has printed. */
export function maskedCalendar(text: string): string {
  const lines = text.split(/\r\n(?![ \t])/).filter((line) => KEPT.test(line));
  const withTitle = (line: string) =>
    /^BEGIN:(?:VEVENT|VTODO)$/.test(line) ? [line, `SUMMARY:${PRIVATE_TITLE}`] : line;
  return `${lines.flatMap(withTitle).join('\r\n')}\r\n`;
}

/** The masked form, for mail folders. Undefined for any mail but an invitation with details. */
export function maskedInvitation(mail: Buffer): Buffer | undefined {
  const fieldAt = positionOf(WITH_DETAILS, mail);
  const part = fieldAt === -1 ? undefined : findCalendarPart(parseMessage(mail));
  if (part === undefined || !['7bit', 'base64'].includes(part.encoding)) return undefined;
  const { bodyStart, bodyEnd, encoding } = part;
  const text = maskedCalendar(decodeTransferEncoding(mail.subarray(bodyStart, bodyEnd), encoding).toString());
  const body = encoding === '7bit' ? text : Buffer.from(text).toString('base64').replace(/.{76}/g, '$&\r\n');
  return Buffer.concat([
    mail.subarray(0, fieldAt),
    Buffer.from(MASKED),
    mail.subarray(fieldAt + WITH_DETAILS.length, bodyStart),
    Buffer.from(body),
    mail.subarray(bodyEnd),
  ]);
}

export function isMaskedInvitation(mail: Buffer): boolean {
  return positionOf(MASKED, mail) !== -1;
}

function positionOf(field: string, mail: Buffer): number {
  const at = mail.subarray(0, mail.indexOf('\r\n\r\n') + 2).indexOf(`\r\n${field}\r\n`);
  return at === -1 ? at : at + 2;
}
