/**
 * Parses password hashes of other servers. It computes nothing: integrations/passwords does that.
 *
 * A hash is parsed at its import and again at each login, so the cost limits hold for whatever is stored. Scheme names
 * and encodings are Dovecot's. Hashes that begin with `$` describe themselves, whatever name precedes them.
 */
import { Buffer } from 'node:buffer';

/** Any client can make a front end check a hash. At these limits a check takes one core a few seconds. */
export const importedHashLimits = {
  characters: 500,
  bcryptCost: 14,
  shaCryptRounds: 1_000_000,
  /** Multiplied by the number of digests in the key, because each is derived separately. */
  pbkdf2Rounds: 2_000_000,
  argon2MemoryKiB: 262_144,
  argon2MemoryTimesPassesKiB: 1_048_576,
  argon2Lanes: 16,
};

const DIGEST_BYTES = { md5: 16, sha1: 20, sha256: 32, sha512: 64 };
export type Digest = keyof typeof DIGEST_BYTES;

interface Salted {
  readonly salt: Buffer;
  readonly expected: Buffer;
}

/** `scheme` is the name that administrators see. */
export type ImportedHash = { readonly scheme: string } & (
  | { readonly kind: 'des-crypt' | 'md5-crypt'; readonly text: string }
  /** With `prehash`, bcrypt's input is the password's SHA-256 or HMAC-SHA-256, as in passlib's bcrypt-sha256. */
  | { readonly kind: 'bcrypt'; readonly text: string; readonly prehash?: 'sha256' | 'hmac' }
  | ({ readonly kind: 'sha-crypt'; readonly digest: 'sha256' | 'sha512'; readonly rounds: number } & Salted)
  | ({ readonly kind: 'digest'; readonly digest: Digest } & Salted)
  | ({ readonly kind: 'pbkdf2' | 'scram'; readonly digest: Digest; readonly rounds: number } & Salted)
  | ({ readonly kind: 'argon2'; readonly algorithm: 'argon2i' | 'argon2id' } & Argon2Cost & Salted)
);

interface Argon2Cost {
  readonly memory: number;
  readonly passes: number;
  readonly parallelism: number;
}

export interface UnusableHash {
  readonly kind: 'unusable';
  /** A clause that names the scheme, and never quotes the hash. */
  readonly reason: string;
}

type Parsed = ImportedHash | UnusableHash;
/** Returns undefined for a text of another form. */
type Parser = (text: string) => Parsed | undefined;

const DIGEST_SCHEMES: ReadonlyMap<string, Digest> = new Map([
  ...['MD5', 'PLAIN-MD5', 'LDAP-MD5', 'SMD5'].map((name) => [name, 'md5'] as const),
  ...['SHA', 'SHA1', 'SHA-1', 'SSHA'].map((name) => [name, 'sha1'] as const),
  ...['SHA256', 'SSHA256'].map((name) => [name, 'sha256'] as const),
  ...['SHA512', 'SSHA512'].map((name) => [name, 'sha512'] as const),
]);
const TEXT_SCHEMES =
  /^((DES-|MD5-|SHA256-|SHA512-|BLF-)?CRYPT|BCRYPT|ARGON2(ID?)?|PBKDF2(-SHA(1|256|512))?|SCRAM-SHA-(1|256))$/;

/** The identifiers between `$` of schemes that are recognised but not supported. */
const UNSUPPORTED_IDS: ReadonlyMap<string, string> = new Map([
  ['y', 'yescrypt'],
  ['gy', 'gost-yescrypt'],
  ['7', 'scrypt'],
  ['2x', 'bcrypt $2x$'],
  ['3', 'NTHASH'],
  ['P', 'phpass'],
  ['H', 'phpass'],
]);

/** `name` is in capitals and has no encoding. */
export function isSupportedScheme(name: string): boolean {
  return DIGEST_SCHEMES.has(name) || TEXT_SCHEMES.test(name);
}

