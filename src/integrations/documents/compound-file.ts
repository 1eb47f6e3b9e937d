/** Lists the streams of a compound file (MS-CFB), the container of Office's formats before 2007. */
import { unreadable } from './found-text.ts';

/** The streams of one storage, by name. */
export type Storage = ReadonlyMap<string, () => Buffer>;

/** Higher numbers end a chain, or stand for no entry. */
const LAST_NUMBER = 0xff_ff_ff_fa;
const HEADER_TABLE = { start: 76, end: 512 };
const ENTRY_BYTES = 128;
const SMALL_SECTOR_BYTES = 64;
const [STORAGE, STREAM] = [1, 2];

/** The root comes first. An embedded document is a further storage. */
export function storagesOf(file: Buffer): Storage[] {
  const { directory, streamOf } = openFile(file);
  const entryAt = (id: number): Buffer => directory.subarray(id * ENTRY_BYTES, (id + 1) * ENTRY_BYTES);
  const storages = [new Map<string, () => Buffer>()];
  const pending = storages.map((storage) => ({ id: entryAt(0).readUInt32LE(76), storage }));
  const seen = new Set<number>();
  for (const { id, storage } of pending) {
    if (id > LAST_NUMBER) continue;
    if (seen.has(id)) throw unreadable('its directory has a loop');
    seen.add(id);
    const entry = entryAt(id);
    pending.push({ id: entry.readUInt32LE(68), storage }, { id: entry.readUInt32LE(72), storage });
    if (entry[66] === STREAM)
      storage.set(entry.toString('utf16le', 0, entry.readUInt16LE(64) - 2), () => streamOf(entry));
    if (entry[66] !== STORAGE) continue;
    const inner = new Map<string, () => Buffer>();
    storages.push(inner);
    pending.push({ id: entry.readUInt32LE(76), storage: inner });
  }
  return storages;
}

function openFile(file: Buffer) {
  const sectorBytes = 2 ** file.readUInt16LE(30);
  if (sectorBytes !== 512 && sectorBytes !== 4_096) throw unreadable('its header is damaged');
  const sectors = file.subarray(sectorBytes);
  const table = allocationTable(file, sectorBytes);
  const large = (first: number): Buffer => chain(sectors, sectorBytes, table, first);
  const directory = large(file.readUInt32LE(48));
  const [smallSectors, smallTable] = [large(directory.readUInt32LE(116)), large(file.readUInt32LE(60))];
  const streamOf = (entry: Buffer): Buffer => {
    const [first, sizeBytes] = [entry.readUInt32LE(116), entry.readUInt32LE(120)];
    if (sizeBytes === 0) return Buffer.alloc(0);
    const isSmall = sizeBytes < file.readUInt32LE(56);
    const bytes = isSmall ? chain(smallSectors, SMALL_SECTOR_BYTES, smallTable, first) : large(first);
    if (bytes.length < sizeBytes) throw unreadable('its end is missing');
    return bytes.subarray(0, sizeBytes);
  };
  return { directory, streamOf };
}

/** The header lists the first sectors of the table. Further lists each end with the number of the next. */
function allocationTable(file: Buffer, sectorBytes: number): Buffer {
  const sectorAt = (number: number): Buffer => file.subarray((number + 1) * sectorBytes, (number + 2) * sectorBytes);
  const count = file.readUInt32LE(44);
  if (count * sectorBytes > file.length) throw unreadable('its header is damaged');
  const parts: Buffer[] = [];
  let list = file.subarray(HEADER_TABLE.start, HEADER_TABLE.end);
  for (let next = file.readUInt32LE(68); ;) {
    for (let at = 0; at < list.length && parts.length < count; at += 4) parts.push(sectorAt(list.readUInt32LE(at)));
    if (parts.length === count) return Buffer.concat(parts);
    list = sectorAt(next).subarray(0, -4);
    next = sectorAt(next).readUInt32LE(sectorBytes - 4);
  }
}

function chain(sectors: Buffer, sectorBytes: number, table: Buffer, first: number): Buffer {
  const parts: Buffer[] = [];
  for (let number = first; number <= LAST_NUMBER; number = table.readUInt32LE(number * 4)) {
    if (Math.max(number, parts.length) * sectorBytes >= sectors.length) throw unreadable('a stream has no end');
    parts.push(sectors.subarray(number * sectorBytes, (number + 1) * sectorBytes));
  }
  return Buffer.concat(parts);
}
