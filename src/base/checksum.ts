/** Checksums: CRC-32 detects hardware errors in frames on disk, and SHA-256 covers whole objects. */
import { createHash, hash as hashOnce } from 'node:crypto';
import { crc32 } from 'node:zlib';

export { crc32 };

export function sha256(...parts: Uint8Array[]): Buffer {
  const [only] = parts;
  if (only !== undefined && parts.length === 1) return hashOnce('sha256', only, 'buffer');
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return hash.digest();
}

/** The CRC-32 of two concatenated byte ranges, from their checksums and the second one's length. */
export function joinedCrc32(first: number, second: number, secondLength: number): number {
  return (multiplied(powerOfX(secondLength), first) ^ second) >>> 0;
}

/**
 * A checksum is a polynomial over GF(2), here with x^0 in the highest bit; bytes that follow multiply it
 * by x^8 each. As in zlib's crc32_combine.
 */
const POLYNOMIAL = 0xed_b8_83_20;
const ONE = 0x80_00_00_00;

/** x^(8 × bytes), by squaring. */
function powerOfX(bytes: number): number {
  let power = ONE;
  let square = ONE >>> 8;
  for (let rest = bytes; rest > 0; rest = Math.floor(rest / 2)) {
    if (rest % 2 === 1) power = multiplied(square, power);
    square = multiplied(square, square);
  }
  return power;
}

function multiplied(one: number, other: number): number {
  let product = 0;
  let shifted = other;
  for (let bit = ONE; bit > 0; bit >>>= 1) {
    if ((one & bit) !== 0) product ^= shifted;
    shifted = (shifted >>> 1) ^ ((shifted & 1) === 0 ? 0 : POLYNOMIAL);
  }
  return product >>> 0;
}
