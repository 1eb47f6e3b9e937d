/**
 * Rows as CSV (RFC 4180), for the console's Export button and the shell's `-Format Csv`. Names and subjects come from
 * strangers, so no cell may become a formula in a spreadsheet or a control sequence in a terminal.
 */
import type { Row, Value } from '../../admin/command.ts';

/**
 * A spreadsheet set up for semicolons or tabs ignores our quotes and starts a new cell after each of these separators,
 * and after a line end. So a formula is disarmed there as well as at the start of the text.
 */
const FORMULA = /(^|[;\t\n])(?=(?:[^\S\t\n]|")*[=+\-@＝＋－＠])/g;
/** Joiners stay: Persian names and emoji need them. */
const UNSAFE = /(?![\t\n])[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/** The first line names the columns. Lists are joined by commas, and null is an empty cell. */
export function csvOf(columns: readonly { readonly name: string }[], rows: readonly Row[]): string {
  if (columns.length === 0) return '';
  const names = columns.map(({ name }) => name);
  const lines = [names, ...rows.map((row) => names.map((name) => row[name] ?? null))];
  return lines.map((cells) => `${cells.map(cellOf).join(',')}\r\n`).join('');
}

function cellOf(value: Value): string {
  if (value === null) return '';
  if (typeof value === 'number') return String(value);
  if (typeof value === 'boolean') return value ? 'True' : 'False';
  const text = (typeof value === 'string' ? value : value.join(', '))
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(UNSAFE, (character) => `\\u{${character.charCodeAt(0).toString(16)}}`)
    .replaceAll(FORMULA, "$1'");
  return /[",;\t\n]|^\s|\s$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
