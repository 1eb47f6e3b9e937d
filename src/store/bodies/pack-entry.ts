/**
 * An entry of a pack, and its place as a row of `body` records it. The magic number tells whether the message follows
 * as it is or in frames (frames.ts). Length and checksum are those of the logical message in both forms.
 *
 *     0  magic   u32     4  body id  u64     12  length  u32     16  crc32 of the body  u32     20  body or frames
 *
 * The column `position` also holds the length of the frames, in its high bits. Like the position, that length is each
 * copy's own choice, so it stays outside digests, and the row's checksum covers it. A new column would have meant
 * rewriting large databases, and a new table one more insert and lookup for each message.
 */
import { assert } from '../../base/assert.ts';
import { Problem } from '../../base/problem.ts';
import { FRAME_ALIGNMENT, type LogicalMessage } from './frames.ts';

export interface PackHead extends LogicalMessage {
  readonly bodyId: number;
}

export interface BodyPlace extends PackHead {
  readonly pack: number;
  /** The offset of the entry's head in the pack. */
  readonly position: number;
  /** The length of its frames with their table. Absent or 0: the body is stored as it is. */
  readonly framedBytes?: number;
}

export const PACK_HEAD_BYTES = 20;
/** "BODY" and "BODZ" */
const MAGIC = { plain: 0x59_44_4f_42, framed: 0x5a_44_4f_42 };
/** What both magic numbers begin with. */
export const PACK_MAGIC_START = Buffer.from('BOD');

/** Positions are below it: a pack ends at 256 MiB, plus at most one record's messages. */
const POSITIONS = 2 ** 30;

/** SQL for a row of `body`: the arguments of `placeOf`, the entry's offset and length, and whether it has frames. */
export const PLACE_COLUMNS = 'id, pack, position, size_bytes, crc32';
export const ENTRY_START = `(position % ${POSITIONS})`;
export const IS_FRAMED = `(position >= ${POSITIONS})`;
export const ENTRY_BYTES = `(${PACK_HEAD_BYTES} + iif(${IS_FRAMED}, position / ${POSITIONS} * ${FRAME_ALIGNMENT}, size_bytes))`;

/** `row` begins with PLACE_COLUMNS. */
export function placeOf(row: ArrayLike<unknown>): BodyPlace {
  const column = Number(row[2]);
  return {
    bodyId: Number(row[0]),
    pack: Number(row[1]),
    position: column % POSITIONS,
    sizeBytes: Number(row[3]),
    crc32: Number(row[4]),
    framedBytes: Math.floor(column / POSITIONS) * FRAME_ALIGNMENT,
  };
}

export function positionColumn({ position, framedBytes = 0 }: Pick<BodyPlace, 'position' | 'framedBytes'>): number {
  const column = position + (framedBytes / FRAME_ALIGNMENT) * POSITIONS;
  assert(position < POSITIONS && Number.isSafeInteger(column), 'A place fits into its column');
  return column;
}

export function isFramed({ framedBytes = 0 }: Pick<BodyPlace, 'framedBytes'>): boolean {
  return framedBytes > 0;
}

/** With its head. */
export function entryBytes({ framedBytes, sizeBytes }: Pick<BodyPlace, 'framedBytes' | 'sizeBytes'>): number {
  return PACK_HEAD_BYTES + (framedBytes || sizeBytes);
}

export function decodeHead(bytes: Buffer): (PackHead & { readonly hasFrames: boolean }) | undefined {
  const magic = bytes.length < PACK_HEAD_BYTES ? 0 : bytes.readUInt32LE(0);
  if (magic !== MAGIC.plain && magic !== MAGIC.framed) return undefined;
  const bodyId = bytes.readUInt32LE(8) * 0x1_0000_0000 + bytes.readUInt32LE(4);
  const hasFrames = magic === MAGIC.framed;
  return { bodyId, sizeBytes: bytes.readUInt32LE(12), crc32: bytes.readUInt32LE(16), hasFrames };
}

export function headOf(place: PackHead & Pick<BodyPlace, 'framedBytes'>, hasFrames = isFramed(place)): Buffer {
  const head = Buffer.allocUnsafe(PACK_HEAD_BYTES);
  head.writeUInt32LE(hasFrames ? MAGIC.framed : MAGIC.plain, 0);
  head.writeUInt32LE(place.bodyId % 0x1_0000_0000, 4);
  head.writeUInt32LE(Math.floor(place.bodyId / 0x1_0000_0000), 8);
  head.writeUInt32LE(place.sizeBytes, 12);
  head.writeUInt32LE(place.crc32, 16);
  return head;
}

/** The head tells a misplaced write from a rotten one, and lets a pack be read without its database. */
export function hasHeadOf(place: BodyPlace, entry: Buffer): boolean {
  return entry.subarray(0, PACK_HEAD_BYTES).equals(headOf(place));
}

export function bodyDamaged(place: BodyPlace): Problem {
  return new Problem(
    'BodyDamaged',
    `Cannot read message body ${place.bodyId}: pack ${place.pack} is damaged at ${place.position}. Repair it from another copy.`,
  );
}
