/**
 * Parses header address lists (RFC 5322 3.4 and 4.4) into the form of IMAP's ENVELOPE, where a group is a start and an
 * end marker in a flat list (RFC 3501 7.4.2). It accepts any input, in one pass without recursion, so nested comments
 * and groups cost no more than their length.
 */
import { runToEnd, type Steps } from '../../../base/async/turns.ts';
import { ADDRESSES_PER_STEP, MAX_ADDRESSES } from '../../limits.ts';
import { readQuotedString } from './quoted-string.ts';

export interface EnvelopeAddress {
  /** Phrase in front of the angle bracket, quotes removed, encoded words kept. */
  readonly name: string | null;
  /** Source route as written, without its colon; obsolete. */
  readonly route: string | null;
  /** Local part, quotes removed. With `host` null it is a group's name, or null: the group's end. */
  readonly mailbox: string | null;
  /** Domain; '' when the address has none, because null would make it a group. */
  readonly host: string | null;
}

interface Token {
  readonly kind: 'word' | 'at' | 'dot';
  readonly text: string;
  readonly spaceBefore: boolean;
}

const GROUP_END: EnvelopeAddress = { name: null, route: null, mailbox: null, host: null };

/** Parses an unfolded value into at most `limit` addresses, counting group markers too. */
export function parseAddressList(text: string, limit = MAX_ADDRESSES): EnvelopeAddress[] {
  return runToEnd(parseAddressListInSteps(text, limit));
}

export function parseAddressListInSteps(text: string, limit: number): Steps<EnvelopeAddress[]> {
  return new AddressListParser(text, limit).parse();
}

/** `Name <mailbox@host>, …`, as a mail program shows them: without quotes, comments and routes. */
export function addressesAsText(addresses: readonly EnvelopeAddress[]): string {
  return addresses
    .flatMap(({ name, mailbox, host }) => {
      if (host === null) return mailbox ?? [];
      const address = host === '' ? `<${mailbox}>` : `<${mailbox}@${host}>`;
      return name === null ? address : `${name} ${address}`;
    })
    .join(', ');
}

class AddressListParser {
  readonly #text: string;
  readonly #limit: number;
  readonly #addresses: EnvelopeAddress[] = [];
  #position = 0;
  #tokens: Token[] = [];
  #angle: { tokens: Token[]; route: string | null } | undefined;
  #comment: string | null = null;
  #spaceSeen = false;
  #inGroup = false;

  constructor(text: string, limit: number) {
    this.#text = text;
    this.#limit = limit;
  }

  *parse(): Steps<EnvelopeAddress[]> {
    let pauseAt = ADDRESSES_PER_STEP;
    while (this.#position < this.#text.length && this.#addresses.length < this.#limit) {
      this.#step();
      if (this.#addresses.length < pauseAt) continue;
      pauseAt += ADDRESSES_PER_STEP;
      yield;
    }
    this.#finishAddress();
    if (this.#inGroup) this.#push(GROUP_END);
    return this.#addresses;
  }

  #step(): void {
    const character = this.#text.charAt(this.#position);
    if (character === ',') {
      this.#position += 1;
      this.#finishAddress();
    } else if (character === ';') {
      this.#position += 1;
      this.#finishAddress();
      if (this.#inGroup) this.#push(GROUP_END);
      this.#inGroup = false;
    } else if (character === ':' && !this.#inGroup && this.#angle === undefined) {
      this.#position += 1;
      this.#startGroup();
    } else if (character === '<') {
      this.#position += 1;
      this.#readAngle();
    } else this.#readToken(this.#tokens);
  }

  #startGroup(): void {
    const mailbox = phrase(this.#tokens) ?? '';
    this.#clear();
    this.#push({ name: null, route: null, mailbox, host: null });
    this.#inGroup = true;
  }

  /** Reads up to the closing bracket, or to the end of the text if there is none. */
  #readAngle(): void {
    let tokens: Token[] = [];
    let route: string | null = null;
    const start = this.#position;
    while (this.#position < this.#text.length) {
      const character = this.#text.charAt(this.#position);
      if (character === '>') {
        this.#position += 1;
        break;
      }
      if (character === ':' && route === null && tokens[0]?.kind === 'at') {
        route = this.#text.slice(start, this.#position).trim();
        tokens = [];
        this.#position += 1;
      } else this.#readToken(tokens);
    }
    // The last of several bracketed addresses wins, as in programs that search for one from the end.
    this.#angle = { tokens, route };
    this.#spaceSeen = false;
  }

  /** Reads one word, `@`, `.`, comment or space. A special character that has no meaning here is skipped. */
  #readToken(tokens: Token[]): void {
    const character = this.#text.charAt(this.#position);
    if (character === '"') this.#add(tokens, 'word', this.#readQuoted());
    else if (character === '(') this.#comment = this.#readComment();
    else if (character === '[') this.#add(tokens, 'word', this.#readDomainLiteral());
    else if (isBlank(character)) {
      this.#position += 1;
      this.#spaceSeen = true;
    } else if (character === '@' || character === '.') {
      this.#position += 1;
      this.#add(tokens, character === '@' ? 'at' : 'dot', character);
    } else if (SPECIALS.includes(character)) this.#position += 1;
    else this.#add(tokens, 'word', this.#readAtom());
  }

