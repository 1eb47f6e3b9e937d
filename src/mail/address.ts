/**
 * Parses envelope addresses (RFC 5321, with the UTF-8 of RFC 6531). One strict parser serves every envelope: a second,
 * more lenient one could route mail to another domain than the one that was checked (quoted local parts with an @,
 * source routes, percent hacks). Display names, comments and groups of headers are in address-list.ts.
 */
import { domainToASCII, domainToUnicode } from 'node:url';
import { MAX_ADDRESS_BYTES, MAX_DOMAIN_BYTES, MAX_DOMAIN_LABEL_CHARACTERS, MAX_LOCAL_PART_BYTES } from './limits.ts';
import { hasControl } from './mailbox-name.ts';

export interface Address {
  /** What the quotes meant, not the quotes: `"a b"@x` has the local part `a b`. Never empty. */
  readonly localPart: string;
  /** As written: a domain name, or a literal with its brackets. */
  readonly domain: string;
}

/** Nearly all are like this, and too short for any limit. A delivery asks about its addresses a dozen times. */
const USUAL = /^[\w+-]+(?:\.[\w+-]+)*@[a-z\d]+(?:(?:-+|\.)[a-z\d]+)*$/i;

/** The address that `text` is, without angle brackets; undefined when it is none (RFC 5321 4.1.2 Mailbox). */
export function parseAddress(text: string): Address | undefined {
  if (text.length <= MAX_DOMAIN_LABEL_CHARACTERS && USUAL.test(text)) {
    const at = text.indexOf('@');
    return { localPart: text.slice(0, at), domain: text.slice(at + 1) };
  }
  if (text.length > MAX_ADDRESS_BYTES || !text.isWellFormed() || hasControl(text)) return undefined;
  if (Buffer.byteLength(text) > MAX_ADDRESS_BYTES) return undefined;
  const localEnd = text.startsWith('"') ? quotedStringEnd(text) : dotStringEnd(text);
  if (localEnd === undefined || text[localEnd] !== '@') return undefined;
  if (Buffer.byteLength(text.slice(0, localEnd)) > MAX_LOCAL_PART_BYTES) return undefined;
  const localPart = text.startsWith('"') ? unquote(text.slice(1, localEnd - 1)) : text.slice(0, localEnd);
  const domain = text.slice(localEnd + 1);
  // RFC 5321 allows "" as a local part; no mailbox can be called that, and it has crashed servers.
  if (localPart === '' || !isDomain(domain)) return undefined;
  return { localPart, domain };
}

/** The address as it goes out, quoted only when it must be. `parseAddress(formatAddress(a))` equals `a`. */
export function formatAddress(address: Address): string {
  const { localPart, domain } = address;
  const plain = dotStringEnd(`${localPart}@`) === localPart.length;
  return `${plain ? localPart : `"${localPart.replace(/["\\]/g, '\\$&')}"`}@${domain}`;
}

/**
 * The key under which a recipient is known: two spellings of one mailbox have one key. Lower case throughout (RFC 5321
 * lets a local part distinguish case; users do not), NFC, and the domain as canonicalDomain has it. Text that is no
 * address, such as a login name without a domain, is folded alike, so that it can be looked up; whether it may become
 * an address is parseAddress's question.
 */
export function canonicalAddress(address: Address | string): string {
  const parsed = typeof address === 'string' ? (parseAddress(address) ?? address) : address;
  return typeof parsed === 'string' ? fold(parsed) : keyOf(parsed.localPart, canonicalDomain(parsed.domain));
}

/**
 * The one form of a domain name that DNS and people write differently: as people do, `bücher.example`
 * and not `xn--bcher-kva.example`. What IDNA does not know stays as it is, in lower case. The dot at the
 * end of a zone file's names means nothing.
 */
export function canonicalDomain(domain: string): string {
  const folded = fold(domain.replace(/\.$/, ''));
  return HAS_TWO_FORMS.test(folded) ? fold(domainToUnicode(domainToASCII(folded)) || folded) : folded;
}

/**
 * Every key under which a mailbox of this address may be stored, the one as it is written here first. The first release
 * made keys of addresses as they were written: it may hold either form of a domain and even, as two mailboxes, both.
 */
