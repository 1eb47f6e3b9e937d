/**
 * Decides whether the password field of an imported list holds a password or a hash. A hash that is mistaken for a
 * password admits anyone who has seen the list, but `openssl rand -hex 16` and MD5 look alike. So a bare digest is a
 * hash only if its column has other hashes, and either reading gets a warning. A `{PLAIN}` prefix removes the doubt.
 */
import { Buffer, isUtf8 } from 'node:buffer';
import { decodeValue, isSupportedScheme, parseImportedHash, splitScheme, type UnusableHash } from './imported-hash.ts';

/** `text` is valid for `parseImportedHash`. */
export interface ListedHash {
  readonly kind: 'hash';
  readonly text: string;
  /** Set if only the form suggested a scheme, so that the field may have been a password. */
  readonly guessedScheme?: string;
}

export type PasswordField = { readonly isLocked?: boolean } & (
  | { readonly kind: 'none' }
  /** `resembles` is a scheme whose hashes have the same form. */
  | { readonly kind: 'plain'; readonly password: string; readonly resembles?: string }
  | ListedHash
  | UnusableHash
);

export interface FieldSource {
  /** With `both`, a field is a hash if it has the form of one. With `passwords`, that form must be unmistakable. */
  readonly holds: 'passwords' | 'both' | 'hashes';
  /** The scheme of fields that name none, with an optional encoding. It takes precedence over `holds`. */
  readonly defaultScheme?: string | undefined;
}

const PLAIN_SCHEMES = /^(PLAIN|CLEAR|CLEARTEXT)$/;
/** These are schemes in any letter case, supported or not. */
const SCHEME_FAMILIES = /^(S?SHA|S?MD\d|CRYPT|BLF|ARGON2|PBKDF2|SCRAM|CRAM|HMAC|DIGEST|NTLM|LANMAN|PLAIN-)/;
const KNOWN_IDS = /^\$([1-7PH]|2[abxy]|g?y|apr1|argon2\w*|(bcrypt|pbkdf2|scrypt)[\w-]*)\$(.*\$|.{12})/;
/** The modular crypt format, and those of Django and Werkzeug. */
const ANY_ID = /^(\$[\w-]{1,32}[$,]|[a-z][\w-]{1,31}(:[\w:]*)?\$[^$\s]*\$)\S*[\w./+=-]{20}/;
const HEX_SCHEMES: Readonly<Record<number, string>> = { 32: 'PLAIN-MD5', 40: 'SHA1', 64: 'SHA256', 128: 'SHA512' };
/** In bytes. Servers append a salt of 4, 8 or 16 bytes to the digest. */
const BASE64_SIZES: Readonly<Record<string, readonly number[]>> = {
  'LDAP-MD5': [16],
  SHA1: [20],
  SHA256: [32],
  SHA512: [64],
  SSHA: [24, 28],
  SSHA256: [36, 40, 48],
  SSHA512: [68, 72, 80],
};
/** The digest sizes that are also common sizes of generated passwords. */
const GENERATED_BYTES = [16, 20, 24, 32, 48, 64];
/** The last character encodes only four bits. */
const DES_CRYPT = /^[./A-Za-z0-9]{12}[.26AEIMQUYcgkosw]$/;
/** One in four generated passwords of 13 characters has that form, so this many in a row are no accident. */
const CONVINCING_DES_HASHES = 5;
/** Base64 and hex of other lengths, and BSDi's crypt. */
const OTHER_DIGEST = /^(([A-Za-z0-9+/]{4}){10,}[A-Za-z0-9+/]{2}[\w+/=]{2}|[0-9a-fA-F]{40,}|_[./A-Za-z0-9]{19})$/;
/** What passwd(1), useradd(8) and their relatives write in place of a hash, or before it. */
const LOCK_MARK = /^(\*(LK|NP|LOCKED)\*|[!*]+)/;
/** The forms are judged by so many characters, which bounds the work of the patterns. */
const EXAMINED_CHARACTERS = 512;

/** Whether `name`, with an optional encoding, can be a default scheme. */
export function isDefaultScheme(name: string): boolean {
  const { scheme = '', encoding = '', value } = splitScheme(`{${name}}`) ?? {};
  const isKnown = PLAIN_SCHEMES.test(scheme) || isSupportedScheme(scheme);
  return isKnown && value === '' && decodeValue('', encoding) !== undefined;
}

/** What a column of passwords holds, judged by all of its fields. */
export function columnHolds(fields: readonly string[]): 'passwords' | 'both' {
  const given = new Set(fields.map((field) => field.trim()).filter((text) => /[^!*]/.test(text)));
  if (given.size >= CONVINCING_DES_HASHES && given.values().every((text) => DES_CRYPT.test(text))) return 'both';
  return given.values().some(isEvidentHash) ? 'both' : 'passwords';
}

