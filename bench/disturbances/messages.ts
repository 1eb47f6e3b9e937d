/** Messages that are expensive to receive, to search or to show. */
import { MAX_PART_DEPTH, MAX_PARTS, MAX_WHOLE_ADDRESSES } from '../../src/mail/limits.ts';
import { Prose } from '../prose.ts';
import { times } from './place.ts';

export const LINE = 'The quick brown fox jumps over the lazy dog, and nobody is awake to see it.\r\n';
export const LARGEST_BYTES = 50_000_000;
/** The longest piece that `Prose` gives. Frames are far shorter, so text that recurs in another piece saves nothing. */
const PIECE_BYTES = 4_000_000;

/** Whole lines, at least `bytes` of them, that compress like real mail. `shape` rewrites each piece. */
export function textOf(bytes: number, shape = (piece: string) => piece): string {
  const prose = new Prose();
  let text = '';
  for (let number = 1; text.length < bytes; number++)
    text += shape(prose.lines(number, Math.min(bytes, PIECE_BYTES)).toString('latin1'));
  return text.slice(0, text.indexOf('\n', bytes - 1) + 1);
}

export function mailOf(bytes: number, shape?: (piece: string) => string): string {
  return `Subject: large\r\n\r\n${textOf(bytes, shape)}`;
}

/** Millions of short lines, each with a stuffed dot on the wire. One in four also has a word, so that it varies. */
export function mailWithDots(): string {
  return mailOf(12_000_000, (piece) => piece.replaceAll(/(\S+)\s+/g, '..\r\n..\r\n..\r\n..$1\r\n'));
}

export function mailWithParts(count = MAX_PARTS - 1): string {
  const head = '--b\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Description: part\r\n\r\n';
  const prose = new Prose();
  const parts = times(count, (number) => head + prose.lines(number, 10 * LINE.length).toString());
  return `Subject: parts\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n${parts.join('')}--b--\r\n`;
}

/** The most expensive text to decode and to fold. */
export function mailWithUmlauts(): string {
  // About five umlauts per line.
  const withUmlauts = (piece: string): string =>
    piece
      .replaceAll(/(?<=[bdfgh])a/g, '=C3=A4')
      .replaceAll(/(?<=[bdf])o/g, '=C3=B6')
      .replaceAll(/(?<=[bdf])u/g, '=C3=BC');
  const fields = 'Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n';
  // It has the words that are searched for, so that the content index cannot rule the message out.
  return fields + mailOf(45_000_000, (piece) => `und keiner sieht es.\r\n${withUmlauts(piece)}`);
}

export function mailWithFields(): string {
  const lines = textOf(99_000 * LINE.length).split('\r\n', 99_000);
  return `${lines.map((line) => `X-Field: ${line.slice(0, 65)}\r\n`).join('')}Subject: large\r\n\r\n`;
}

export function mailWithLevels(): string {
  const heads = times(
    MAX_PART_DEPTH - 1,
    (level) => `Content-Type: multipart/mixed; boundary=b${level}x\r\n\r\n--b${level}x\r\n`,
  );
  return heads.join('') + mailOf(12_000_000);
}

export function mailWithAddresses(): string {
  const addresses = times(MAX_WHOLE_ADDRESSES, (number) => `"Person ${number}" <person${number}@bench.test>`);
  return `${['To', 'Cc', 'Reply-To'].map((name) => `${name}: ${addresses.join(',\r\n ')}\r\n`).join('')}${mailOf(100)}`;
}