export function addressKeys(address: string): readonly string[] {
  const parsed = parseAddress(address);
  if (parsed === undefined) return [fold(address)];
  const { localPart, domain } = parsed;
  const folded = fold(domain);
  if (!HAS_TWO_FORMS.test(folded)) return [keyOf(localPart, folded)];
  const forms = new Set([folded, canonicalDomain(domain), domainToASCII(folded) || folded]);
  return [...forms].map((form) => keyOf(localPart, form));
}

function keyOf(localPart: string, domain: string): string {
  return fold(formatAddress({ localPart, domain }));
}

const BEYOND_ASCII = /[^\0-\x7f]/;
const HAS_TWO_FORMS = /[^\0-\x7f]|(^|\.)xn--/;

/** Folding once more changes nothing: lower-casing may leave a decomposed letter, which NFC then joins. */
function fold(text: string): string {
  return BEYOND_ASCII.test(text) ? text.normalize('NFC').toLowerCase().normalize('NFC') : text.toLowerCase();
}

const ATEXT_SPECIALS = "!#$%&'*+-/=?^_`{|}~";

function isAtext(character: string): boolean {
  return isLetterOrDigit(character) || ATEXT_SPECIALS.includes(character);
}

/** Every character outside ASCII counts as a letter (RFC 6531 3.3). */
function isLetterOrDigit(character: string): boolean {
  return (
    (character >= 'a' && character <= 'z') ||
    (character >= 'A' && character <= 'Z') ||
    (character >= '0' && character <= '9') ||
    character >= '\u0080'
  );
}

/** Index behind the dot-string at the start, undefined when none is there or it has an empty atom. */
function dotStringEnd(text: string): number | undefined {
  let atomStart = 0;
  for (let index = 0; index < text.length; index++) {
    const character = text.charAt(index);
    if (isAtext(character)) continue;
    if (index === atomStart) return undefined;
    if (character !== '.') return index;
    atomStart = index + 1;
  }
  return undefined;
}

/** Index behind the closing quote of the quoted string at the start. */
function quotedStringEnd(text: string): number | undefined {
  for (let index = 1; index < text.length; index++) {
    if (text[index] === '"') return index + 1;
    if (text[index] !== '\\') continue;
    index += 1;
    // A quoted pair is a backslash and a printable ASCII character.
    if (index >= text.length || text.charCodeAt(index) > 0x7e) return undefined;
  }
  return undefined;
}

function unquote(content: string): string {
  return content.replace(/\\(.)/g, '$1');
}

function isDomain(domain: string): boolean {
  if (domain === '' || Buffer.byteLength(domain) > MAX_DOMAIN_BYTES) return false;
  if (domain.startsWith('[')) return domain.endsWith(']') && isAddressLiteral(domain.slice(1, -1));
  return domain.split('.').every(isDomainLabel);
}

function isDomainLabel(label: string): boolean {
  if (label === '' || label.length > MAX_DOMAIN_LABEL_CHARACTERS) return false;
  if (label.startsWith('-') || label.endsWith('-')) return false;
  for (let index = 0; index < label.length; index++) {
    const character = label.charAt(index);
    // U+00A0 and its like are spaces to the eye and to IDNA; no label has them.
    if (!isLetterOrDigit(character) && character !== '-') return false;
    if (character.trim() === '') return false;
  }
  return true;
}

/** The inside of the brackets: IPv4 or `IPv6:` and an address (RFC 5321 4.1.3); no other kind was ever registered. */
function isAddressLiteral(text: string): boolean {
  return /^ipv6:/i.test(text) ? isIpv6(text.slice(5)) : isIpv4(text);
}

function isIpv4(text: string): boolean {
  const numbers = text.split('.');
  return numbers.length === 4 && numbers.every((number) => /^\d{1,3}$/.test(number) && Number(number) <= 255);
}

function isIpv6(text: string): boolean {
  const halves = text.split('::');
  if (halves.length > 2) return false;
  let groups = 0;
  for (const [half, part] of halves.entries()) {
    if (part === '') continue;
    const pieces = part.split(':');
    for (const [index, piece] of pieces.entries()) {
      const last = half === halves.length - 1 && index === pieces.length - 1;
      if (last && piece.includes('.')) {
        if (!isIpv4(piece)) return false;
        groups += 2;
      } else if (/^[0-9a-f]{1,4}$/i.test(piece)) groups += 1;
      else return false;
    }
  }
  return halves.length === 2 ? groups <= 7 : groups === 8;
}
