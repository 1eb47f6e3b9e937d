import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { MESSAGE_WORK_MS } from './limits.ts';
import { messagePieces } from './message-pieces.ts';

const MESSAGE = ['short\r\nlo', 'n', 'g\r', '\none\r\ntwo\r\n', 'no ', 'end'].map((chunk) => Buffer.from(chunk));

test('message pieces: lines longer than a chunk: none is cut', async () => {
  const pieces = await Array.fromAsync(messagePieces(MESSAGE, new ManualClock()), String);
  assert.deepEqual(pieces, ['short\r\n', 'long\r\none\r\ntwo\r\n', 'no end']);
});

test('message pieces: nobody waits any more: an error, and never the end of a shorter message', async () => {
  const clock = new ManualClock();
  const pieces = messagePieces(MESSAGE, clock);
  await pieces.next();
  await clock.advance(MESSAGE_WORK_MS + 1);
  await assert.rejects(pieces.next(), /too long/);
});
