/** Splits one command line into tokens in one pass. If it announces a literal, another line follows the literal. */
import { ImapSyntaxError, type LiteralAnnouncement, type Token } from './token.ts';

const SPACE = 0x20;
const QUOTE = 0x22;
const OPEN = 0x28;
const CLOSE = 0x29;
const BACKSLASH = 0x5c;
const BRACE = 0x7b;
const CLOSING_BRACE = 0x7d;
const TILDE = 0x7e;
const TAG_AND_NAME = 2;

/** Collects the tokens of one command across its lines. */
export interface TokenSink {
  readonly tokens: Token[];
  readonly maxTokens: number;
  readonly maxDepth: number;
  depth: number;
}

interface Cut {
  readonly token?: Token;
  readonly literal?: LiteralAnnouncement;
  readonly end: number;
}

/** `line` comes without its CR LF. Returns the literal that the line announces at its end. */
export function tokeniseLine(line: Buffer, sink: TokenSink): LiteralAnnouncement | undefined {
  let at = 0;
  while (at < line.length) {
    const spaced = line[at] === SPACE;
    if (spaced) at = behindSpaces(line, at, sink.tokens.length);
    if (at === line.length) return undefined; // some clients leave a space at the end of a line
    const cut = cutToken(line, at, spaced);
    if (cut.literal !== undefined) return cut.literal;
    if (cut.token !== undefined) add(cut.token, sink);
    at = cut.end;
  }
  return undefined;
}

/** Some clients send two spaces where an argument is empty. Only the space after the tag must be single. */
function behindSpaces(line: Buffer, start: number, tokensBefore: number): number {
  let at = start + 1;
  while (tokensBefore >= TAG_AND_NAME && line[at] === SPACE) at++;
  return at;
}

function add(token: Token, sink: TokenSink): void {
  if (sink.tokens.length >= sink.maxTokens) throw new ImapSyntaxError('Too many arguments');
  if (token.kind === 'open' && ++sink.depth > sink.maxDepth) throw new ImapSyntaxError('Too deeply nested');
  if (token.kind === 'close' && --sink.depth < 0) throw new ImapSyntaxError('Unexpected )');
  sink.tokens.push(token);
}

function cutToken(line: Buffer, at: number, spaced: boolean): Cut {
  const byte = line[at];
  if (byte === OPEN) return { token: { kind: 'open', spaced }, end: at + 1 };
  if (byte === CLOSE) return { token: { kind: 'close', spaced }, end: at + 1 };
  if (byte === QUOTE) return cutQuoted(line, at + 1, spaced);
  if (byte === BRACE || (byte === TILDE && line[at + 1] === BRACE)) return cutLiteral(line, at, spaced);
  return cutAtom(line, at, spaced);
}

/** Non-ASCII names must be quoted, but some clients omit the quotes, so such an atom counts as a string. */
function cutAtom(line: Buffer, start: number, spaced: boolean): Cut {
  let end = start;
  let isAscii = true;
  for (let byte = line[end] ?? 0; isAtomByte(byte) || byte >= 0x80; byte = line[++end] ?? 0) isAscii &&= byte < 0x80;
  if (end === start) throw new ImapSyntaxError('Unexpected character');
  if (!isAscii)
    return { token: { kind: 'string', form: 'quoted', bytes: Buffer.from(line.subarray(start, end)), spaced }, end };
  return { token: { kind: 'atom', text: line.toString('latin1', start, end), spaced }, end };
}

function isAtomByte(byte: number): boolean {
  return byte > SPACE && byte < 0x7f && byte !== OPEN && byte !== CLOSE && byte !== QUOTE && byte !== BRACE;
}

/** 8-bit bytes are accepted, because clients quote UTF-8 passwords and names. Text is decoded strictly later. */
function cutQuoted(line: Buffer, start: number, spaced: boolean): Cut {
  let end = start;
  let escapes = 0;
  while (line[end] !== QUOTE) {
    if (line[end] === BACKSLASH) {
      end++;
      escapes++;
      if (line[end] !== QUOTE && line[end] !== BACKSLASH)
        throw new ImapSyntaxError('Invalid escape in a quoted string');
    }
    if (++end >= line.length) throw new ImapSyntaxError('Unterminated quoted string');
  }
  const bytes = withoutEscapes(line.subarray(start, end), escapes);
  return { token: { kind: 'string', form: 'quoted', bytes, spaced }, end: end + 1 };
}

/** Always copies, because the line's buffer is reused. */
function withoutEscapes(quoted: Buffer, escapes: number): Buffer {
  if (escapes === 0) return Buffer.from(quoted);
  const bytes = Buffer.allocUnsafe(quoted.length - escapes);
  let length = 0;
  for (let at = 0; at < quoted.length; at++) {
    if (quoted[at] === BACKSLASH) at++;
    bytes[length++] = quoted[at] ?? 0;
  }
  return bytes;
}

function cutLiteral(line: Buffer, at: number, spaced: boolean): Cut {
  const announced = literalAtEnd(line);
  if (announced === undefined || announced.start !== at) throw new ImapSyntaxError('Invalid literal');
  return { literal: { ...announced.literal, spaced }, end: line.length };
}

/** Finds a literal's announcement at the end of a line, even if the rest of the line is invalid. */
export function literalAtEnd(line: Buffer): { literal: LiteralAnnouncement; start: number } | undefined {
  if (line[line.length - 1] !== CLOSING_BRACE) return undefined;
  const brace = line.lastIndexOf(BRACE);
  if (brace < 0) return undefined;
  const match = /^(\d+)(\+?)$/.exec(line.toString('latin1', brace + 1, line.length - 1));
  if (match?.[1] === undefined) return undefined;
  const isLiteral8 = brace > 0 && line[brace - 1] === TILDE;
  const form = isLiteral8 ? 'literal8' : 'literal';
  const literal = { sizeBytes: Number(match[1]), synchronising: match[2] === '', form, spaced: false } as const;
  return { literal, start: isLiteral8 ? brace - 1 : brace };
}
