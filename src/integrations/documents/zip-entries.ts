/** Lists a ZIP file by its central directory (PKWARE APPNOTE 4.3). An offset outside the file throws a RangeError. */
import { crc32, inflateRawSync } from 'node:zlib';
import { type FoundText, unreadable } from './found-text.ts';

/** By name. Each function unpacks and verifies its entry. */
export type ZipEntries = ReadonlyMap<string, () => Buffer>;

const SIGNATURES = { entry: 0x02_01_4b_50, end: 'PK\x05\x06', zip64Locator: 0x07_06_4b_50 };
const IN_ZIP64 = 0xff_ff_ff_ff;
const [STORED, DEFLATED] = [0, 8];

export function zipEntries(zip: Buffer, found: FoundText): ZipEntries {
  const entries = new Map<string, () => Buffer>();
  const { count, start } = directoryOf(zip);
  for (let [index, at] = [0, start]; index < count; index++) {
    if (zip.readUInt32LE(at) !== SIGNATURES.entry) throw unreadable('its directory is damaged');
    const nameEnd = at + 46 + zip.readUInt16LE(at + 28);
    const record = zip.subarray(at, nameEnd + zip.readUInt16LE(at + 30));
    const name = zip.toString('utf8', at + 46, nameEnd);
    if (entries.has(name)) found.isWhole = false;
    entries.set(name, () => unpack(zip, record, found));
    at += record.length + zip.readUInt16LE(at + 32);
  }
  return entries;
}

function directoryOf(zip: Buffer): { readonly count: number; readonly start: number } {
  const end = zip.lastIndexOf(SIGNATURES.end);
  if (end < 0) throw unreadable('its end is missing');
  if (end < 20 || zip.readUInt32LE(end - 20) !== SIGNATURES.zip64Locator)
    return { count: zip.readUInt16LE(end + 10), start: zip.readUInt32LE(end + 16) };
  const end64 = Number(zip.readBigUInt64LE(end - 12));
  return { count: Number(zip.readBigUInt64LE(end64 + 32)), start: Number(zip.readBigUInt64LE(end64 + 48)) };
}

/** The declared size bounds the output, so an entry that lies about it fails. */
function unpack(zip: Buffer, record: Buffer, found: FoundText): Buffer {
  const method = record.readUInt16LE(10);
  if (record.readUInt16LE(8) & 1) throw unreadable('it is encrypted');
  if (method !== STORED && method !== DEFLATED) throw unreadable('its compression is unknown');
  const [sizeBytes = 0, packedBytes = 0, header = 0] = widened(record, [24, 20, 42]);
  found.reserve(sizeBytes);
  const start = header + 30 + zip.readUInt16LE(header + 26) + zip.readUInt16LE(header + 28);
  const packed = zip.subarray(start, start + packedBytes);
  const bytes = method === STORED ? packed : inflateRawSync(packed, { maxOutputLength: sizeBytes + 1 });
  if (bytes.length !== sizeBytes || crc32(bytes) !== record.readUInt32LE(16)) throw unreadable('its checksum is wrong');
  return bytes;
}

/** Some programs write ZIP64 for small files too. The extra field 1 then has these numbers, in this order. */
function widened(record: Buffer, offsets: readonly number[]): number[] {
  const numbers = offsets.map((offset) => record.readUInt32LE(offset));
  if (!numbers.includes(IN_ZIP64)) return numbers;
  let at = 46 + record.readUInt16LE(28);
  while (record.readUInt16LE(at) !== 1) at += 4 + record.readUInt16LE(at + 2);
  let next = 0;
  return numbers.map((each) => (each === IN_ZIP64 ? Number(record.readBigUInt64LE(at + 4 + 8 * next++)) : each));
}