/** Splits `{SCHEME.ENCODING}value`. The scheme and the encoding are returned in capitals. */
export function splitScheme(text: string): { scheme: string; encoding: string; value: string } | undefined {
  const [prefix, scheme, encoding = ''] = /^\{([a-z][\w-]{0,31})(?:\.(\w{1,8}))?\}/i.exec(text) ?? [];
  if (prefix === undefined || scheme === undefined) return undefined;
  return { scheme: scheme.toUpperCase(), encoding: encoding.toUpperCase(), value: text.slice(prefix.length) };
}

/** Undefined if `value` is not valid in that encoding. Without an encoding, it stands for itself. */
export function decodeValue(value: string, encoding: string): Buffer | undefined {
  if (encoding === '') return Buffer.from(value);
  if (encoding === 'HEX')
    return value.length % 2 === 1 || /[^0-9a-f]/i.test(value) ? undefined : Buffer.from(value, 'hex');
  const isBase64 = /^B(ASE)?64$/.test(encoding) && /^[A-Za-z0-9+/]*={0,2}$/.test(value);
  return isBase64 ? Buffer.from(value, 'base64') : undefined;
}

/** `text` is `{SCHEME}value`, or a hash that describes itself. */
export function parseImportedHash(text: string): Parsed {
  if (text.length > importedHashLimits.characters)
    return unusable(`the hash has more than ${importedHashLimits.characters} characters`);
  const named = splitScheme(text);
  if (named === undefined) return selfDescribing(text) ?? unusable('the hash has no recognisable scheme');
  const { scheme, encoding, value } = named;
  if (!isSupportedScheme(scheme)) return unsupported(scheme);
  const isDigest = DIGEST_SCHEMES.has(scheme) && !value.startsWith('$');
  if (isDigest) return parseDigest(scheme, encoding, value) ?? malformed(scheme);
  const decoded = decodeValue(value, encoding)?.toString('latin1') ?? '';
  return selfDescribing(decoded) ?? parseNamed(scheme, decoded) ?? malformed(scheme);
}

function parseDigest(scheme: string, encoding: string, value: string): Parsed | undefined {
  const digest = DIGEST_SCHEMES.get(scheme) ?? 'md5';
  const sizeBytes = DIGEST_BYTES[digest];
  const isSalted = /^S(SHA|MD5)/.test(scheme);
  // Like Dovecot, tell hex from base64 by the length. A salted digest has no fixed length, and defaults to base64.
  const isHex = !isSalted && value.length === 2 * sizeBytes;
  const bytes = decodeValue(value, encoding || (isHex ? 'HEX' : 'B64'));
  if (bytes === undefined || (isSalted ? bytes.length <= sizeBytes : bytes.length !== sizeBytes)) return undefined;
  return { kind: 'digest', scheme, digest, expected: bytes.subarray(0, sizeBytes), salt: bytes.subarray(sizeBytes) };
}

/** The forms that mean something only after their scheme's name. */
function parseNamed(scheme: string, text: string): Parsed | undefined {
  if (/^(DES-)?CRYPT$/.test(scheme) && /^[./\w]{13}$/.test(text) && !text.includes('_'))
    return { kind: 'des-crypt', scheme: 'DES-CRYPT', text };
  if (scheme === 'CRYPT' && /^_[./\w]{19}$/.test(text)) return unsupported('BSDI-CRYPT');
  // OpenLDAP's module has passlib's layout.
  if (scheme.startsWith('PBKDF2')) return parsePasslibPbkdf2(`$${scheme.toLowerCase()}$${text}`);
  const [, rounds, salt = '', storedKey = ''] = /^(\d{1,10}),([\w+/=]+),([\w+/=]+),[\w+/=]+$/.exec(text) ?? [];
  if (!scheme.startsWith('SCRAM') || rounds === undefined) return undefined;
  const digest = scheme === 'SCRAM-SHA-1' ? 'sha1' : 'sha256';
  const keys = { salt: base64(salt), expected: base64(storedKey) };
  if (keys.expected.length !== DIGEST_BYTES[digest]) return undefined;
  return withinPbkdf2Limit({ kind: 'scram', scheme, digest, rounds: Number(rounds), ...keys });
}

