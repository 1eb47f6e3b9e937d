/**
 * Extracts the picture from an OLE object. Outlook stores a picture that was pasted into a rich text message as a
 * compound file (MS-CFB), whose stream CONTENTS is a bitmap file. No mail program but Outlook can show the object.
 */

const SIGNATURE = 'd0cf11e0a1b11ae1';
const HEADER_BYTES = 512;
const ENTRY_BYTES = 128;
const MINI_SECTOR_BYTES = 64;
/** Shorter streams are in the mini stream. */
const MINI_STREAM_BELOW = 4_096;
const CONTENTS = Buffer.from('CONTENTS\0', 'utf16le');

/** Undefined for any other object, and for a damaged one. */
export function bitmapIn(object: Buffer): Buffer | undefined {
  if (object.length < HEADER_BYTES || object.toString('hex', 0, 8) !== SIGNATURE) return undefined;
  const sectorBytes = object.readUInt16LE(30) === 12 ? 4_096 : 512;
  const sectors = object.subarray(sectorBytes);
  const table = allocationTable(object, sectors, sectorBytes);
  const stream = (first: number): Buffer => chain(sectors, sectorBytes, table, first);
  const directory = stream(object.readUInt32LE(48));
  for (let at = ENTRY_BYTES; at + ENTRY_BYTES <= directory.length; at += ENTRY_BYTES) {
    if (!directory.subarray(at, at + CONTENTS.length).equals(CONTENTS)) continue;
    const [first, sizeBytes] = [directory.readUInt32LE(at + 116), directory.readUInt32LE(at + 120)];
    const contents =
      sizeBytes < MINI_STREAM_BELOW
        ? chain(stream(directory.readUInt32LE(116)), MINI_SECTOR_BYTES, stream(object.readUInt32LE(60)), first)
        : stream(first);
    const isBitmap = sizeBytes > 2 && contents.length >= sizeBytes && contents.toString('latin1', 0, 2) === 'BM';
    return isBitmap ? contents.subarray(0, sizeBytes) : undefined;
  }
  return undefined;
}

/** The header lists the table's first sectors. Further lists each end with the number of the next list. */
function allocationTable(object: Buffer, sectors: Buffer, sectorBytes: number): Buffer {
  const sector = (index: number): Buffer => sectors.subarray(index * sectorBytes, (index + 1) * sectorBytes);
  const needed = Math.ceil((4 * sectors.length) / sectorBytes ** 2);
  const parts: Buffer[] = [];
  let [list, next] = [object.subarray(76, HEADER_BYTES), object.readUInt32LE(68)];
  for (;;) {
    for (let at = 0; at < list.length && parts.length < needed; at += 4) parts.push(sector(list.readUInt32LE(at)));
    const further = sector(next);
    if (parts.length >= needed || further.length < sectorBytes) return Buffer.concat(parts);
    [list, next] = [further.subarray(0, -4), further.readUInt32LE(sectorBytes - 4)];
  }
}

/** A chain that loops ends when it is as long as all sectors together. */
function chain(sectors: Buffer, sectorBytes: number, table: Buffer, first: number): Buffer {
  const parts: Buffer[] = [];
  for (let index = first; 4 * index + 4 <= table.length && parts.length * sectorBytes < sectors.length;) {
    parts.push(sectors.subarray(index * sectorBytes, (index + 1) * sectorBytes));
    index = table.readUInt32LE(4 * index);
  }
  return Buffer.concat(parts);
}
