/**
 * A table as spreadsheets save it: with commas, semicolons or tabs, with a title above the names of the columns, with
 * columns in any order and more of them than are wanted. What is wrong with a row is told by its line, all at once.
 */
import { Problem } from '../base/problem.ts';
import { type CsvRow, csvRows } from './csv-rows.ts';

/**
 * What each column may be called, in small letters and without blanks; the first name that is there counts. The first
 * column must be there.
 */
export type ColumnNames<C extends string> = Readonly<Record<C, readonly string[]>>;

export interface TableRow<C extends string> {
  readonly line: number;
  /** '' where there is none. */
  readonly cell: (column: C) => string;
  /** As it was written: in a password every blank counts. */
  readonly exact: (column: C) => string;
  /** What is wrong with its form. */
  readonly fault: string | undefined;
}

export interface CsvTable<C extends string> {
  readonly rows: readonly TableRow<C>[];
  /** Columns that mean nothing here, as they are called. */
  readonly unused: readonly string[];
}

const DELIMITERS = [',', ';', '\t', '|'];
/** Titles and the like above the names of the columns. */
const MAX_ROWS_ABOVE = 20;
const MAX_FAULTS_TOLD = 10;

/** The columns of `example` are the ones that it asks for. Problem('ListInvalid') */
export function readTable<C extends string>(text: string, names: ColumnNames<C>, example: string): CsvTable<C> {
  // Excel's own word for the delimiter; an empty line stays, so that the others keep their numbers.
  const said = /^"?sep=(.)"?(?=[\r\n])/i.exec(text);
  const body = said === null ? text : text.slice(said[0].length);
  const [best] = (said?.[1] === undefined ? DELIMITERS : [said[1]])
    .map((delimiter) => ({ delimiter, ...headerOf(body, delimiter, names) }))
    .toSorted((left, right) => right.known - left.known);
  if (best === undefined || best.known === 0)
    throw new Problem(
      'ListInvalid',
      `Cannot read the list: no column is called ${example.split(';')[0] ?? ''}. Begin with a line that names the columns, such as ${example}.`,
    );
  const all = csvRows(body, best.delimiter).filter(({ line }) => line >= best.line);
  const [header = { line: 1, cells: [] }, ...rows] = all;
  const columns = columnsIn(header.cells, names);
  const used = new Set(columns.values());
  return {
    rows: rows.map((row) => tableRow(row, columns, header.cells.length)),
    unused: header.cells.map((cell) => cell.trim()).filter((cell, index) => cell !== '' && !used.has(index)),
  };
}

/** Does nothing when there are none. `action`: as in "Cannot …". Problem('ListInvalid') */
export function refuseList(action: string, faults: readonly string[]): void {
  if (faults.length === 0) return;
  const told = together(faults);
  const more = told.length > MAX_FAULTS_TOLD ? `; and ${told.length - MAX_FAULTS_TOLD} more` : '';
  throw new Problem(
    'ListInvalid',
    `Cannot ${action}: ${told.slice(0, MAX_FAULTS_TOLD).join('; ')}${more}. Nothing was done.`,
  );
}

/** What is wrong with many lines alike is said once. */
function together(faults: readonly string[]): readonly string[] {
  const byReason = Map.groupBy(faults, (fault) => fault.replace(/^line \d+: /, ''));
  return [...byReason].map(([reason, [first = reason, ...others]]) => {
    return others.length === 0 ? first : first.replace(/^(line \d+): /, `$1 and ${others.length} more: `);
  });
}

function tableRow<C extends string>(
  { line, cells }: CsvRow,
  columns: ReadonlyMap<C, number>,
  width: number,
): TableRow<C> {
  const hasMore = cells.slice(width).some((cell) => cell.trim() !== '');
  const exact = (column: C): string => cells[columns.get(column) ?? -1] ?? '';
  return {
    line,
    // Some people break lines within a cell, to make it narrower.
    cell: (column) => exact(column).replace(/\s+/g, ' ').trim(),
    exact,
    fault: hasMore
      ? 'it has more cells than there are columns; a name with a comma or the like in it wants quotes'
      : undefined,
  };
}

/** Where the columns have their names, and how many of them are known; 0: nowhere. */
function headerOf<C extends string>(
  text: string,
  delimiter: string,
  names: ColumnNames<C>,
): { readonly line: number; readonly known: number } {
  const [needed] = Object.keys(names) as C[];
  const lines = text.split(/\r\n|\r|\n/, MAX_ROWS_ABOVE);
  const known = lines.map((line) => {
    const columns = columnsIn(line.split(delimiter), names);
    return needed !== undefined && columns.has(needed) ? columns.size : 0;
  });
  const first = known.findIndex((count) => count > 0);
  return { line: first + 1, known: known[first] ?? 0 };
}

function columnsIn<C extends string>(cells: readonly string[], names: ColumnNames<C>): ReadonlyMap<C, number> {
  const called = cells.map((cell) =>
    cell
      .normalize('NFKC')
      .toLowerCase()
      .replace(/[^\p{L}\p{N}]/gu, ''),
  );
  const found = (Object.keys(names) as C[]).map((column): [C, number] => {
    const name = names[column].find((each) => called.includes(each));
    return [column, name === undefined ? -1 : called.indexOf(name)];
  });
  return new Map(found.filter(([, index]) => index !== -1));
}
