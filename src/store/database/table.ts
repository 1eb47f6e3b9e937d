/** What checksums, checks and repair have to know of a table, beside the SQL that makes it. */

export interface TableShape {
  readonly key: readonly string[];
  /** In their order, those of the primary key first; the checksum comes behind them. */
  readonly columns: readonly string[];
}

/** Names of columns, with white space between them. */
export function table(key: string, rest = ''): TableShape {
  return { key: key.split(' '), columns: `${key} ${rest}`.trim().split(/\s+/) };
}

/** SQL: the last column of every table (row-sum.ts). */
export function checksumColumn(values: readonly string[]): string {
  return `checksum INTEGER NOT NULL GENERATED ALWAYS AS (row_sum(${values.join(', ')})) STORED`;
}