const SELF_DESCRIBING: readonly Parser[] = [
  parseDovecotPbkdf2,
  parseMd5Crypt,
  parseShaCrypt,
  parseBcrypt,
  parseBcryptSha256,
  parseArgon2,
  parsePasslibPbkdf2,
  parseDjangoPbkdf2,
];

function selfDescribing(text: string): Parsed | undefined {
  if (!/^[\x21-\x7e]+$/.test(text)) return undefined;
  for (const parse of SELF_DESCRIBING) {
    const parsed = parse(text);
    if (parsed !== undefined) return parsed;
  }
  const [, id, djangoName] = /^(?:\$([\w-]{1,32})[$,]|([a-z][\w-]{1,31})(?::[\w:]*)?\$[^$]*\$)/.exec(text) ?? [];
  if (id === undefined) return djangoName === undefined ? undefined : unsupported(djangoName);
  const isSupported = /^([156]|2[aby]|apr1|argon2id?|bcrypt-sha256|pbkdf2(-sha(1|256|512))?)$/.test(id);
  return isSupported ? malformed(`$${id}$`) : unsupported(UNSUPPORTED_IDS.get(id) ?? `$${id}$`);
}

/** It begins like MD5-CRYPT, but has a field for the rounds. */
function parseDovecotPbkdf2(text: string): Parsed | undefined {
  const [, salt = '', rounds, key = ''] = /^\$1\$([^$]+)\$(\d{1,10})\$([0-9a-f]{40})$/i.exec(text) ?? [];
  return rounds === undefined ? undefined : pbkdf2('sha1', rounds, Buffer.from(salt), Buffer.from(key, 'hex'));
}

/** Dovecot ignores a further field. */
function parseMd5Crypt(text: string): Parsed | undefined {
  const [hash, id] = /^\$(1|apr1)\$[^$]{0,8}\$[./\w]{22}(?=\$|$)/.exec(text) ?? [];
  return hash === undefined ? undefined : { kind: 'md5-crypt', scheme: id === '1' ? 'MD5-CRYPT' : 'APR1', text: hash };
}

function parseShaCrypt(text: string): Parsed | undefined {
  const form = /^\$([56])\$(?:rounds=([1-9]\d{3,9})\$)?([^$]{0,16})\$([./\w]+)$/;
  const [, id, count = '5000', salt = '', expected = ''] = form.exec(text) ?? [];
  if (id === undefined || expected.length !== (id === '5' ? 43 : 86)) return undefined;
  const digest = id === '5' ? 'sha256' : 'sha512';
  const [scheme, rounds] = [`${digest.toUpperCase()}-CRYPT`, Number(count)];
  const hash = { scheme, digest, rounds, salt: Buffer.from(salt), expected: Buffer.from(expected) } as const;
  return overLimit(scheme, 'rounds', rounds, importedHashLimits.shaCryptRounds) ?? { kind: 'sha-crypt', ...hash };
}

function parseBcrypt(given: string): Parsed | undefined {
  const [, text, cost] = /^(?:bcrypt\$)?(\$2[aby]\$(\d\d)\$[./A-Za-z0-9]{53})$/.exec(given) ?? [];
  if (text === undefined || Number(cost) < 4) return undefined;
  const scheme = 'BLF-CRYPT';
  return overLimit(scheme, 'cost', Number(cost), importedHashLimits.bcryptCost) ?? { kind: 'bcrypt', scheme, text };
}

/** Mailu's default. Version 1 has no `v=`. */
function parseBcryptSha256(text: string): Parsed | undefined {
  const form = /^\$bcrypt-sha256\$(?:(v=2),t=2b,r=|2[ab],)(\d\d?)\$([./\w]{22})\$([./\w]{31})$/;
  const [, version, cost = '', salt, key] = form.exec(text) ?? [];
  const inner = parseBcrypt(`$2b$${cost.padStart(2, '0')}$${salt}${key}`);
  if (inner?.kind !== 'bcrypt') return inner;
  return { ...inner, scheme: 'BCRYPT-SHA256', prehash: version === undefined ? 'sha256' : 'hmac' };
}

