/**
 * Random access to the decoded body of a part of any size. One pass measures it and records the offsets at which
 * decoding can start. A read then decodes only the steps that it needs.
 */

import type { YieldTurn } from '../../../base/async/turns.ts';
import type { Pieces } from '../../../base/pieces.ts';
import { KIB } from '../../../base/units.ts';
import { decodableLength, decodeTransferEncoding } from './transfer-encoding.ts';

const STEP_BYTES = 64 * KIB;
const UNENCODED = new Set(['7bit', '8bit', 'binary']);

export interface DecodedPart extends Pieces {
  readonly hasNul: boolean;
}

interface Step {
  readonly encodedStart: number;
  readonly encodedBytes: number;
  readonly start: number;
  readonly end: number;
}

/** `encoding` as in a Part. */
export function canDecode(encoding: string): boolean {
  return UNENCODED.has(encoding) || encoding === 'base64' || encoding === 'quoted-printable';
}

/** `encoded` has no NUL, like all stored mail. `stepBytes` is for tests. Throws the Problems of Pieces. */
export async function decodedPart(
  encoded: Pieces,
  encoding: string,
  yieldTurn: YieldTurn,
  stepBytes = STEP_BYTES,
): Promise<DecodedPart> {
  if (UNENCODED.has(encoding)) return { ...encoded, hasNul: false };
  const steps: Step[] = [];
  let [sizeBytes, hasNul] = [0, false];
  for (let encodedStart = 0; encodedStart < encoded.sizeBytes;) {
    const bytes = await encoded.read(encodedStart, stepBytes);
    const isLast = encodedStart + stepBytes >= encoded.sizeBytes;
    const encodedBytes = isLast ? bytes.length : decodableLength(bytes, encoding);
    const decoded = decodeTransferEncoding(bytes.subarray(0, encodedBytes), encoding);
    steps.push({ encodedStart, encodedBytes, start: sizeBytes, end: sizeBytes + decoded.length });
    hasNul ||= decoded.includes(0);
    sizeBytes += decoded.length;
    encodedStart += encodedBytes;
    await yieldTurn();
  }
  const read = async (offset: number, length: number): Promise<Buffer> => {
    const pieces: Buffer[] = [];
    for (const { encodedStart, encodedBytes, start, end } of steps) {
      if (Math.max(start, offset) >= Math.min(end, offset + length)) continue;
      const decoded = decodeTransferEncoding(await encoded.read(encodedStart, encodedBytes), encoding);
      pieces.push(decoded.subarray(Math.max(0, offset - start), offset + length - start));
      await yieldTurn();
    }
    return Buffer.concat(pieces);
  };
  return { sizeBytes, hasNul, read };
}
