/**
 * Converts one header field to an equivalent form that SMTP can carry. Folding is tried first, because it changes
 * nothing. Text becomes encoded words (RFC 2047), and parameters take the form of RFC 2231. A value without another
 * form, such as a non-ASCII address, is left as it is.
 */
import { domainToASCII } from 'node:url';
import { MAX_LINE_BYTES } from '../../limits.ts';
import { type Charset, decodeRawText } from '../../message/encoding/charset.ts';
import { asEncodedWords, decodedWords } from '../../message/encoding/encoded-word.ts';
import { type HeaderField, headerText } from '../../message/header/header.ts';
import { LineFlaws } from './line-flaws.ts';

const TEXT = /^(subject|comments|content-description|thread-topic)$/;
const ADDRESSES = /^((resent-)?(from|sender|to|cc|bcc)|(mail-)?(reply|followup)-to|disposition-notification-to)$/;
const IDS = /^((resent-)?message-id|content-id|in-reply-to|references|delivered-to|return-path)$/;
const WITH_PARAMETERS = /^content-(type|disposition)$/;
const EIGHT_BIT = /[^\p{ASCII}]/u;
/** An unclosed quote or bracket runs to the end, so no character is scanned twice. */
const ADDRESS_TOKENS = /"(?:[^"\\]|\\.)*"?|\([^)]*\)?|<[^>]*>?|[,:;]|[^"(<,:;]+/gs;
const PARAMETERS = /(?:"(?:[^"\\]|\\.)*"?|[^";])+/gs;
/** With the name of a field before it, such a word may not fit into a line. */
const LONG_WORD_CHARACTERS = 900;

/** Returns the field with its line end. `charset` applies to raw bytes that are not UTF-8. */
export function wireField(header: Buffer, field: HeaderField, isSevenBit: boolean, charset: Charset): Buffer {
  const bytes = header.subarray(field.start, field.end);
  const { hasLongLine, hasEightBit } = new LineFlaws().add(bytes);
  const mustEncode = isSevenBit && hasEightBit;
  if (!hasLongLine && !mustEncode) return bytes;
  const text = headerText(header, field);
  const hasLongWord = text.split(/[ \t]/).some((word) => Buffer.byteLength(word) > LONG_WORD_CHARACTERS);
  const value = mustEncode || hasLongWord ? encoded(field.lowerName, text, mustEncode, charset) : undefined;
  const name = bytes.toString('latin1', 0, bytes.indexOf(':'));
  const lines = (value === undefined ? bytes : Buffer.from(`${name}: ${value}\r\n`)).toString('latin1').split('\r\n');
  return Buffer.from(lines.map(folded).join('\r\n'), 'latin1');
}

/** Undefined if the field can only be folded. */
function encoded(lowerName: string, raw: string, mustEncode: boolean, charset: Charset): string | undefined {
  if (TEXT.test(lowerName)) return asEncodedWords(decodedWords(raw, charset));
  const text = decodeRawText(raw, charset);
  if (WITH_PARAMETERS.test(lowerName)) return (text.match(PARAMETERS) ?? []).map(parameter).join(';\r\n ');
  if (!mustEncode) return undefined;
  if (ADDRESSES.test(lowerName)) return addresses(text);
  if (IDS.test(lowerName)) return withAsciiDomains(text);
  if (lowerName === 'received') return withAsciiDomains(text).replace(/[^\p{ASCII}]/gu, '?');
  return asEncodedWords(decodedWords(raw, charset));
}

function addresses(text: string): string {
  let [done, phrase, shown] = ['', '', ''];
  for (const token of [...(text.match(ADDRESS_TOKENS) ?? []), '']) {
    if (/^[^(<,:;]/.test(token)) {
      phrase += token;
      shown += unquoted(token);
      continue;
    }
    const isName = token === ':' || token.startsWith('<') || !phrase.includes('@');
    done += isName && EIGHT_BIT.test(phrase) ? ` ${words(shown.trim())} ` : withAsciiDomains(phrase);
    const isComment = token.startsWith('(') && EIGHT_BIT.test(token);
    done += isComment ? `(${words(token.slice(1, -1))})` : withAsciiDomains(token);
    [phrase, shown] = ['', ''];
  }
  return done.trim();
}

function words(text: string): string {
  return asEncodedWords(decodedWords(text, () => undefined));
}

function withAsciiDomains(text: string): string {
  return text.replace(
    /(?<=@)[^\s@<>(),;:"]+/g,
    (domain) => (EIGHT_BIT.test(domain) && domainToASCII(domain)) || domain,
  );
}

function unquoted(text: string): string {
  return text.startsWith('"') ? text.replace(/^"|"$/g, '').replace(/\\(.)/gs, '$1') : text;
}

/** A boundary is compared byte by byte, and a parameter in sections has its form already. */
function parameter(written: string): string {
  const text = written.trim();
  const equals = text.indexOf('=');
  const name = text.slice(0, Math.max(0, equals)).trim();
  const isFlawed = EIGHT_BIT.test(text) || text.length > LONG_WORD_CHARACTERS;
  if (!isFlawed || !/^[\w-]{1,40}$/.test(name) || name.toLowerCase() === 'boundary') return text;
  const value = decodedWords(unquoted(text.slice(equals + 1).trim()), () => undefined).toWellFormed();
  const sections = (value.match(/.{1,20}/gsu) ?? []).map((section) =>
    encodeURIComponent(section).replace(/['()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`),
  );
  return sections.map((section, index) => `${name}*${index}*=${index === 0 ? "utf-8''" : ''}${section}`).join(';\r\n ');
}

/** `line` has one character for each byte. No line may consist of only white space (RFC 5322 3.2.2). */
function folded(line: string): string {
  if (line.length <= MAX_LINE_BYTES) return line;
  const text = line.replace(/[ \t]{80,}/g, ' ').replace(/[ \t]{1,80}$/, '');
  const lines: string[] = [];
  for (let start = 0; start < text.length;) {
    const blank = start === 0 || ' \t'.includes(text.charAt(start)) ? '' : ' ';
    const room = MAX_LINE_BYTES - blank.length;
    const length = text.length - start <= room ? room : foldIn(text.slice(start, start + room + 1));
    lines.push(blank + text.slice(start, start + length));
    start += length;
  }
  return lines.join('\r\n');
}

/**
 * Where to fold: before a space, or else between the items of a list, or else anywhere but inside a UTF-8 character.
 */
function foldIn(text: string): number {
  const upTo =
    /^.*[^ \t](?=[ \t])/s.exec(text) ?? /^.*[,;>](?=.)/s.exec(text) ?? /^.{100,}(?=[^\x80-\xbf])/s.exec(text);
  return upTo?.[0].length ?? text.length - 1;
}