  #add(tokens: Token[], kind: Token['kind'], text: string): void {
    tokens.push({ kind, text, spaceBefore: this.#spaceSeen && tokens.length > 0 });
    this.#spaceSeen = false;
  }

  #readAtom(): string {
    const start = this.#position;
    while (this.#position < this.#text.length) {
      const character = this.#text.charAt(this.#position);
      if (isBlank(character) || character === '.' || character === '@' || SPECIALS.includes(character)) break;
      this.#position += 1;
    }
    return this.#text.slice(start, this.#position);
  }

  #readQuoted(): string {
    const { value, end } = readQuotedString(this.#text, this.#position);
    this.#position = end;
    return value;
  }

  #readComment(): string {
    const start = this.#position + 1;
    let depth = 0;
    let index = this.#position;
    for (; index < this.#text.length; index++) {
      const character = this.#text.charAt(index);
      if (character === '\\') index += 1;
      else if (character === '(') depth += 1;
      else if (character === ')') {
        depth -= 1;
        if (depth === 0) break;
      }
    }
    this.#position = Math.min(index + 1, this.#text.length);
    this.#spaceSeen = true;
    return this.#text.slice(start, index).trim();
  }

  #readDomainLiteral(): string {
    const close = this.#text.indexOf(']', this.#position);
    const end = close === -1 ? this.#text.length : close + 1;
    const literal = this.#text.slice(this.#position, end);
    this.#position = end;
    return literal;
  }

  #finishAddress(): void {
    const angle = this.#angle;
    if (angle !== undefined) {
      this.#push({ name: phrase(this.#tokens) || this.#comment, route: angle.route, ...mailboxAndHost(angle.tokens) });
    } else if (this.#tokens.length > 0) {
      // In the form that predates RFC 822, the name is a comment after the address.
      this.#push({ name: this.#comment, route: null, ...mailboxAndHost(this.#tokens) });
    }
    this.#clear();
  }

  #clear(): void {
    this.#tokens = [];
    this.#angle = undefined;
    this.#comment = null;
    this.#spaceSeen = false;
  }

  #push(address: EnvelopeAddress): void {
    if (this.#addresses.length < this.#limit) this.#addresses.push(address);
  }
}

const SPECIALS = '()<>[]:;,\\"';

function isBlank(character: string): boolean {
  return character === ' ' || character === '\t' || character === '\r' || character === '\n';
}

/** Joins words into a display name, with one space wherever there was white space. */
function phrase(tokens: readonly Token[]): string | null {
  if (tokens.length === 0) return null;
  const parts: string[] = [];
  for (const token of tokens) parts.push(token.spaceBefore ? ` ${token.text}` : token.text);
  return parts.join('').trim();
}

/** Splits at the last @: the local part may have contained a quoted one, but a domain never does. */
function mailboxAndHost(tokens: readonly Token[]): { mailbox: string; host: string } {
  let at = tokens.length - 1;
  while (at >= 0 && tokens[at]?.kind !== 'at') at -= 1;
  if (at === -1) return { mailbox: phrase(tokens) ?? '', host: '' };
  return { mailbox: localPart(tokens.slice(0, at)), host: joined(tokens.slice(at + 1)) };
}

/** Spaces and comments next to a dot are not part of the local part (RFC 5322 4.4). */
function localPart(tokens: readonly Token[]): string {
  const isAtDot = (at: number): boolean => tokens[at]?.kind === 'dot' || tokens[at - 1]?.kind === 'dot';
  return (
    phrase(tokens.map((token, at) => (token.spaceBefore && isAtDot(at) ? { ...token, spaceBefore: false } : token))) ??
    ''
  );
}

function joined(tokens: readonly Token[]): string {
  return tokens.map((token) => token.text).join('');
}
