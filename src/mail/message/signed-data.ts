/**
 * Finds the content of an opaque S/MIME signature (SignedData, RFC 5652 5.1), which wraps a MIME entity without
 * encrypting it. The signature is not verified.
 */
import type { YieldTurn } from '../../base/async/turns.ts';
import { type Pieces, partOf, piecesInOrder, streamOfPieces } from '../../base/pieces.ts';
import { KIB } from '../../base/units.ts';

const [INTEGER, OCTETS, OID, CHUNKS, SEQUENCE, SET, EXPLICIT] = [0x02, 0x04, 0x06, 0x24, 0x30, 0x31, 0xa0];
const SIGNED_DATA = Buffer.from('2a864886f70d010702', 'hex');
const WINDOW_BYTES = 64 * KIB;
/** A tag, and a length of up to four bytes. */
const HEADER_BYTES = 6;
/** Programs that stream write chunks of 1,000 bytes or more. */
const MAX_CHUNKS = 200_000;

/** A BER element. `end` is Infinity if two zero bytes end it. */
interface Element {
  readonly tag: number;
  readonly start: number;
  readonly end: number;
}

/** Undefined for anything else, such as encrypted data, a detached signature or damaged bytes. */
export async function signedContent(bytes: Pieces, yieldTurn: YieldTurn): Promise<Pieces | undefined> {
  const elementAt = elementReader(bytes, yieldTurn);
  let offset = 0;
  // ContentInfo, its type, SignedData, the version, the digest algorithms, EncapsulatedContentInfo and its type.
  for (const [index, tag] of [SEQUENCE, OID, EXPLICIT, SEQUENCE, INTEGER, SET, SEQUENCE, OID, EXPLICIT].entries()) {
    const element = await elementAt(offset);
    if (element?.tag !== tag) return undefined;
    if (index === 1 && !SIGNED_DATA.equals(await partOf(bytes, element.start, element.end).read(0, 16)))
      return undefined;
    offset = tag === SEQUENCE || tag === EXPLICIT ? element.start : element.end;
  }
  const content = await elementAt(offset);
  if (content?.tag === OCTETS) return partOf(bytes, content.start, content.end);
  if (content?.tag !== CHUNKS) return undefined;
  const chunks: Element[] = [];
  for (offset = content.start; offset < content.end; offset = chunks.at(-1)!.end) {
    const chunk = await elementAt(offset);
    if (chunk?.tag === 0) break;
    if (chunk?.tag !== OCTETS || chunks.push(chunk) > MAX_CHUNKS) return undefined;
  }
  const sizeBytes = chunks.reduce((sum, { start, end }) => sum + end - start, 0);
  return piecesInOrder(sizeBytes, () => joined(bytes, chunks));
}

function elementReader(bytes: Pieces, yieldTurn: YieldTurn): (offset: number) => Promise<Element | undefined> {
  let window: { readonly start: number; readonly bytes: Buffer } = { start: 0, bytes: Buffer.alloc(0) };
  return async (offset) => {
    if (offset + 2 > bytes.sizeBytes) return undefined;
    if (offset + HEADER_BYTES > window.start + window.bytes.length) {
      await yieldTurn();
      window = { start: offset, bytes: await bytes.read(offset, Math.min(WINDOW_BYTES, bytes.sizeBytes - offset)) };
    }
    const header = window.bytes.subarray(offset - window.start, offset - window.start + HEADER_BYTES);
    const [tag = 0, first = 0] = header;
    const isConstructed = (tag & 0x20) !== 0;
    if (first === 0x80) return isConstructed ? { tag, start: offset + 2, end: Infinity } : undefined;
    const lengthBytes = first > 0x80 ? first - 0x80 : 0;
    if (2 + lengthBytes > header.length) return undefined;
    const start = offset + 2 + lengthBytes;
    const end = start + (lengthBytes === 0 ? first : header.readUIntBE(2, lengthBytes));
    return end > bytes.sizeBytes ? undefined : { tag, start, end };
  };
}

/** Reads in large pieces, however small the chunks are. */
async function* joined(bytes: Pieces, chunks: readonly Element[]): AsyncGenerator<Buffer> {
  let [offset, index] = [0, 0];
  for await (const piece of streamOfPieces(bytes, WINDOW_BYTES)) {
    const slices: Buffer[] = [];
    for (let chunk = chunks[index]; chunk && chunk.start < offset + piece.length; chunk = chunks[++index]) {
      slices.push(piece.subarray(Math.max(0, chunk.start - offset), chunk.end - offset));
      if (chunk.end > offset + piece.length) break;
    }
    offset += piece.length;
    yield Buffer.concat(slices);
  }
}
