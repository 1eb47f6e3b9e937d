/**
 * The tokens of a command line. They are flat: a list is just its two parentheses, so nesting causes no recursion.
 *
 * An atom is broader than in RFC 3501: it includes every printable character that cannot start another token (`\Seen`,
 * `1:*`, `%`, `BODY[1.2]<0.10>`). The argument parser checks what each position allows.
 */
export type Token =
  | { readonly kind: 'atom'; readonly text: string; readonly spaced: boolean }
  | { readonly kind: 'string'; readonly form: StringForm; readonly bytes: Buffer; readonly spaced: boolean }
  | ({ readonly kind: 'pieces'; readonly form: StringForm; readonly spaced: boolean } & PieceRange)
  | { readonly kind: 'open'; readonly spaced: boolean }
  | { readonly kind: 'close'; readonly spaced: boolean };

/** The position of a message within all the pieces that were emitted for its command. */
export interface PieceRange {
  readonly start: number;
  readonly end: number;
}

export type StringForm = 'quoted' | 'literal' | 'literal8';

/** A literal as it is announced at the end of a line (RFC 3501 4.3, RFC 7888, RFC 3516). */
export interface LiteralAnnouncement {
  readonly sizeBytes: number;
  /** The client waits for our `+`. */
  readonly synchronising: boolean;
  readonly form: 'literal' | 'literal8';
  readonly spaced: boolean;
}

export interface Command {
  readonly tag: string;
  /** Upper case. */
  readonly name: string;
  readonly arguments: readonly Token[];
}

/** Invalid IMAP syntax, which becomes BAD. The message never contains the client's own bytes. */
export class ImapSyntaxError extends Error {
  override name = 'ImapSyntaxError';
}
