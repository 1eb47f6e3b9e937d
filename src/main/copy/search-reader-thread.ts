/** The thread behind search-reader.ts: one message after the other. */
import { parentPort } from 'node:worker_threads';
import { present } from '../../base/assert.ts';
import { type ContentQuestion, searchInBytes } from '../../mail/search-in-bytes.ts';

export interface ToSearchReader extends ContentQuestion {
  readonly message: ArrayBuffer;
}

const port = present(parentPort, 'This file runs as a thread');
port.on('message', ({ message, ...question }: ToSearchReader) => {
  port.postMessage(searchInBytes(Buffer.from(message), question));
  // Frees it now. A thread that has nothing to do collects no garbage.
  message.transfer(0);
});