export function readPasswordField(field: string, source: FieldSource): PasswordField {
  if (field === '') return { kind: 'none' };
  const text = field.trim();
  if (/^\*{3,}$/.test(text)) return { kind: 'unusable', reason: 'the password is hidden' };
  const [mark = ''] = LOCK_MARK.exec(text) ?? [];
  if (mark !== '' && mark === text) return { kind: 'unusable', reason: 'the entry only marks a disabled password' };
  // MySQL's hashes begin with a star that locks nothing.
  if (/^\*[0-9A-F]{40}$/.test(text)) return parsed('{MYSQL41}');
  const read = readUnmarked(field, source);
  if (mark === '') return read;
  const marked = readUnmarked(text.slice(mark.length), source);
  // An ordinary password may begin with the same characters.
  const isOrdinary = marked.kind === 'plain' && !PLAIN_SCHEMES.test(splitScheme(text.slice(mark.length))?.scheme ?? '');
  return isOrdinary ? read : { ...marked, isLocked: true };
}

/** Whether the text names or describes its scheme, supported or not. No password has that form by accident. */
export function isEvidentHash(given: string): boolean {
  const text = given.trim().replace(LOCK_MARK, '').slice(0, EXAMINED_CHARACTERS);
  if (parseImportedHash(text).kind !== 'unusable') return true;
  const isKnown = KNOWN_IDS.test(text) || SCHEME_FAMILIES.test(splitScheme(text)?.scheme ?? '');
  return isKnown && /[A-Za-z0-9./+]{22}/.test(text);
}

function readUnmarked(field: string, { holds, defaultScheme }: FieldSource): PasswordField {
  const text = field.trim();
  const start = text.slice(0, EXAMINED_CHARACTERS);
  const named = splitScheme(field.trimStart());
  if (named !== undefined && PLAIN_SCHEMES.test(named.scheme)) return plain(named.value, named.encoding);
  if (named !== undefined && (holds === 'hashes' || namesScheme(start))) return parsed(text);
  if (KNOWN_IDS.test(start) || ANY_ID.test(start)) return parsed(text);
  const defaulted = `{${defaultScheme?.replace(/[^\w.-]/g, '')}}${field}`;
  if (defaultScheme !== undefined) return readUnmarked(defaulted, { holds: 'hashes' });
  const { scheme, isUnmistakable } = guessScheme(start, holds) ?? {};
  if (scheme !== undefined && (holds !== 'passwords' || isUnmistakable))
    return { kind: 'hash', text: `{${scheme}}${text}`, guessedScheme: scheme };
  if (holds === 'passwords' || (holds === 'both' && !OTHER_DIGEST.test(start)))
    return { kind: 'plain', password: field, ...(scheme !== undefined && { resembles: scheme }) };
  const next = 'name it with -DefaultScheme, which is PLAIN for passwords';
  return { kind: 'unusable', reason: `the scheme of the password is not recognisable (${next})` };
}

/** `{curly}brace` is a password. A name in capitals, or a long encoded value after it, makes it a scheme. */
function namesScheme(text: string): boolean {
  const { scheme = '', value = '' } = splitScheme(text) ?? {};
  if (SCHEME_FAMILIES.test(scheme) || isSupportedScheme(scheme)) return true;
  return (value !== '' && /^\{[A-Z][A-Z\d._-]+\}/.test(text)) || /[\w./+=$-]{20}/.test(value);
}

/** `isUnmistakable`: neither people nor the usual generators make passwords of that form. */
function guessScheme(text: string, holds: FieldSource['holds']) {
  if (DES_CRYPT.test(text)) {
    // Words with a number have few runs of capitals, small letters and digits. A hash has about nine.
    const runs = (text.match(/[A-Z]?[a-z]+|[A-Z]+|\d+|[./]/g) ?? []).length;
    const isUnmistakable = runs > 6 && text.includes('.');
    return holds === 'hashes' || runs > 3 ? { scheme: 'DES-CRYPT', isUnmistakable } : undefined;
  }
  if (/^[0-9a-f]+$/i.test(text)) return { scheme: HEX_SCHEMES[text.length], isUnmistakable: false };
  const bytes = Buffer.from(text, 'base64');
  // A phrase without spaces can be valid base64, but lacks one of the kinds of characters.
  const isRandom = holds === 'hashes' || [/[a-z]/, /[A-Z].*[A-Z]/, /[\d+/=]/].every((kind) => kind.test(text));
  if (bytes.toString('base64') !== text || !isRandom) return undefined;
  const isUnmistakable = !GENERATED_BYTES.includes(bytes.length) && /[+/=]/.test(text);
  const [scheme] = Object.entries(BASE64_SIZES).find(([, sizes]) => sizes.includes(bytes.length)) ?? [];
  return { scheme, isUnmistakable };
}

function plain(value: string, encoding: string): PasswordField {
  const bytes = decodeValue(encoding === '' ? value : value.trim(), encoding);
  if (bytes === undefined || !isUtf8(bytes))
    return { kind: 'unusable', reason: `the password is not valid UTF-8 in the encoding ${encoding}` };
  return bytes.length === 0 ? { kind: 'none' } : { kind: 'plain', password: bytes.toString() };
}

function parsed(text: string): PasswordField {
  const hash = parseImportedHash(text);
  return hash.kind === 'unusable' ? hash : { kind: 'hash', text };
}
