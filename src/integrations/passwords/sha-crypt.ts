/**
 * SHA-crypt (`$5$` and `$6$`), after Ulrich Drepper's "Unix crypt using SHA-256 and SHA-512", on the digests of
 * node:crypto. docs/internals/dependencies.md says why no package does it.
 */
import { hash } from 'node:crypto';

const ALPHABET = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
const NOTHING = Buffer.alloc(0);

interface Setting {
  readonly digest: 'sha256' | 'sha512';
  readonly salt: Buffer;
  readonly rounds: number;
}

/** Returns the part of the hash that follows the salt. */
export function shaCrypt(password: Buffer, { digest, salt, rounds }: Setting): string {
  const sum = (...parts: Buffer[]): Buffer => hash(digest, Buffer.concat(parts), 'buffer');
  const repeated = (bytes: Buffer, length: number): Buffer => (length === 0 ? NOTHING : Buffer.alloc(length, bytes));
  const alternate = sum(password, salt, password);
  const byLengthBits: Buffer[] = [];
  for (let bits = password.length; bits > 0; bits >>= 1) byLengthBits.push(bits & 1 ? alternate : password);
  let result = sum(password, salt, repeated(alternate, password.length), ...byLengthBits);
  const p = repeated(sum(repeated(password, password.length ** 2)), password.length);
  const s = repeated(sum(repeated(salt, salt.length * (16 + result.readUInt8(0)))), salt.length);
  for (let round = 0; round < rounds; round++) {
    const [first, last] = round % 2 === 1 ? [p, result] : [result, p];
    result = sum(first, round % 3 === 0 ? NOTHING : s, round % 7 === 0 ? NOTHING : p, last);
  }
  return encode(result);
}

/** Each group takes one byte from each third of the digest. The order rotates, in opposite directions for the two. */
function encode(bytes: Buffer): string {
  const third = Math.floor(bytes.length / 3);
  const step = bytes.length === 32 ? 2 : 1;
  let text = '';
  for (let group = 0; group < third; group++) {
    const at = (place: number): number => bytes.readUInt8(group + third * ((place + step * group) % 3));
    text += digits((at(0) << 16) | (at(1) << 8) | at(2), 4);
  }
  const rest = bytes.length - 3 * third;
  return text + digits(bytes.readUIntLE(3 * third, rest), rest + 1);
}

function digits(value: number, count: number): string {
  return Array.from({ length: count }, (_, index) => ALPHABET.charAt((value >> (6 * index)) & 63)).join('');
}
