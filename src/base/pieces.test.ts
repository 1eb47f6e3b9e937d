import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { BYTES_PER_TURN } from './async/turns.ts';
import { crc32 } from './checksum.ts';
import { crc32OfPieces, partOf, piecesInOrder, piecesOf, streamOfPieces, wholeOf } from './pieces.ts';
import { SeededRandom } from './random.ts';
import { openMemoryFile } from './testing/memory-file.ts';

async function inFile(bytes: Buffer) {
  const file = await openMemoryFile();
  await file.append([Buffer.from('before'), bytes, Buffer.from('behind')]);
  return partOf(file, 6, 6 + bytes.length);
}

test('pieces: a beginning in memory and the rest in a file: any range reads as of the whole', async () => {
  const place = fc.nat(60);
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 50 }), place, place, place, async (all, cut, offset, length) => {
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
  const whole = Buffer.alloc(3 * BYTES_PER_TURN + 5, new SeededRandom(1).bytes(1_001));
  const pieces = piecesOf(whole.subarray(0, 100), await inFile(whole.subarray(100)));
  let turns = 0;
  const yieldTurn = async () => void turns++;
  assert.ok((await wholeOf(pieces, yieldTurn)).equals(whole));
  assert.equal(turns, 3);
  assert.equal(await crc32OfPieces(pieces, yieldTurn), crc32(whole));
  assert.equal(turns, 7);
});

test('pieces: of chunks that only come in order: any reads, asked at once, are as of the whole', async () => {
  const chunksOf = fc.array(fc.uint8Array({ maxLength: 9 }), { maxLength: 9 });
  const rangesOf = fc.array(fc.tuple(fc.nat(60), fc.nat(20)));
  await fc.assert(
    fc.property(chunksOf, rangesOf, async (chunks, ranges) => {
      const whole = Buffer.concat(chunks);
      const { read } = piecesInOrder(whole.length, async function* () {
        for (const chunk of chunks) yield Buffer.from(chunk);
      });
      assert.deepEqual(
        await Promise.all(ranges.map(([offset, length]) => read(offset, length))),
        ranges.map(([offset, length]) => whole.subarray(offset, offset + length)),
      );
    }),
  );
});

test('pieces: of chunks that only come in order: they are gone through once, and again after a failure', async () => {
  let begun = 0;
  const { read } = piecesInOrder(6, async function* () {
    begun += 1;
    yield Buffer.from('abc');
    if (begun === 1) throw new Error('unreadable');
    yield Buffer.from('def');
  });
  const texts = await Promise.all([0, 2, 2, 4].map((offset) => read(offset, 2).then(String, () => 'failed')));
  assert.deepEqual([texts, begun], [['ab', 'failed', 'cd', 'ef'], 2]);
});