function parseArgon2(text: string): Parsed | undefined {
  const form = /^(?:argon2)?\$(argon2id?)\$v=19\$m=(\d{1,10}),t=(\d{1,10}),p=(\d{1,3})\$([\w+/]{11,})\$([\w+/]{16,})$/;
  const [, name, m, t, p, salt = '', tag = ''] = form.exec(text) ?? [];
  const [memory, passes, parallelism] = [Number(m), Number(t), Number(p)];
  if (name === undefined || passes < 1 || parallelism < 1 || memory < 8 * parallelism) return undefined;
  const [scheme, limits] = [name.toUpperCase(), importedHashLimits];
  const algorithm = name === 'argon2i' ? 'argon2i' : 'argon2id';
  return (
    overLimit(scheme, 'memory in KiB', memory, limits.argon2MemoryKiB) ??
    overLimit(scheme, 'memory in KiB times passes', memory * passes, limits.argon2MemoryTimesPassesKiB) ??
    overLimit(scheme, 'lanes', parallelism, limits.argon2Lanes) ?? {
      ...({ kind: 'argon2', scheme, algorithm, memory, passes, parallelism } as const),
      salt: base64(salt),
      expected: base64(tag),
    }
  );
}

/** Its base64 has `.` in place of `+`. */
function parsePasslibPbkdf2(text: string): Parsed | undefined {
  const form = /^\$pbkdf2(?:-(sha1|sha256|sha512))?\$(\d{1,10})\$([\w./+=]*)\$([\w./+=]+)$/;
  const [, digest = 'sha1', rounds, salt = '', key = ''] = form.exec(text.replaceAll('.', '+')) ?? [];
  return rounds === undefined ? undefined : pbkdf2(digest as Digest, rounds, base64(salt), base64(key));
}

function parseDjangoPbkdf2(text: string): Parsed | undefined {
  const [, digest, rounds, salt = '', key = ''] =
    /^pbkdf2_(sha1|sha256|sha512)\$(\d{1,10})\$([^$]+)\$([\w+/=]+)$/.exec(text) ?? [];
  return rounds === undefined ? undefined : pbkdf2(digest as Digest, rounds, Buffer.from(salt), base64(key));
}

function pbkdf2(digest: Digest, rounds: string, salt: Buffer, expected: Buffer): Parsed {
  // A key that was cut short would match other passwords too.
  if (expected.length < DIGEST_BYTES.md5) return malformed('PBKDF2');
  return withinPbkdf2Limit({ kind: 'pbkdf2', scheme: 'PBKDF2', digest, rounds: Number(rounds), salt, expected });
}

function withinPbkdf2Limit(hash: ImportedHash & { readonly kind: 'pbkdf2' | 'scram' }): Parsed {
  const { scheme, digest, rounds, expected } = hash;
  const work = rounds * Math.ceil(expected.length / DIGEST_BYTES[digest]);
  return rounds < 1 ? malformed(scheme) : (overLimit(scheme, 'rounds', work, importedHashLimits.pbkdf2Rounds) ?? hash);
}

function base64(text: string): Buffer {
  return Buffer.from(text, 'base64');
}

function overLimit(scheme: string, what: string, value: number, limit: number): UnusableHash | undefined {
  if (value <= limit) return undefined;
  return unusable(`the ${scheme} hash is over the cost limit (${what}: ${value}, at most ${limit})`);
}

function unsupported(scheme: string): UnusableHash {
  return unusable(`the password scheme ${scheme} is not supported`);
}

function malformed(scheme: string): UnusableHash {
  return unusable(`the password is not a valid ${scheme} hash`);
}

function unusable(reason: string): UnusableHash {
  return { kind: 'unusable', reason };
}
