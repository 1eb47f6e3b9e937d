/** SQLite's result codes (sqlite3.h) that we tell apart, and how to read them from what node:sqlite throws. */

export const sqliteCodes = {
  busy: 5,
  readOnly: 8,
  ioError: 10,
  corrupt: 11,
  full: 13,
  cannotOpen: 14,
  notADatabase: 26,
  /** Extended ones, of `ioError`. */
  ioErrorRead: 266,
  ioErrorShortRead: 522,
  ioErrorCorruptFileSystem: 8458,
} as const;

/** 0 when it is none of SQLite's errors. */
export function extendedCodeOf(error: unknown): number {
  return error instanceof Error && 'errcode' in error && typeof error.errcode === 'number' ? error.errcode : 0;
}

/** The lowest byte of the extended one. */
export function primaryCodeOf(error: unknown): number {
  return extendedCodeOf(error) % 256;
}
