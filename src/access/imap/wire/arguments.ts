/**
 * Reads a command's arguments from left to right, and checks that spaces separate them. Extra spaces (doubled, or
 * inside parentheses) are tolerated, because clients send them. Errors are thrown as ImapSyntaxError.
 */
import { quoted } from './print.ts';
import { ImapSyntaxError, type PieceRange, type Token } from './token.ts';
import { tokeniseLine } from './tokenise.ts';

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const NUMBER = /^\d{1,10}$/;
const NUMBER_64 = /^\d{1,19}$/;
const MAX_NUMBER = 0xffff_ffff;

/** Decodes strictly, as UTF-8 by default. */
export function decodeText(bytes: Uint8Array, decode: Decode = decodeUtf8): string {
  try {
    return decode(bytes);
  } catch {
    throw new ImapSyntaxError('Text is not valid in its charset');
  }
}

type Decode = (bytes: Uint8Array) => string;

function decodeUtf8(bytes: Uint8Array): string {
  return utf8.decode(bytes);
}

/** Arguments serialised as one line, with one character per byte. */
export interface ArgumentText {
  readonly text: string;
  readonly hasUtf8Names: boolean;
}

function spell(token: Token): string {
  if (token.kind === 'atom') return token.text;
  if (token.kind === 'string') return quoted(token.bytes.toString('latin1'));
  return token.kind === 'open' ? '(' : ')';
}

export class ArgumentReader {
  /** If false, folder names are in modified UTF-7. */
  readonly hasUtf8Names: boolean;
  readonly #tokens: readonly Token[];
  #at = 0;
  #afterOpen = false;
  #decode: Decode = decodeUtf8;

  constructor(tokens: readonly Token[], hasUtf8Names = false) {
    this.hasUtf8Names = hasUtf8Names;
    this.#tokens = tokens;
  }

  static of({ text, hasUtf8Names }: ArgumentText): ArgumentReader {
    const tokens: Token[] = [];
    tokeniseLine(Buffer.from(text, 'latin1'), { tokens, maxTokens: text.length, maxDepth: text.length, depth: 0 });
    return new ArgumentReader(tokens, hasUtf8Names);
  }

  /** Serialises all arguments for `of`. It does not support commands that carry a message. */
  spelled(): ArgumentText {
    const text = this.#tokens.map((token) => (token.spaced ? ' ' : '') + spell(token)).join('');
    return { text, hasUtf8Names: this.hasUtf8Names };
  }

  /** Replaces the default of UTF-8. `decode` must throw for bytes that are invalid in its charset. */
  readTextsBy(decode: Decode): void {
    this.#decode = decode;
  }

  get atEnd(): boolean {
    return this.#at === this.#tokens.length;
  }

  end(): void {
    if (!this.atEnd) throw new ImapSyntaxError('Too many arguments');
  }

  /** Upper-cased text of the next argument when it is an atom. */
  peekAtom(): string | undefined {
    const token = this.#tokens[this.#at];
    return token?.kind === 'atom' ? token.text.toUpperCase() : undefined;
  }

  peekKind(): Token['kind'] | undefined {
    return this.#tokens[this.#at]?.kind;
  }

  /** The first atom of the next list, in upper case. */
  peekInList(): string | undefined {
    const first = this.peekKind() === 'open' ? this.#tokens[this.#at + 1] : undefined;
    return first?.kind === 'atom' ? first.text.toUpperCase() : undefined;
  }

  peeksQuoted(): boolean {
    const token = this.#tokens[this.#at];
    return token?.kind === 'string' && token.form === 'quoted';
  }

  /** Any printable word, wildcards and flags included, as it was written. */
  word(): string {
    const token = this.#next();
    if (token.kind !== 'atom') throw new ImapSyntaxError('A word is missing');
    return token.text;
  }

  keyword(): string {
    return this.word().toUpperCase();
  }

  /** Consumes the next argument when it is this atom. */
  accepts(keyword: string): boolean {
    if (this.peekAtom() !== keyword) return false;
    this.#next();
    return true;
  }

  /** Reads a word that follows `)` without a space, as in `BODY[HEADER.FIELDS (To)]<0.10>`. */
  attachedWord(): string {
    const token = this.#tokens[this.#at];
    if (token?.kind !== 'atom' || token.spaced) throw new ImapSyntaxError('A word is missing');
    this.#at++;
    return token.text;
  }

  stringBytes(): Buffer {
    const token = this.#next();
    if (token.kind !== 'string') throw new ImapSyntaxError('A string is missing');
    if (token.form === 'literal8') throw new ImapSyntaxError('literal8 is not allowed here');
    return token.bytes;
  }

  /** An APPEND's message: a synchronising or non-synchronising literal (RFC 3501 9), or a binary one (RFC 3516 4.4). */
  literal(): { readonly content: Buffer | PieceRange; readonly isBinary: boolean } {
    const token = this.#tokens[this.#at];
    if (token === undefined || !('form' in token) || token.form === 'quoted')
      throw new ImapSyntaxError('A literal is missing');
    this.#next();
    return { content: token.kind === 'string' ? token.bytes : token, isBinary: token.form === 'literal8' };
  }

  /** RFC 5464 5, value: NIL or bytes in any form, NUL included (literal8). */
  nstringBytes(): Buffer | null {
    if (this.accepts('NIL')) return null;
    const token = this.#next();
    if (token.kind !== 'string') throw new ImapSyntaxError('A string is missing');
    return token.bytes;
  }

  text(): string {
    return decodeText(this.stringBytes(), this.#decode);
  }

  /** RFC 3501: 1*ASTRING-CHAR / string. */
  astring(): string {
    if (this.peekKind() !== 'atom') return this.text();
    const word = this.word();
    if (/[%*\\]/.test(word)) throw new ImapSyntaxError('Invalid character in a name');
    return word;
  }

  /** RFC 3501 list-mailbox: wildcards are allowed. */
  listPattern(): string {
    return this.peekKind() === 'atom' ? this.word() : this.text();
  }

  nstring(): string | null {
    return this.accepts('NIL') ? null : this.text();
  }

  number(): number {
    const word = this.word();
    const value = NUMBER.test(word) ? Number(word) : Number.NaN;
    if (!(value <= MAX_NUMBER)) throw new ImapSyntaxError('A number is missing');
    return value;
  }

  /** RFC 9051 9. The value is clamped to the safe integers, which no stored number exceeds. */
  number64(): number {
    const word = this.word();
    if (!NUMBER_64.test(word)) throw new ImapSyntaxError('A number is missing');
    return Math.min(Number(word), Number.MAX_SAFE_INTEGER);
  }

  open(): void {
    if (this.#next().kind !== 'open') throw new ImapSyntaxError('( is missing');
    this.#afterOpen = true;
  }

  /** Consumes `)` when it comes next. */
  closes(): boolean {
    if (this.peekKind() !== 'close') return false;
    this.#next();
    return true;
  }

  /** `( item item ... )`, possibly empty. */
  list<Item>(readItem: () => Item): Item[] {
    const items: Item[] = [];
    this.open();
    while (!this.closes()) items.push(readItem());
    return items;
  }

  /** For a command that is refused regardless of its remaining arguments. */
  skipAll(): void {
    this.#at = this.#tokens.length;
  }

  #next(): Token {
    const token = this.#tokens[this.#at];
    if (token === undefined) throw new ImapSyntaxError('Too few arguments');
    if (token.kind !== 'close' && !token.spaced && !this.#afterOpen) {
      throw new ImapSyntaxError('Arguments must be separated by a space');
    }
    this.#at++;
    this.#afterOpen = false;
    return token;
  }
}
