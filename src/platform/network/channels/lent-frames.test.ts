import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProblem } from '../../../base/problem.ts';
import { SeededRandom } from '../../../base/random.ts';
import { sampled } from '../../../base/testing/sample.ts';
import { networkLimits } from '../../../base/wire/network.ts';
import { LentFrames } from './lent-frames.ts';

function framed(bytes: Buffer): Buffer {
  const head = Buffer.alloc(4);
  head.writeUInt32LE(bytes.length);
  return Buffer.concat([head, bytes]);
}

/** As a socket does, with at most `mostBytes` at once; returns where they were written. */
function read({ reader }: LentFrames, stream: Buffer, mostBytes: () => number): Set<ArrayBufferLike> {
  const memory = new Set<ArrayBufferLike>();
  for (let at = 0; at < stream.length;) {
    const room = reader.buffer();
    memory.add(room.buffer);
    const copied = stream.copy(room, 0, at, at + mostBytes());
    at += copied;
    reader.callback(copied);
  }
  return memory;
}

test('lent frames: a stream is cut anywhere, and frames come back early, late or never: each stays as it came', () => {
  for (let seed = 1; seed <= sampled(20); seed++) {
    const random = new SeededRandom(seed);
    const lengths = Array.from({ length: 150 }, () =>
      random.below([10, 2_000, 120_000, 900_000][random.below(4)] ?? 1),
    );
    const sent = lengths.map((length, index) => Buffer.alloc(length, index + 1));
    const frames = new LentFrames();
    const out: { readonly frame: Buffer; readonly index: number }[] = [];
    const giveBack = (from: number): void => {
      for (const { frame, index } of out.splice(from, 1)) {
        assert.ok(frame.equals(sent[index] ?? assert.fail()), `seed ${seed}, frame ${index}`);
        frames.giveBack(frame.subarray(5));
      }
    };
    let seen = 0;
    frames.onFilled(() => {
      for (let frame = frames.next(); frame !== undefined; frame = frames.next()) out.push({ frame, index: seen++ });
      while (out.length > random.below(12)) giveBack(random.below(out.length));
    });
    read(frames, Buffer.concat(sent.map(framed)), () => 1 + random.below(300_000));
    assert.equal(seen, sent.length);
    while (out.length > 0) giveBack(0);
  }
});

test('lent frames: all come back: hundreds of megabytes go through the same few blocks', () => {
  const frames = new LentFrames();
  frames.onFilled(() => {
    for (let frame = frames.next(); frame !== undefined; frame = frames.next()) frames.giveBack(frame);
  });
  const stream = framed(Buffer.alloc(90_000));
  const memory = new Set<ArrayBufferLike>();
  for (let count = 0; count < 3_000; count++) for (const block of read(frames, stream, () => 50_000)) memory.add(block);
  assert.ok(memory.size <= 2, `${memory.size} blocks`);
});

test('lent frames: none comes back: what is held beyond a bound is as long as the frames are', () => {
  const frames = new LentFrames();
  const held = new Map<ArrayBufferLike, number>();
  frames.onFilled(() => {
    for (let frame = frames.next(); frame !== undefined; frame = frames.next())
      held.set(frame.buffer, Math.max(held.get(frame.buffer) ?? 0, frame.buffer.byteLength));
  });
  const [bytes, count] = [20_000, 1_000];
  for (let index = 0; index < count; index++) read(frames, framed(Buffer.alloc(bytes)), () => bytes);
  const heldBytes = held.values().reduce((sum, one) => sum + one, 0);
  assert.ok(heldBytes < bytes * count + 3_000_000, `${heldBytes} bytes`);
});

test('lent frames: a length is beyond the limit: refused before anything is kept for it', () => {
  const frames = new LentFrames();
  const head = Buffer.alloc(4);
  head.writeUInt32LE(networkLimits.maxFrameBytes + 1);
  read(frames, head, () => 4);
  assert.throws(
    () => frames.next(),
    (error) => isProblem(error, 'FrameTooLarge'),
  );
});
