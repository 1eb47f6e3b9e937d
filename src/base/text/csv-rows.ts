/**
 * Parses CSV (RFC 4180, with any delimiter). Each row has its first line number, for error messages. A quote is special
 * only at the start of a cell, so that an inch sign in a name does no harm.
 */
import { Problem } from '../problem.ts';

export interface CsvRow {
  /** The number of the row's first line, starting at 1. */
  readonly line: number;
  /** Surrounding whitespace is trimmed, unless it is inside quotes. */
  readonly cells: readonly string[];
}

const LINE_END = /\r\n|\r|\n/g;

/** Skips rows that contain only whitespace. Problem('ListInvalid') */
export function csvRows(text: string, delimiter: string): readonly CsvRow[] {
  return eachCsvRow(text, delimiter).filter(hasText).toArray();
}

export function hasText({ cells }: CsvRow): boolean {
  return cells.some((cell) => cell.trim() !== '');
}

/** Includes blank rows, so that a caller can pause between any two. Problem('ListInvalid') */
export function* eachCsvRow(text: string, delimiter: string, maxRowCharacters = text.length): Generator<CsvRow> {
  let line = 1;
  for (let position = 0; position < text.length;) {
    const { cells, end } = readRow(text.slice(position, position + maxRowCharacters + 1), delimiter, line);
    if (end > maxRowCharacters + 1) throw new Problem('ListInvalid', `Cannot read the list: line ${line} is too long.`);
    yield { line, cells };
    line += text.slice(position, position + end).match(LINE_END)?.length ?? 0;
    position += end;
  }
}

/** `end` in the result is the position after the row's line break. */
function readRow(text: string, delimiter: string, line: number): { cells: string[]; end: number } {
  const cells: string[] = [];
  for (let position = 0; ;) {
    const { value, end } = readCell(text, position, delimiter, line);
    cells.push(value);
    if (text[end] !== delimiter) return { cells, end: end + (text.startsWith('\r\n', end) ? 2 : 1) };
    position = end + 1;
  }
}

function readCell(text: string, start: number, delimiter: string, line: number): { value: string; end: number } {
  const isEnd = (at: number): boolean => at >= text.length || `${delimiter}\r\n`.includes(text.charAt(at));
  let position = start;
  while (!isEnd(position) && text.charAt(position).trim() === '') position += 1;
  let value = '';
  if (text[position] === '"') {
    const close = closingQuote(text, position + 1);
    if (close === -1)
      throw new Problem('ListInvalid', `Cannot read the list: a quote that begins in line ${line} is not closed.`);
    value = text.slice(position + 1, close).replaceAll('""', '"');
    position = close + 1;
  }
  let end = position;
  while (!isEnd(end)) end += 1;
  return { value: value + text.slice(position, end).trimEnd(), end };
}

/** Finds the quote that ends a cell. Two quotes in a row are an escaped quote. */
function closingQuote(text: string, from: number): number {
  let at = text.indexOf('"', from);
  while (at !== -1 && text[at + 1] === '"') at = text.indexOf('"', at + 2);
  return at;
}
