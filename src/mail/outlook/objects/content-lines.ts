/** Writes the content lines that iCalendar (RFC 5545 3.1) and vCard (RFC 2426 4) share. */
import { objectLimits as limits } from './limits.ts';

const FOLD_BYTES = 75;
const FORBIDDEN = /[^\t\x20-\x7e\xa0-\ufffd]/g;

export type Parameters = Readonly<Record<string, string | undefined>>;

export function shortened(text: string, characters: number = limits.fieldCharacters): string {
  return text.slice(0, characters).toWellFormed();
}

export function escaped(text: string): string {
  return text.replace(/[\\;,]/g, '\\$&').replace(/\r\n?|\n/g, '\\n');
}

/** RFC 6868. */
function parameterValue(text: string): string {
  const value = shortened(text).replaceAll('^', '^^').replaceAll('"', "^'");
  return /[;:,]/.test(value) ? `"${value}"` : value;
}

/** Folded, and with its CRLF. `value` is already escaped. Empty parameters are left out. */
export function line(name: string, value: string | number, parameters: Parameters = {}): string {
  const head = Object.entries(parameters).map(([key, text]) => (text ? `;${key}=${parameterValue(text)}` : ''));
  const bytes = Buffer.from(`${name}${head.join('')}:${value}`.replace(FORBIDDEN, ' '));
  const pieces: string[] = [];
  for (let start = 0; start < bytes.length;) {
    let end = start + FOLD_BYTES - (start === 0 ? 0 : 1);
    while (((bytes[end] ?? 0) & 0xc0) === 0x80) end--;
    // Tolerant readers take an indented BEGIN or END for a real one, so a text's word is folded after one letter.
    const boundary = start === 0 ? null : /^[ \t]*[be](?=egin:|nd:)/i.exec(bytes.toString('latin1', start, end));
    if (boundary) end = start + boundary[0].length;
    pieces.push(bytes.toString('utf8', start, end));
    start = end;
  }
  return `${pieces.join('\r\n ')}\r\n`;
}

/** Nothing for a blank text. */
export function textLine(name: string, text: string | undefined, characters?: number): string {
  return text?.trim() ? line(name, escaped(shortened(text.trim(), characters))) : '';
}

export function component(name: string, lines: readonly string[]): string {
  return `BEGIN:${name}\r\n${lines.join('')}END:${name}\r\n`;
}

/** As `20240131T093000`. The time must be between the years 0 and 9999. */
export function dateTimeText(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replace(/[-:]/g, '');
}

export function dateText(ms: number): string {
  return dateTimeText(ms).slice(0, 8);
}

export function utcLine(name: string, ms: number): string {
  return line(name, `${dateTimeText(ms)}Z`);
}

export function mailtoUri(address: string): string {
  return `mailto:${address}`;
}
