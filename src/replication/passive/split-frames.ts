/** Splits a received batch of records into the frames that the log appends one by one. */
import { Problem } from '../../base/problem.ts';

/** Splits at the lengths that the frames declare. The log checks whether they are valid records. */
export function splitFrames(frames: Buffer): Buffer[] {
  const result: Buffer[] = [];
  for (let position = 0; position < frames.length;) {
    const length = frames.length - position >= 4 ? Math.ceil(frames.readUInt32LE(position) / 8) * 8 : 0;
    if (length < 8 || position + length > frames.length) {
      throw new Problem(
        'Malformed',
        'Cannot accept records: their lengths do not add up. Find the last common point again.',
      );
    }
    result.push(frames.subarray(position, position + length));
    position += length;
  }
  return result;
}
