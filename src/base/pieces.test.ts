import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { crc32 } from './checksum.ts';
import { crc32OfPieces, partOf, piecesOf, streamOfPieces, wholeOf } from './pieces.ts';
import { SeededRandom } from './random.ts';
import { openMemoryFile } from './testing/memory-file.ts';
import { BYTES_A_TURN } from './turns.ts';

async function inFile(bytes: Buffer) {
  const file = await openMemoryFile();
  await file.append([Buffer.from('before'), bytes, Buffer.from('behind')]);
  return partOf(file, 6, 6 + bytes.length);
}

test('pieces: a beginning in memory and the rest in a file: any range reads as of the whole', async () => {
  const place = fc.nat(60);
  await fc.assert(
    fc.asyncProperty(fc.uint8Array({ maxLength: 50 }), place, place, place, async (all, cut, offset, length) => {
      const whole = Buffer.from(all);
      const pieces = piecesOf(whole.subarray(0, cut), await inFile(whole.subarray(cut)));
      assert.equal(pieces.sizeBytes, whole.length);
      const wanted = whole.subarray(offset, offset + length);
      assert.deepEqual(await pieces.read(offset, length), wanted);
      assert.deepEqual(await pieces.read(offset, length, Buffer.alloc(60)), wanted);
      const streamed = await Array.fromAsync(streamOfPieces(pieces, length + 1));
      assert.deepEqual(Buffer.concat(streamed), whole);
      assert.ok(streamed.every((piece) => piece.buffer.byteLength === piece.length));
    }),
  );
});

test('pieces: some mebibytes are joined, or summed: others have a turn after each one', async () => {
  const whole = Buffer.alloc(3 * BYTES_A_TURN + 5, new SeededRandom(1).bytes(1_001));
  const pieces = piecesOf(whole.subarray(0, 100), await inFile(whole.subarray(100)));
  let turns = 0;
  const giveWay = async () => void turns++;
  assert.ok((await wholeOf(pieces, giveWay)).equals(whole));
  assert.equal(turns, 3);
  assert.equal(await crc32OfPieces(pieces, giveWay), crc32(whole));
  assert.equal(turns, 7);
});
