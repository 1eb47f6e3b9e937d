import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteQueue } from './byte-queue.ts';

test('byte queue: a large part stands between small ones: pieces have their bound, and the order stays', () => {
  const outgoing = new ByteQueue();
  const sent = [Buffer.from('head'), Buffer.alloc(1_000, 'x'), Buffer.alloc(0), Buffer.from('next')];
  for (const part of sent) outgoing.push(part);
  const pieces: Buffer[] = [];
  while (outgoing.length > 0) {
    const { parts, length } = outgoing.take(300);
    const piece = Buffer.concat(parts);
    assert.equal(piece.length, length);
    pieces.push(piece);
  }
  assert.deepEqual(
    pieces.map(({ length }) => length),
    [300, 300, 300, 108],
  );
  assert.ok(Buffer.concat(pieces).equals(Buffer.concat(sent)));
  assert.deepEqual(outgoing.take(300), { parts: [], length: 0 });
});
