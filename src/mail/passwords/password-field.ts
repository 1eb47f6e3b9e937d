/**
 * Decides what the password field of a list holds. In doubt it is a hash: a password that is mistaken for one gets a
 * warning, whereas a hash that is mistaken for a password lets in everybody who has seen the list. `{PLAIN}` before a
 * password removes all doubt.
 */
import { isUtf8 } from 'node:buffer';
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
  | { readonly kind: 'plain'; readonly password: string }
  | ListedHash
  | UnusableHash
);

export interface FieldSource {
  /** What a field is if nothing in it suggests a hash. */
  readonly holds: 'passwords' | 'hashes';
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
/** The last character encodes only four bits. */
const DES_CRYPT = /^[./A-Za-z0-9]{12}[.26AEIMQUYcgkosw]$/;
/** Digests in base64, MySQL's PASSWORD(), hex of other lengths, and BSDi's crypt. */
const OTHER_DIGEST =
  /^([A-Za-z0-9+/]{27}=|([A-Za-z0-9+/]{4}){10,}[A-Za-z0-9+/]{2}[\w+/=]{2}|\*?[0-9a-fA-F]{40,}|_[./A-Za-z0-9]{19})$/;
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

export function readPasswordField(field: string, source: FieldSource): PasswordField {
  if (field === '') return { kind: 'none' };
  const text = field.trim();
  if (/^\*{3,}$/.test(text)) return { kind: 'unusable', reason: 'the password is hidden' };
  const [mark = ''] = LOCK_MARK.exec(text) ?? [];
  if (mark !== '' && mark === text) return { kind: 'unusable', reason: 'the entry only marks a disabled password' };
  const read = readUnmarked(field, source);
  if (mark === '') return read;
  const marked = readUnmarked(text.slice(mark.length), source);
  // An ordinary password may begin with the same characters.
  if (marked.kind === 'plain' && splitScheme(text.slice(mark.length)) === undefined) return read;
  // MySQL's hashes begin with a star that locks nothing.
  return /^\*[0-9A-F]{40}$/.test(text) ? parsed('{MYSQL41}') : { ...marked, isLocked: true };
}

/** Whether the text names or describes its scheme. No password has that form by accident. */
export function isEvidentHash(text: string): boolean {
  return /^[{$]|\$.*\$/.test(text) && parseImportedHash(text).kind !== 'unusable';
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
  const guessedScheme = guessScheme(text, holds);
  if (guessedScheme !== undefined) return { kind: 'hash', text: `{${guessedScheme}}${text}`, guessedScheme };
  if (holds === 'passwords' && !OTHER_DIGEST.test(start)) return { kind: 'plain', password: field };
  const next = 'name it with -DefaultScheme, which is PLAIN for passwords';
  return { kind: 'unusable', reason: `the scheme of the password is not recognisable (${next})` };
}

/** `{curly}brace` is a password. A name in capitals, or a long encoded value after it, makes it a scheme. */
function namesScheme(text: string): boolean {
  const { scheme = '', value = '' } = splitScheme(text) ?? {};
  if (SCHEME_FAMILIES.test(scheme) || isSupportedScheme(scheme)) return true;
  return (value !== '' && /^\{[A-Z][A-Z\d._-]+\}/.test(text)) || /[\w./+=$-]{20}/.test(value);
}

function guessScheme(text: string, holds: FieldSource['holds']): string | undefined {
  if (/^[0-9a-f]+$/i.test(text) && text.length in HEX_SCHEMES) return HEX_SCHEMES[text.length];
  // Words with a number have few runs of capitals, small letters and digits. A hash has about nine.
  const isRandom = (): boolean => (text.match(/[A-Z]?[a-z]+|[A-Z]+|\d+|[./]/g) ?? []).length > 3;
  return DES_CRYPT.test(text) && (holds === 'hashes' || isRandom()) ? 'DES-CRYPT' : undefined;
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
