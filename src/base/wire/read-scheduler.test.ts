import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { READ_BYTES_A_TURN, ReadScheduler } from './read-scheduler.ts';

const CHUNK_BYTES = 64 * 1024;
const CHUNKS = 100;

function after(_delayMs: number, fire: () => void) {
  setImmediate(fire);
  return () => undefined;
}

for (const senders of [1, 5, 64, 500])
  test(`shared reading: ${senders} send as quickly as they are read: a turn is bounded, and all come to their end`, async () => {
    const turns = new ReadScheduler({ after });
    let readBytes = 0;
    const read = (left: number): void => {
      readBytes += CHUNK_BYTES;
      if (left > 1) turns.spend(CHUNK_BYTES, () => read(left - 1));
    };
    for (let sender = 0; sender < senders; sender++) read(CHUNKS);
    while (readBytes < senders * CHUNKS * CHUNK_BYTES) {
      const before = readBytes;
      await turn();
      assert.ok(readBytes > before && readBytes - before <= 2 * READ_BYTES_A_TURN, `${readBytes - before} bytes`);
    }
  });
