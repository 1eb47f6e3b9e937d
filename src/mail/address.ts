/**
 * Parses envelope addresses (RFC 5321, with the UTF-8 of RFC 6531). One strict parser serves every envelope: a second,
 * more lenient one could route mail to another domain than the one that was checked (quoted local parts with an @,
 * source routes, percent hacks). Display names, comments and groups of headers are in address-list.ts.
 */

import { domainToASCII, domainToUnicode } from 'node:url';
import { parseIpAddress } from '../base/wire/ip-address.ts';
import { MAX_ADDRESS_BYTES, MAX_DOMAIN_BYTES, MAX_DOMAIN_LABEL_CHARACTERS, MAX_LOCAL_PART_BYTES } from './limits.ts';
import { hasControl } from './mailbox-name.ts';

export interface Address {
  /** The unquoted value: `"a b"@x` has the local part `a b`. Never empty. */
  readonly localPart: string;
  /** As written: a domain name, or a literal with its brackets. */
  readonly domain: string;
}

/**
 * The fast path. Nearly all addresses match and are too short for any limit, and a delivery parses its addresses a
 * dozen times.
 */
const USUAL = /^[\w+-]+(?:\.[\w+-]+)*@[a-z\d]+(?:(?:-+|\.)[a-z\d]+)*$/i;

/** Parses an address without angle brackets (RFC 5321 4.1.2 Mailbox). Undefined if `text` is not one. */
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
  // RFC 5321 allows "" as a local part, but no mailbox can have that name, and it has crashed servers.
  if (localPart === '' || !isDomain(domain)) return undefined;
  return { localPart, domain };
}

/**
 * Formats an address for sending, with quotes only where they are needed. `parseAddress(formatAddress(a))` equals `a`.
 */
export function formatAddress(address: Address): string {
  const { localPart, domain } = address;
  const plain = dotStringEnd(`${localPart}@`) === localPart.length;
  return `${plain ? localPart : `"${localPart.replace(/["\\]/g, '\\$&')}"`}@${domain}`;
}

/**
 * The lookup key of a recipient, which is equal for all spellings of one mailbox: lower case throughout (RFC 5321 lets
 * a local part distinguish case, but users do not), NFC, and the domain as in canonicalDomain. Text that is not an
 * address, such as a login name without a domain, is folded in the same way so that it can be looked up. Validation is
 * left to parseAddress.
 */
export function canonicalAddress(address: Address | string): string {
  const parsed = typeof address === 'string' ? (parseAddress(address) ?? address) : address;
  return typeof parsed === 'string' ? fold(parsed) : keyOf(parsed.localPart, canonicalDomain(parsed.domain));
}

/**
 * The canonical form of a domain name, which is Unicode: `bücher.example` and not `xn--bcher-kva.example`. A name that
 * IDNA rejects is only put in lower case. A trailing dot, as in zone files, is ignored.
 */
export function canonicalDomain(domain: string): string {
  const folded = fold(domain.replace(/\.$/, ''));
  return HAS_TWO_FORMS.test(folded) ? fold(domainToUnicode(domainToASCII(folded)) || folded) : folded;
}

/**
 * Every key under which this address's mailbox may be stored, with the given spelling first. The first release used
 * addresses as keys in the form in which they were written, so a store may have either form of a domain, or even both
 * as two mailboxes.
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

/** Idempotent: lower-casing may leave a decomposed letter, so NFC is applied again. */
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

/** The index after the leading dot-string. Undefined if there is none, or if it has an empty atom. */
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

/** The index after the closing quote of the leading quoted string. */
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
    // U+00A0 and similar characters are spaces to readers and to IDNA, so no label may contain them.
    if (!isLetterOrDigit(character) && character !== '-') return false;
    if (character.trim() === '') return false;
  }
  return true;
}

/**
 * The text inside the brackets: an IPv4 address, or `IPv6:` and an address (RFC 5321 4.1.3). No other kind was ever
 * registered.
 */
function isAddressLiteral(text: string): boolean {
  // Unlike other standards, RFC 5321 allows leading zeros in the decimal numbers.
  const address = text.replace(/^ipv6:/i, '').replace(/(?<=^|[:.])\d{2,3}(?=\.|$)/g, (digits) => `${Number(digits)}`);
  return parseIpAddress(address)?.bytes.length === (/^ipv6:/i.test(text) ? 16 : 4);
}
