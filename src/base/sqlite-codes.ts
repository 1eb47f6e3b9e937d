/** The SQLite result codes (sqlite3.h) that Holdfast distinguishes, and how to read them from node:sqlite's errors. */

export const sqliteCodes = {
  busy: 5,
  readOnly: 8,
  ioError: 10,
  corrupt: 11,
  full: 13,
  cannotOpen: 14,
  notADatabase: 26,
  /** Extended codes of `ioError`. */
  ioErrorRead: 266,
  ioErrorShortRead: 522,
  ioErrorCorruptFileSystem: 8458,
} as const;

/** Returns 0 if the error is not from SQLite. */
export function extendedCodeOf(error: unknown): number {
  return error instanceof Error && 'errcode' in error && typeof error.errcode === 'number' ? error.errcode : 0;
}

export function primaryCodeOf(error: unknown): number {
  return extendedCodeOf(error) % 256;
}
