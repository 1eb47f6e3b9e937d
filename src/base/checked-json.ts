/**
 * A small JSON file with a checksum: the text, a line feed, its CRC-32 in eight hex digits, and a line feed. Without
 * the checksum, a flipped bit could change a number unnoticed.
 */
import { crc32 } from './checksum.ts';

const TAIL = /^(.*)\n([0-9a-f]{8})\n$/s;

export function encodeCheckedJson(value: Readonly<Record<string, unknown>>): Buffer {
  const text = JSON.stringify(value);
  return Buffer.from(`${text}\n${checksumOf(text)}\n`);
}

/** Returns undefined if the bytes are damaged. */
export function decodeCheckedJson(bytes: Buffer): Readonly<Record<string, unknown>> | undefined {
  const [, text, checksum] = TAIL.exec(bytes.toString('utf8')) ?? [];
  if (text === undefined || checksum !== checksumOf(text) || !Buffer.from(text).equals(bytes.subarray(0, -10))) {
    return undefined;
  }
  return JSON.parse(text) as Readonly<Record<string, unknown>>;
}

function checksumOf(text: string): string {
  return crc32(Buffer.from(text)).toString(16).padStart(8, '0');
}
