/**
 * Reads a table as spreadsheets save it: with commas, semicolons or tabs, a title above the header row, and extra
 * columns in any order. All faulty rows are reported at once, by line number.
 */
import { Problem } from '../../../base/problem.ts';
import { type CsvRow, csvRows } from '../../../base/text/csv-rows.ts';

/**
 * What each column may be called, in small letters and without blanks; the first name that is there counts. The first
 * column must be there. A remark in brackets or a number behind a name makes no other name of it.
 */
export type ColumnNames<C extends string> = Readonly<Record<C, readonly string[]>>;

export interface TitledCell {
  readonly title: string;
  readonly text: string;
}

export interface TableRow<C extends string> {
  readonly line: number;
  /** '' where there is none. */
  readonly cell: (column: C) => string;
  /** The cells of all columns that have one of its names, in the order of those names. */
  readonly every: (column: C) => readonly TitledCell[];
  /** As it was written: in a password every blank counts. */
  readonly exact: (column: C) => string;
  /** Cells behind the last column that are not empty. */
  readonly beyond: readonly string[];
  readonly fault: string | undefined;
}

export interface CsvTable<C extends string> {
  readonly rows: readonly TableRow<C>[];
  /** The names of the columns, as they are written. */
  readonly titles: readonly string[];
  /** Columns that mean nothing here, as they are called. */
  readonly unused: readonly string[];
}

const DELIMITERS = [',', ';', '\t', '|'];
/** Titles and the like above the names of the columns. */
const MAX_ROWS_ABOVE = 20;
const MAX_FAULTS_TOLD = 10;

/**
 * The columns of `example` are the ones that it asks for. `several`: of these every column is used, not only the first.
 * Problem('ListInvalid')
 */
export function readTable<C extends string>(
  text: string,
  names: ColumnNames<C>,
  example: string,
  several: readonly NoInfer<C>[] = [],
): CsvTable<C> {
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
  const used = new Set([...columns].flatMap(([column, all]) => (several.includes(column) ? all : all.slice(0, 1))));
  return {
    rows: rows.map((row) => tableRow(row, columns, header.cells)),
    titles: header.cells,
    unused: header.cells.map((cell) => cell.trim()).filter((cell, index) => cell !== '' && !used.has(index)),
  };
}

/** Does nothing when there are none. `action`: as in "Cannot …". Problem('ListInvalid') */
export function refuseList(action: string, faults: readonly string[]): void {
  if (faults.length === 0) return;
  const told = groupByReason(faults);
  const more = told.length > MAX_FAULTS_TOLD ? `; and ${told.length - MAX_FAULTS_TOLD} more` : '';
  throw new Problem(
    'ListInvalid',
    `Cannot ${action}: ${told.slice(0, MAX_FAULTS_TOLD).join('; ')}${more}. Nothing was done.`,
  );
}

export function groupByReason(faults: readonly string[]): readonly string[] {
  const byReason = Map.groupBy(faults, (fault) => fault.replace(/^line \d+: /, ''));
  return [...byReason].map(([reason, [first = reason, ...others]]) => {
    return others.length === 0 ? first : first.replace(/^(line \d+): /, `$1 and ${others.length} more: `);
  });
}

function tableRow<C extends string>(
  { line, cells }: CsvRow,
  columns: ReadonlyMap<C, readonly number[]>,
  titles: readonly string[],
): TableRow<C> {
  // Some people break lines within a cell, to make it narrower.
  const tidy = (text = ''): string => text.replace(/\s+/g, ' ').trim();
  const beyond = cells
    .slice(titles.length)
    .map((cell) => tidy(cell))
    .filter((cell) => cell !== '');
  const exact = (column: C): string => cells[columns.get(column)?.[0] ?? -1] ?? '';
  return {
    line,
    cell: (column) => tidy(exact(column)),
    every: (column) =>
      (columns.get(column) ?? []).map((index) => ({ title: tidy(titles[index]), text: tidy(cells[index]) })),
    exact,
    beyond,
    fault:
      beyond.length > 0
        ? 'it has more cells than there are columns; a name that contains a comma or the like needs quotes'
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
  // A title may be called like one column.
  const most = Math.max(0, ...known);
  return { line: known.indexOf(most) + 1, known: most };
}

function columnsIn<C extends string>(
  cells: readonly string[],
  names: ColumnNames<C>,
): ReadonlyMap<C, readonly number[]> {
  const called = cells.map(columnName);
  const bare = cells.map((cell) => columnName(cell.replace(/[[(][^[(]*$/, '')).replace(/(?<=\D)\d{1,3}$/, ''));
  const found = (Object.keys(names) as C[]).map((column): [C, number[]] => {
    const indexes = [called, bare].flatMap((forms) =>
      names[column].flatMap((name) => forms.flatMap((form, index) => (form === name ? index : []))),
    );
    return [column, [...new Set(indexes)]];
  });
  return new Map(found.filter(([, indexes]) => indexes.length > 0));
}

/** As `ColumnNames` has them. */
export function columnName(title: string): string {
  return title
    .normalize('NFKC')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, '');
}
